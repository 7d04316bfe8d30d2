import type { Clock } from '../../../base/clock.ts';
import { runAll } from '../../../base/run-all.ts';
import {
  countHostOomKills,
  countOomKills,
  countOwnLimitHits,
  readMemoryStall,
} from '../../cgroup/read-memory-events.ts';
import { readKernelFile } from '../../exec/read-kernel-file.ts';
import type { DiskSpace } from '../../../api/storage/disk-space.ts';
import type { ReadSpace } from '../../storage/space-reader.ts';
import type { InstanceDriver, InstanceObservation, RuntimeSpec } from '../driver.ts';
import { listDiskPaths, selectUsageByMountPoint } from '../usage/list-disk-paths.ts';
import { type HealthProblem, listHealthProblems } from './list-health-problems.ts';

export interface HealthDeps {
  readonly clock: Clock;
  readonly driver: Pick<InstanceDriver, 'describeRun'>;
  readonly readSpace: ReadSpace;
  /** What this member last reported. */
  readonly isLxcfsRunning: () => boolean;
  /** Called with the troubles that are new, whenever those of an instance change. */
  readonly onChange: (name: string, added: readonly HealthProblem[]) => void;
}

interface Run {
  readonly pid: number;
  spec: RuntimeSpec;
  cgroups?: readonly string[];
  /** The device number of the lxcfs that the container has mounted. */
  lxcfs?: string | undefined;
  oom: { readonly sum: number; readonly count: number; readonly hostCount: number; readonly atMs: number };
  /** As of the last kill. */
  ownLimit?: { readonly hits: number; readonly isCause: boolean };
  troubles?: readonly HealthProblem[];
  hasOutage?: boolean;
}

const checkMs = 15_000;
const checkMsPerInstance = 100;
const oomShownMs = 3_600_000;

/** Watches the running instances for OOM kills, memory pressure, full disks and a lost lxcfs. */
export class HealthMonitor {
  readonly #deps: HealthDeps;
  readonly #runs = new Map<string, Run>();
  #spaces: ReadonlyMap<string, DiskSpace> = new Map();
  #round = 0;

  constructor(deps: HealthDeps) {
    this.#deps = deps;
  }

  /** Watches the instance while it runs. Returns its troubles, or undefined before its first check. */
  follow(name: string, observed: InstanceObservation | undefined): readonly HealthProblem[] | undefined {
    const { pid, runsWith: spec } = observed ?? {};
    if (pid === undefined || spec === undefined) {
      this.#runs.delete(name);
      return [];
    }
    const known = this.#runs.get(name);
    const run: Run =
      known?.pid === pid ? known : { pid, spec, oom: { sum: 0, count: 0, hostCount: 0, atMs: -Infinity } };
    run.spec = spec;
    this.#runs.set(name, run);
    return run.troubles;
  }

  /** Remembers whether an Event has said that this run does not serve. Returns the former value. */
  noteOutage(name: string, hasOutage: boolean): boolean {
    const run = this.#runs.get(name);
    const before = run?.hasOutage === true;
    if (run !== undefined) run.hasOutage = hasOutage;
    return before;
  }

  forget(name: string): void {
    this.#runs.delete(name);
  }

  /** Returns the time until the next check. */
  async check(signal: AbortSignal): Promise<number> {
    if (this.#runs.size === 0) return checkMs;
    // Only every other round, because each pool costs a process.
    if ((this.#round += 1) % 2 === 1)
      this.#spaces = await this.#deps.readSpace(
        [...this.#runs.values()].flatMap(({ spec }) => [...listDiskPaths(spec).values()]),
      );
    const host = {
      oomKills: countHostOomKills(),
      lxcfs: this.#deps.isLxcfsRunning() ? listLxcfsDevices('self') : [],
    };
    await runAll(
      [...this.#runs].map(
        ([name, run]) =>
          () =>
            this.#checkRun(name, run, host, signal),
      ),
      signal,
    );
    return Math.max(checkMs, checkMsPerInstance * this.#runs.size);
  }

  async #checkRun(
    name: string,
    run: Run,
    host: { readonly oomKills: number; readonly lxcfs: readonly string[] },
    signal: AbortSignal,
  ): Promise<void> {
    const { clock, driver, onChange } = this.#deps;
    if (run.cgroups === undefined) {
      run.cgroups = (await driver.describeRun?.(name, signal))?.cgroups ?? [];
      run.lxcfs = run.spec.machine === undefined ? listLxcfsDevices(run.pid)[0] : undefined;
    }
    if (run.oom.hostCount !== host.oomKills) {
      // On cgroup v1, the sum falls when the guest removes a cgroup.
      const sum = countOomKills(run.cgroups);
      const added = Math.max(0, sum - run.oom.sum);
      if (added > 0) {
        const hits = countOwnLimitHits(run.cgroups);
        run.ownLimit = { hits, isCause: hits > (run.ownLimit?.hits ?? 0) };
      }
      run.oom = {
        sum,
        count: run.oom.count + added,
        hostCount: host.oomKills,
        atMs: added > 0 ? clock.monotonicMs() : run.oom.atMs,
      };
    }
    const before = run.troubles;
    run.troubles = listHealthProblems(
      {
        oomKills: clock.monotonicMs() - run.oom.atMs < oomShownMs ? run.oom.count : 0,
        isKilledAtOwnLimit: run.ownLimit?.isCause === true,
        stallPercent: readMemoryStall(run.cgroups)?.percent ?? 0,
        memoryLimitBytes: run.spec.limits.memoryBytes,
        spaces: selectUsageByMountPoint(listDiskPaths(run.spec), this.#spaces),
        hasLostLxcfs: run.lxcfs !== undefined && !host.lxcfs.includes(run.lxcfs),
      },
      before ?? [],
    );
    const added = run.troubles.filter(
      ({ message }) => before?.some((one) => one.message === message) !== true,
    );
    if (added.length > 0 || run.troubles.length !== before?.length) onChange(name, added);
  }
}

/** A restarted lxcfs has another device number. Reading the mounts touches no file system, which the guest could make hang. */
function listLxcfsDevices(pid: number | 'self'): readonly string[] {
  const text = readKernelFile(`/proc/${pid}/mountinfo`) ?? '';
  return [...text.matchAll(/^\d+ \d+ (\S+) .* - fuse\.lxcfs /gm)].map(([, device = '']) => device);
}
