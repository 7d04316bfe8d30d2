import { apiError } from '../../api/api-error.ts';
import {
  hashReportInputs,
  withMemberStatusEntries,
  type ObjectWithMemberReports,
} from '../../api/member-report.ts';
import type { Resource } from '../../api/resource.ts';
import { createDeadline } from '../../base/deadline.ts';
import { describeError } from '../../base/describe-error.ts';
import { mergeDiff } from '../../runtime/commit.ts';
import { commitDraft, type AgentTools, type Reconcilable } from './agent-tools.ts';

// Longer than the leader gathers reports in a cluster of a hundred members.
const reportLimitMs = 10_000;

/**
 * Sets this member's entry in an object's status, or removes it if `entry` is undefined. The result may keep the stored
 * resourceVersion, so a write that is based on it can conflict.
 */
export async function reportMemberStatusEntry<T extends Reconcilable>(
  tools: AgentTools,
  resource: Resource<T>,
  stored: T,
  entry: object | undefined,
  signal: AbortSignal,
): Promise<T> {
  const draft = withMemberStatusEntries(stored, new Map([[tools.memberName, entry]]));
  if (mergeDiff(stored, draft) === undefined) return stored;
  const isTaken = await sendStatusEntryToLeader(tools, resource, stored, entry, signal);
  if (isTaken === false) throw apiError('Conflict', `${resource.kind} ${stored.metadata.name} has changed`);
  return isTaken === true ? draft : commitDraft(tools, resource, stored, draft, signal);
}

/**
 * Sends the entry to the leader, and returns whether it was current. Returns undefined if the leader did not write it, as
 * during an election or under a leader of an earlier release. The caller then writes the entry itself.
 */
export async function sendStatusEntryToLeader<T extends ObjectWithMemberReports>(
  { sendReport, memberName, clock, logger }: AgentTools,
  { plural }: Resource<T>,
  stored: T,
  entry: unknown,
  signal: AbortSignal,
): Promise<boolean | undefined> {
  const { name, namespace } = stored.metadata;
  using deadline = createDeadline(clock, reportLimitMs, `reporting on ${plural} ${name}`, signal);
  try {
    const report = { plural, name, namespace, basis: hashReportInputs(stored, memberName), entry };
    return await sendReport?.(report, deadline.signal);
  } catch (error) {
    signal.throwIfAborted();
    logger.debug({ plural, name, cause: describeError(error) }, 'the leader did not take a report');
    return undefined;
  }
}
