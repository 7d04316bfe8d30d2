import type { Clock } from '../../base/clock.ts';
import { describeError } from '../../base/describe-error.ts';
import { pollUntil } from '../../runtime/watch-until.ts';
import type { HostRecord } from './host-record.ts';
import { HostRequestRefusedError, type HostProvider, type HostState } from './host-provider.ts';

/** The purpose of a new host: to join a cluster or to create one. */
export interface ProvisioningGoal {
  /** Called at most once, and only for a host without user data, because a new token revokes the previous one. */
  buildUserData(): Promise<string>;
  /** Returns undefined once the goal is reached. Otherwise returns what is missing, which may be empty. */
  findMissing(state: HostState): Promise<string | undefined>;
  /** Whether the host may already have data that deleting it would lose. */
  isUnderway(): Promise<boolean>;
  /** Removes the records of a deleted host. */
  forget(): Promise<void>;
}

export interface ProvisionHostDeps {
  readonly source: HostProvider;
  readonly clock: Clock;
  readonly report: (line: string) => void;
  /** The deadline, by the wall clock. */
  readonly endMs: number;
  readonly keepsFailed: boolean;
}

const lookEveryMs = 3_000;
/** The number of failed polls to tolerate, which is enough for a server to restart. */
const maxFailedChecks = 40;

/** Drives a host from its current state to its goal. Returns undefined on failure, after reporting the cause. */
export async function provisionHost(
  host: HostRecord,
  goal: ProvisioningGoal,
  deps: ProvisionHostDeps,
): Promise<HostState | undefined> {
  const report = (line: string): void => deps.report(`${host.name}: ${line}`);
  const run = { isStartedHere: false };
  try {
    return await follow(host, goal, { ...deps, report }, run);
  } catch (error) {
    report(describeError(error));
    const lines = await deps.source.explain(host).catch((cause: unknown) => [describeError(cause)]);
    for (const line of lines) report(`| ${line}`);
    // Release a failed host only if this run started it. One from an earlier run may have been fixed and used since.
    const isWaste = error instanceof HostRequestRefusedError && run.isStartedHere && !deps.keepsFailed;
    const isGone = isWaste && (await releaseHost(host, goal, { ...deps, report }));
    report(
      isGone
        ? 'the host was removed'
        : 'the host was kept: run the same command to continue, or "muster host delete" to remove it',
    );
    return undefined;
  }
}

function follow(
  host: HostRecord,
  goal: ProvisioningGoal,
  { source, clock, report, endMs }: ProvisionHostDeps,
  run: { isStartedHere: boolean },
): Promise<HostState> {
  let told = '';
  let failedLooks = 0;
  return pollUntil({ clock }, lookEveryMs, async () => {
    if (clock.now() >= endMs) throw new Error('it was not ready within --timeout');
    const { state, message, isReached } = await look(host, goal, source);
    if (isReached) return state;
    failedLooks = state === undefined ? failedLooks + 1 : 0;
    if (failedLooks > maxFailedChecks) throw new Error(`checking it failed ${failedLooks} times: ${message}`);
    if (state?.kind === 'failed') throw new HostRequestRefusedError(message);
    if (state?.kind === 'unstarted') {
      if (run.isStartedHere) throw new Error(`it was removed by another client: ${message}`);
      run.isStartedHere = true;
      report('requesting it');
      await source.start(host, await goal.buildUserData());
    } else if (message !== told) report((told = message));
    return undefined;
  });
}

async function look(host: HostRecord, goal: ProvisioningGoal, source: HostProvider) {
  try {
    const state = await source.observe(host);
    const missing = await goal.findMissing(state);
    if (missing === undefined) return { state, message: '', isReached: true } as const;
    return { state, message: [state.message, missing].filter(Boolean).join('; '), isReached: false } as const;
  } catch (error) {
    if (error instanceof HostRequestRefusedError) throw new Error(error.message, { cause: error }); // a plain error, because the host is not at fault
    return { state: undefined, message: describeError(error), isReached: false } as const;
  }
}

async function releaseHost(
  host: HostRecord,
  goal: ProvisioningGoal,
  { source, report }: ProvisionHostDeps,
): Promise<boolean> {
  try {
    if (await goal.isUnderway()) return false;
    await source.remove(host);
    await goal.forget();
    return true;
  } catch (error) {
    report(`releasing it: ${describeError(error)}`);
    return false;
  }
}
