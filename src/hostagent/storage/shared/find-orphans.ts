import { instances, members } from '../../../api/generated/resources.ts';
import { isUnheard } from '../../../api/healing/is-unheard.ts';
import { uidOf, type AgentTools } from '../../agent-tools.ts';
import { hostNameOf, ownerOfVolume, parseInstanceHostName, volumeName } from '../../instance/names.ts';
import { maxStrays } from '../../member/describe-strays.ts';

/**
 * Returns the root disks of a shared pool that no instance and no other member accounts for, as after a member's
 * forced removal. List the pool before calling this, because an object always exists before its disk.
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

/**
 * Whether no other member can be using this orphaned disk: all are online, and have listed all their strays,
 * without this one.
 */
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
      (!isUnheard(member) && strays.length < maxStrays && strays.every(({ id }) => id !== volume))
    );
  });
}
