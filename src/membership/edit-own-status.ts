import { ignoreReasons } from '../api/api-error.ts';
import type { Member, MemberStatus } from '../api/generated/member.ts';
import { members } from '../api/generated/resources.ts';
import type { ClusterApi } from '../runtime/cluster-api.ts';
import { commit } from '../runtime/commit.ts';

/**
 * Edits the status of this member's own Member. Returns the Member as it was before the edit. Returns undefined if it does
 * not exist or the write conflicted, in which case the caller retries.
 */
export async function editOwnStatus(
  clusterApi: Pick<ClusterApi, 'get' | 'mergePatch'>,
  { name, fieldManager }: { readonly name: string; readonly fieldManager: string },
  edit: (status: MemberStatus, member: Member) => void,
  signal: AbortSignal,
): Promise<Member | undefined> {
  const stored = await clusterApi.get(members, { name }, signal);
  if (stored === undefined) return undefined;
  const draft = structuredClone(stored);
  edit((draft.status ??= {}), stored);
  const written = commit(clusterApi, { resource: members, stored, draft, fieldManager }, signal);
  return written.then(() => stored, ignoreReasons('Conflict'));
}
