import { isWitness } from '../../../api/cluster/witness.ts';
import type { MemberStatusStray } from '../../../api/generated/member.ts';
import { instances, members, storageVolumes } from '../../../api/generated/resources.ts';
import { isMemberOffline } from '../../../api/healing/is-member-offline.ts';
import { uidOf, type AgentTools } from '../../shared/agent-tools.ts';
import {
  hostNameOf,
  ownerOfVolume,
  parseInstanceHostName,
  volumeName,
  namespaceOfVolume,
} from '../../shared/instance-names.ts';
import { maxStrays } from '../../shared/describe-strays.ts';
import { isVolumeId, volumeIdOf } from '../../shared/volume-id.ts';

/**
 * Returns the disks of a shared pool that no object and no other member accounts for, as after a member's forced
 * removal or a restore. List the pool before calling this, because an object always exists before its disk.
 */
export async function findOrphans(
  { clusterApi, memberName }: Pick<AgentTools, 'clusterApi' | 'memberName'>,
  volumes: readonly string[],
  signal: AbortSignal,
): Promise<readonly string[]> {
  const left = new Set(
    volumes.filter((name) => isVolumeId(name) || parseInstanceHostName(ownerOfVolume(name)) !== undefined),
  );
  if (left.size === 0) return [];
  for (const instance of (await clusterApi.list(instances, {}, signal)).items) {
    left.delete(volumeName(hostNameOf(instance), uidOf(instance)));
  }
  if (left.values().some(isVolumeId))
    for (const volume of (await clusterApi.list(storageVolumes, {}, signal)).items)
      left.delete(volumeIdOf(volume));
  if (left.size === 0) return [];
  const others = (await clusterApi.list(members, {}, signal)).items.filter(
    ({ metadata }) => metadata.name !== memberName,
  );
  for (const { id } of others.flatMap(({ status }) => status?.strays ?? [])) left.delete(id);
  return [...left];
}

/**
 * Whether no other member can be using this disk: all are online, and none reports it as a stray (an orphan). A custom volume
 * also counts as used while any orphaned instance of its namespace is running.
 */
export async function isUnusedByOtherMembers(
  { clusterApi, memberName }: Pick<AgentTools, 'clusterApi' | 'memberName'>,
  volume: string,
  signal: AbortSignal,
): Promise<boolean> {
  const { items } = await clusterApi.list(members, {}, signal);
  const mayUse = ({ id, namespace, state }: MemberStatusStray): boolean =>
    id === volume || (isVolumeId(volume) && state === 'Running' && namespace === namespaceOfVolume(volume));
  return items.every((member) => {
    const { strays = [] } = member.status ?? {};
    return (
      member.metadata.name === memberName ||
      ((isWitness(member) || !isMemberOffline(member)) && strays.length < maxStrays && !strays.some(mayUse))
    );
  });
}
