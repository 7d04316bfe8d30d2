import type { Instance } from '../../../src/api/generated/instance.ts';
import { instances, members } from '../../../src/api/generated/resources.ts';
import { isHeldForHandover } from '../../../src/api/placement/move.ts';
import { findStartObstacle } from '../../../src/hostagent/instance/start/start-obstacle.ts';
import type { LeaseWatchdog } from '../../../src/hostagent/lease/guard.ts';
import { announceShutdown } from '../../../src/hostagent/agents/lease-agent.ts';
import { renewLeases } from '../../../src/hostagent/lease/run-leases.ts';
import { createSimLeaseWatchdog } from '../../../src/hostagent/lease/sim-guard.ts';
import { buildCondition, neverAborted } from '../../support/build-objects.ts';
import type { Run } from '../../support/runs/find-overlaps.ts';
import { ignoreRefusal, SimProcess, type Stage } from './process.ts';

/**
 * A host whose leases, and whose question before each start, are the real code. Its containers are on paper, and so are the
 * copies of a move. It leaves quarantine at once and removes nothing: safety must not depend on either.
 */
export class SimHost {
  readonly name: string;
  process: SimProcess;
  isCut = false;
  readonly #stage: Stage;
  readonly #running = new Map<string, Run>();
  readonly #endedByItself = new Set<string>();
  #guard: LeaseWatchdog;

  constructor(stage: Stage, name: string) {
    this.name = name;
    this.#stage = stage;
    this.#guard = this.#createGuard();
    this.process = new SimProcess(stage, () => true);
  }

  get isHeard(): boolean {
    return !this.isCut && !this.process.isDead && this.process.hangsUntilMs <= this.#stage.clock.now();
  }

  startMusterd(): void {
    const deps = this.#replaceProcess();
    const { process } = this;
    const renewal = { watchdog: undefined, isDefined: () => Promise.resolve(true), wake: () => undefined };
    void process.repeat(5_000, async () => {
      await renewLeases(deps, renewal, neverAborted);
      await this.#reportBack();
    });
    void process.repeat(3_000, async () => {
      for (const instance of process.cached(instances)) await this.#converge(instance);
    });
  }

  async stopMusterd(): Promise<void> {
    await announceShutdown(this.#replaceProcess()).catch(ignoreRefusal);
    this.process.isDead = true;
  }

  losePower(): void {
    this.process.isDead = true;
    this.crashInstances();
    this.#endedByItself.clear();
    for (const name of this.#guard.list().keys()) this.#guard.remove(name);
    this.#guard = this.#createGuard();
  }

  crashInstances(): void {
    for (const name of this.#running.keys()) this.#crash(name);
  }

  #replaceProcess() {
    this.process.isDead = true;
    this.process = new SimProcess(this.#stage, () => this.isCut);
    return this.#deps();
  }

  #deps() {
    return {
      clock: this.#stage.clock,
      clusterApi: this.process.api,
      findHeirObstacle: () => Promise.resolve(undefined),
      guard: this.#guard,
      memberName: this.name,
    };
  }

  /** Its clock is up to a tenth off, and a kill takes up to two seconds. */
  #createGuard(): LeaseWatchdog {
    const { clock, random } = this.#stage;
    const speed = random.between(90, 110) / 100;
    return createSimLeaseWatchdog(
      {
        monotonicMs: () => clock.now() * speed,
        after: (ms, callback) => clock.after(ms / speed + random.between(0, 2_000), callback),
      },
      (name) => this.#crash(name),
    );
  }

  #crash(name: string): void {
    if (this.#end(name)) this.#endedByItself.add(name);
  }

  #end(name: string): boolean {
    const run = this.#running.get(name);
    if (run !== undefined) run.untilMs = this.#stage.clock.now();
    return this.#running.delete(name);
  }

  async #converge(instance: Instance): Promise<void> {
    const { metadata, status: { member, move, state } = {} } = instance;
    const name = `default_${metadata.name}`;
    const report = (status: object) =>
      this.process.api.mergePatch(instances, metadata, { metadata, status }, {}, neverAborted);
    if (member !== this.name) {
      const phase =
        move?.phase === 'Copying' ? 'Stopping' : move?.phase === 'Finishing' ? 'Copied' : undefined;
      if (move?.to === this.name && phase !== undefined) await report({ move: { phase } });
    } else if (isHeldForHandover(instance)) {
      this.#end(name);
      this.#endedByItself.delete(name);
      if (move?.phase === 'Stopping')
        await report({ move: { phase: 'Finishing' }, state: 'Stopped', conditions: [] });
    } else if (!this.#running.has(name)) await this.#start(name, instance);
    else if (state !== 'Running') {
      await report({ state: 'Running', imageDigest: 'sha256:0', conditions: [buildCondition('Running')] });
    }
  }

  async #start(name: string, instance: Instance): Promise<void> {
    const { clock, runs } = this.#stage;
    const start = { isRestart: this.#endedByItself.has(name) };
    if ((await findStartObstacle(this.#deps(), instance, start, neverAborted)) !== undefined) return;
    await this.process.sleep(500);
    // As the script that each boot runs.
    if ((this.#guard.list().get(name) ?? Infinity) <= this.#guard.nowMs()) return;
    const run = { uid: name, name, member: this.name, fromMs: clock.now(), untilMs: Infinity };
    this.#running.set(name, run);
    this.#endedByItself.delete(name);
    runs.push(run);
  }

  async #reportBack(): Promise<void> {
    const { metadata, status } =
      this.process.cached(members).find((one) => one.metadata.name === this.name) ?? {};
    const isQuarantined = status?.healing?.state === 'Quarantined';
    if (metadata === undefined || (!isQuarantined && status?.shutDownAt === undefined)) return;
    const news = { shutDownAt: null, ...(isQuarantined ? { healing: { reconciled: true } } : {}) };
    await this.process.api.mergePatch(members, metadata, { metadata, status: news }, {}, neverAborted);
  }
}
