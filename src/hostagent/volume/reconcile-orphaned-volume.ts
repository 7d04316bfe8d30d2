import { parseKey } from '../../api/resource.ts';
import type { AgentTools } from '../shared/agent-tools.ts';
import type { InstanceDisks } from '../instance/disk/instance-disks.ts';
import { ownerOfVolume } from '../shared/instance-names.ts';
import { isUnusedByOtherMembers } from '../storage/shared/find-orphans.ts';
import { findOwner } from '../storage/shared/stale-locks.ts';
import type { StrayVolumes } from './stray-volumes.ts';
import { keyOfVolumeId } from '../shared/volume-id.ts';

/** An orphan: a volume without an object, in a shared pool that this member manages. */
export interface OrphanedVolume {
  readonly pool: string;
  readonly id: string;
}

export interface OrphanDeps extends Pick<AgentTools, 'clusterApi' | 'memberName'> {
  readonly disks: Pick<InstanceDisks, 'listOf' | 'remove'>;
  readonly strays: Pick<StrayVolumes, 'set'>;
  /** Whether a user has asked to discard the orphan with this ID. */
  readonly isDiscarded: (id: string) => boolean;
}

/** Reports the orphan as a stray, and removes it once a user has discarded it. Returns false while that is under way. */
export async function reconcileOrphanedVolume(
  deps: OrphanDeps,
  { pool, id }: OrphanedVolume,
  signal: AbortSignal,
): Promise<boolean> {
  const { disks, strays } = deps;
  const isThere = (await disks.listOf(ownerOfVolume(id), signal)).includes(id);
  if (!isThere || (await findOwner(deps, id, signal)) !== undefined) {
    strays.set(id, undefined);
    return true;
  }
  const { name, namespace = 'default' } = parseKey(keyOfVolumeId(id));
  strays.set(id, { id, namespace, name, state: 'Volume', reason: 'Unknown' });
  if (!deps.isDiscarded(id)) return true;
  if (await isUnusedByOtherMembers(deps, id, signal))
    await disks.remove(id, pool, signal, { isForAll: true, isUnusedByOtherMembers: true });
  return false;
}
