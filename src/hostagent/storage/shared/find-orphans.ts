import { instances, members } from '../../../api/generated/resources.ts';
import { isUnheard } from '../../../api/healing/is-unheard.ts';
import { uidOf, type AgentTools } from '../../agent-tools.ts';
import { hostNameOf, ownerOfVolume, parseInstanceHostName, volumeName } from '../../instance/names.ts';
import { mostStrays } from '../../member/describe-strays.ts';

/**
 * The root disks of a shared pool that neither an instance nor another member accounts for, as after the forced removal of a
 * member. The pool has to be listed first: an object is there before its disk.
 */
export async function findOrphans(
  { clusterApi, memberName }: Pick<AgentTools, 'clusterApi' | 'memberName'>,
  volumes: readonly string[],
  signal: AbortSignal,
): Promise<readonly string[]> {
  const left = new Set(volumes.filter((name) => parseInstanceHostName(ownerOfVolume(name)) !== undefined));
  if (left.size === 0) return [];
  for (const instance of (await clusterApi.list(instances, {}, signal)).items) {
    left.delete(volumeName(hostNameOf(instance), uidOf(instance)));
  }
  if (left.size === 0) return [];
  const others = (await clusterApi.list(members, {}, signal)).items.filter(
    ({ metadata }) => metadata.name !== memberName,
  );
  for (const { id } of others.flatMap(({ status }) => status?.strays ?? [])) left.delete(id);
  return [...left];
}

/** Whether no other member can be using a disk without an object: all are heard, and have named all their strays, and not this one. */
export async function isForsaken(
  { clusterApi, memberName }: Pick<AgentTools, 'clusterApi' | 'memberName'>,
  volume: string,
  signal: AbortSignal,
): Promise<boolean> {
  const { items } = await clusterApi.list(members, {}, signal);
  return items.every((member) => {
    const { strays = [] } = member.status ?? {};
    return (
      member.metadata.name === memberName ||
      (!isUnheard(member) && strays.length < mostStrays && strays.every(({ id }) => id !== volume))
    );
  });
}
