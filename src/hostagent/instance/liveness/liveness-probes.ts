import { isDeepStrictEqual } from 'node:util';
import type { InstanceLiveness } from '../../../api/generated/instance.ts';
import type { Clock } from '../../../base/clock.ts';
import type { InstanceDriver } from '../driver.ts';
import { probeTimeoutMs, runProbe } from '../status/run-probe.ts';

export interface LivenessRun {
  readonly startedAtMs: number;
  readonly isMachine: boolean;
  readonly liveness: InstanceLiveness;
}

interface Probe {
  readonly run: LivenessRun;
  /** Infinity while the probe runs. */
  dueMs: number;
  failures: number;
  problem?: string | undefined;
}

type Driver = Pick<InstanceDriver, 'isListening' | 'open'>;

const defaults = {
  containerDelaySeconds: 30,
  machineDelaySeconds: 120,
  periodSeconds: 10,
  failureThreshold: 3,
};
const longestProgram = 200;

/** Counts consecutive failures of liveness probes. They run in the background, because a reconcile holds a worker. */
export class LivenessProbes {
  readonly #clock: Clock;
  readonly #driver: Driver;
  readonly #wake: (name: string) => void;
  readonly #probes = new Map<string, Probe>();

  /** `wake` is called with an instance's name when it has reached its failure threshold. */
  constructor(clock: Clock, driver: Driver, wake: (name: string) => void) {
    this.#clock = clock;
    this.#driver = driver;
    this.#wake = wake;
  }

  /** Starts a probe if one is due. Returns the failure if the threshold is reached, and otherwise when to call again. */
  check(name: string, run: LivenessRun): { readonly failure: string } | { readonly recheckMs: number } {
    const nowMs = this.#clock.monotonicMs();
    const known = this.#probes.get(name);
    // The delay counts from now, not from the start: the instance may have just been resumed, or the clock may have jumped.
    const probe: Probe =
      known !== undefined && isDeepStrictEqual(known.run, run)
        ? known
        : { run, dueMs: nowMs + delayMsOf(run), failures: 0 };
    this.#probes.set(name, probe);
    if (hasFailed(probe)) {
      const times = probe.failures === 1 ? 'once' : `${probe.failures} times in a row`;
      return { failure: `the liveness probe failed ${times}: ${probe.problem ?? ''}` };
    }
    if (probe.dueMs <= nowMs) void this.#run(name, probe);
    return { recheckMs: probe.dueMs === Infinity ? periodMsOf(run) : probe.dueMs - nowMs };
  }

  /** Discards the count, and the result of a probe that is still running. */
  forget(name: string): void {
    this.#probes.delete(name);
  }

  async #run(name: string, probe: Probe): Promise<void> {
    const nextMs = this.#clock.monotonicMs() + periodMsOf(probe.run);
    probe.dueMs = Infinity;
    probe.problem = await this.#findProblem(name, probe.run.liveness);
    probe.failures = probe.problem === undefined ? 0 : probe.failures + 1;
    probe.dueMs = nextMs;
    if (hasFailed(probe)) this.#wake(name);
  }

  async #findProblem(name: string, { command, port }: InstanceLiveness): Promise<string | undefined> {
    if (port !== undefined && !(await this.#driver.isListening(name, port).catch(() => false)))
      return `nothing is listening on port ${port}`;
    if (command === undefined) return undefined;
    const program = command[0]?.slice(0, longestProgram) ?? '';
    const code = await runProbe(this.#clock, this.#driver, name, { command, subject: 'liveness' }).catch(
      () => undefined,
    );
    if (code === undefined)
      return `${program} could not be run, or did not exit within ${probeTimeoutMs / 1_000} s`;
    return code === 0 ? undefined : `${program} exited with code ${code}`;
  }
}

function hasFailed({ failures, run }: Probe): boolean {
  return failures >= (run.liveness.failureThreshold ?? defaults.failureThreshold);
}

function delayMsOf({ isMachine, liveness }: LivenessRun): number {
  const usual = isMachine ? defaults.machineDelaySeconds : defaults.containerDelaySeconds;
  return (liveness.initialDelaySeconds ?? usual) * 1_000;
}

function periodMsOf({ liveness }: LivenessRun): number {
  return (liveness.periodSeconds ?? defaults.periodSeconds) * 1_000;
}
