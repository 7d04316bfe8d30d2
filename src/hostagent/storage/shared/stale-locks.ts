import type { Instance } from '../../../api/generated/instance.ts';
import { instances, storageVolumes } from '../../../api/generated/resources.ts';
import type { StorageVolume } from '../../../api/generated/storage-volume.ts';
import { parseKey } from '../../../api/resource.ts';
import { uidOf, type AgentTools } from '../../shared/agent-tools.ts';
import { hostNameOf, ownerOfVolume, parseInstanceHostName, volumeName } from '../../shared/instance-names.ts';
import { isVolumeId, keyOfVolumeId, volumeIdOf } from '../../shared/volume-id.ts';
import { isUnusedByOtherMembers } from './find-orphans.ts';

type Deps = Pick<AgentTools, 'clock' | 'clusterApi' | 'memberName'>;

/** How long a lock must persist before it may be stale. That is longer than the source of a move needs to release a disk. */
const timeoutMs = 60_000;
/** A failed attempt to lock is forgotten after this time, which is longer than the pause between two retries. */
const forgetMs = 10 * 60_000;

/**
 * Returns a function to call when another member has locked a disk. The function returns whether the lock may be broken
 * because its holder has no record of it. That happens if a shared pool outlives the hosts, and the cluster is restored
 * on new ones.
 */
export function createStaleLockCheck(deps: Deps): (volume: string, signal: AbortSignal) => Promise<boolean> {
  const refusals = new Map<string, { readonly firstMs: number; readonly lastMs: number }>();
  return async (volume, signal) => {
    const nowMs = deps.clock.monotonicMs();
    for (const [other, { lastMs }] of refusals) if (nowMs - lastMs > forgetMs) refusals.delete(other);
    const { firstMs = nowMs } = refusals.get(volume) ?? {};
    refusals.set(volume, { firstMs, lastMs: nowMs });
    if (nowMs - firstMs < timeoutMs || !(await isUnusedByOtherMembers(deps, volume, signal))) return false;
    const { status = {} } = (await findOwner(deps, volume, signal)) ?? {};
    // Keep the lock during a move, or if the volume lists a former member, which may still have unflushed writes.
    return status.member === deps.memberName && status.move === undefined && !('formerMembers' in status);
  };
}

/** Returns the instance or volume whose disk has this name in its pool. */
export async function findOwner(
  { clusterApi }: Pick<Deps, 'clusterApi'>,
  volume: string,
  signal: AbortSignal,
): Promise<Instance | StorageVolume | undefined> {
  if (isVolumeId(volume)) {
    const found = await clusterApi.get(storageVolumes, parseKey(keyOfVolumeId(volume)), signal);
    return found && volumeIdOf(found) === volume ? found : undefined;
  }
  const name = parseInstanceHostName(ownerOfVolume(volume));
  const found = name && (await clusterApi.get(instances, name, signal));
  return found && volumeName(hostNameOf(found), uidOf(found)) === volume ? found : undefined;
}
