import type { Instance } from '../../../api/generated/instance.ts';
import type { Member } from '../../../api/generated/member.ts';
import { instances as resource } from '../../../api/generated/resources.ts';
import { isMemberOffline } from '../../../api/healing/is-member-offline.ts';
import { keyOf } from '../../../api/resource.ts';
import type { Informer } from '../../../runtime/informer.ts';
import { commitDraft, type AgentTools } from '../../shared/agent-tools.ts';
import type { OwnStatusWriteFilter } from './own-status-write-filter.ts';

export interface CommitReportDeps extends Pick<AgentTools, 'clusterApi' | 'memberName'> {
  readonly ownReports: OwnStatusWriteFilter;
  readonly informers: { readonly members: Informer<Member> };
}

/**
 * Writes this host's report on an instance, unless the cluster considers the member offline. The controllers own
 * the status then, and this host reconciles all its instances when it is back online.
 */
export async function commitReport(
  deps: CommitReportDeps,
  stored: Instance,
  draft: Instance,
  signal: AbortSignal,
): Promise<Instance> {
  if (isMemberOffline(deps.informers.members.get(deps.memberName))) return stored;
  // A disk replacement waits until its "Started" phase is in the cache, so a phase change must trigger another reconcile.
  if (draft.status?.operation?.phase === stored.status?.operation?.phase) deps.ownReports.expect(draft);
  const written = await commitDraft(deps, resource, stored, draft, signal);
  if (written === stored) deps.ownReports.forget(keyOf(stored));
  return written;
}
