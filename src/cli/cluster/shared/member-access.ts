import type { Member } from '../../../api/generated/member.ts';
import { members } from '../../../api/generated/resources.ts';
import type { MemberChange } from '../../../lxd/member-settings.ts';
import type { ClusterApi } from '../../../runtime/cluster-api.ts';
import { retryOnConflict } from '../../../runtime/retry-on-conflict.ts';
import { UsageError } from '../../../base/usage-error.ts';

type MemberApi = Pick<ClusterApi, 'get' | 'list' | 'mergePatch'>;

export async function getMember(
  clusterApi: Pick<ClusterApi, 'get' | 'list'>,
  name: string,
  signal: AbortSignal,
): Promise<Member> {
  const member = await clusterApi.get(members, { name }, signal);
  if (member !== undefined) return member;
  const { items } = await clusterApi.list(members, {}, signal);
  const names = items.map(({ metadata }) => metadata.name).join(', ');
  throw new UsageError(`member "${name}" does not exist; the members are ${names}`);
}

/** Calls `decide` again after a conflict, such as with a status update by the member. */
export async function changeMember(
  clusterApi: MemberApi,
  name: string,
  decide: (member: Member) => MemberChange,
  signal: AbortSignal,
): Promise<void> {
  await retryOnConflict(async () => {
    const member = await getMember(clusterApi, name, signal);
    const { resourceVersion } = member.metadata;
    const patch = { metadata: { resourceVersion }, spec: decide(member) };
    await clusterApi.mergePatch(members, { name }, patch, {}, signal);
  });
}
