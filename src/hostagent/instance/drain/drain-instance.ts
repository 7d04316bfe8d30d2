import type { Instance } from '../../../api/generated/instance.ts';
import type { WorkResult } from '../../../runtime/work-queue.ts';
import { say, uidOf } from '../../agent-tools.ts';
import type { Uses } from '../instance-tools.ts';
import { hostNameOf } from '../names.ts';
import { commitReport, type CommitReportDeps } from '../status/commit-report.ts';

export type DrainInstanceDeps = CommitReportDeps & Uses<'clock' | 'drains' | 'driver'>;

/** The step before a deletion or a handover. Returns undefined once the instance may stop, and reports the wait until then. */
export async function drainInstance(
  deps: DrainInstanceDeps,
  stored: Instance,
  signal: AbortSignal,
): Promise<WorkResult | undefined> {
  const { clock, drains, driver } = deps;
  if (!drains.concerns(stored)) return undefined;
  // An error is ignored here, because the next step also observes the instance, and reports the error.
  const observed = await driver.observe(hostNameOf(stored), signal).catch(() => undefined);
  const wait = observed?.uid === uidOf(stored) ? await drains.wait(stored, observed) : undefined;
  if (wait === undefined) return undefined;
  const { reason, message, ms } = wait;
  const draft = structuredClone(stored);
  const status = (draft.status ??= {});
  status.state = 'Stopping';
  say(draft, status, 'Running', { status: 'True', reason, message }, clock.now());
  // During a deletion, the controller writes Ready.
  if (stored.metadata.deletionTimestamp === undefined)
    say(draft, status, 'Ready', { status: 'False', reason, message }, clock.now());
  await commitReport(deps, stored, draft, signal);
  return { recheckMs: ms };
}
