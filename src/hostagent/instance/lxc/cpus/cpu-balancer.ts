import { pinCpus, readPinnedCpus } from '../../../cgroup/cgroup-files.ts';
import type { InstanceLimits, RuntimeSpec } from '../../driver.ts';
import type { InstanceHost } from '../../instance-host.ts';
import type { LxcStateCache } from '../lxc-state-cache.ts';
import { parseCpuList, planCpus, type CpuClaim } from './plan-cpus.ts';

export interface CpuBalancerDeps {
  readonly host: InstanceHost;
  readonly states: Pick<LxcStateCache, 'list' | 'subscribe'>;
  readonly listCgroups: (name: string) => Promise<readonly string[]>;
}

/**
 * Pins each container that has `resources.cpus` to that many CPUs, as LXD does. `nproc` and most runtimes size
 * themselves by the CPU affinity and do not see a quota. The assignments are recorded only in the cgroups.
 */
export class CpuBalancer {
  readonly #deps: CpuBalancerDeps;
  readonly #available: readonly number[];
  /** Containers that are starting, and have no cgroup yet. */
  readonly #reserved = new Map<string, readonly number[]>();
  #balancing = Promise.resolve();
  #isQueued = false;

  constructor(deps: CpuBalancerDeps) {
    this.#deps = deps;
    const { cgroups, allowedCpus = '', isolatedCpus = '' } = deps.host;
    const isolated = parseCpuList(isolatedCpus);
    this.#available =
      cgroups.cpuset === undefined ? [] : parseCpuList(allowedCpus).filter((cpu) => !isolated.includes(cpu));
  }

  /** Chooses the CPUs of a container that is about to start, and counts them as used until the result is disposed of. */
  async reserve({ name, limits }: RuntimeSpec): Promise<Disposable & { readonly limits: InstanceLimits }> {
    const count = this.#countOf(limits);
    if (count === undefined) return { limits, [Symbol.dispose]: () => undefined };
    const running = (await this.#listRunning()).map((claim) => ({ ...claim, count: undefined }));
    const claims = [...running, ...this.#listReserved(), { name, current: [], count }];
    const cpus = planCpus(this.#available, claims).get(name) ?? this.#available;
    this.#reserved.set(name, cpus);
    return {
      limits: { ...limits, cpuSet: cpus.join() },
      [Symbol.dispose]: () => void this.#reserved.delete(name),
    };
  }

  /** Applies changed limits of a running container. */
  async update(name: string, before: InstanceLimits, after: InstanceLimits): Promise<void> {
    const isReleased = this.#countOf(before) !== undefined && this.#countOf(after) === undefined;
    if (isReleased && after.cpuSet === undefined)
      await pinCpus(await this.#deps.listCgroups(name), this.#available.join());
    await this.#balance();
  }

  /** Rebalances whenever a pinned container starts, stops or reboots, until the signal aborts. */
  follow(signal: AbortSignal): void {
    const unsubscribe = this.#deps.states.subscribe((_name, { spec: { limits } }) => {
      if (limits.cpuSet !== undefined || this.#countOf(limits) !== undefined) void this.#balance();
    });
    signal.addEventListener('abort', unsubscribe, { once: true });
  }

  /** Evens out the CPUs of the running containers. Never fails: the quota limits a container that cannot be pinned. */
  #balance(): Promise<void> {
    if (this.#isQueued) return this.#balancing;
    this.#isQueued = true;
    this.#balancing = this.#balancing.then(() => {
      this.#isQueued = false;
      return this.#repin().catch(() => undefined);
    });
    return this.#balancing;
  }

  async #repin(): Promise<void> {
    const running = await this.#listRunning();
    const plan = planCpus(this.#available, [...running, ...this.#listReserved()]);
    for (const { name, current } of running) {
      const cpus = plan.get(name)?.join();
      if (cpus === undefined || cpus === current.join()) continue;
      // Errors are ignored: the container may have just stopped, and cgroup v1 refuses to remove CPUs that a
      // nested cgroup uses.
      await pinCpus(await this.#deps.listCgroups(name), cpus).catch(() => undefined);
    }
  }

  async #listRunning(): Promise<readonly CpuClaim[]> {
    const claims: CpuClaim[] = [];
    for (const [name, { init, start }] of [...this.#deps.states.list()]) {
      if (init === undefined || start === undefined || this.#reserved.has(name)) continue;
      const count = this.#countOf(start.spec.limits);
      if (count === undefined && start.spec.limits.cpuSet === undefined) continue;
      const pinned = await readPinnedCpus(await this.#deps.listCgroups(name));
      if (pinned !== undefined) claims.push({ name, count, current: parseCpuList(pinned) });
    }
    return claims;
  }

  #listReserved(): readonly CpuClaim[] {
    return [...this.#reserved].map(([name, current]) => ({ name, current }));
  }

  /** Returns the number of CPUs to pin. Undefined if the user has chosen the CPUs, or the container may use all of them. */
  #countOf({ cpuCount = Infinity, cpuSet }: InstanceLimits): number | undefined {
    const count = Math.ceil(cpuCount);
    return cpuSet === undefined && count < this.#available.length ? count : undefined;
  }
}
