import type { Instance } from '../../../api/generated/instance.ts';
import { snapshots } from '../../../api/generated/resources.ts';
import type { StorageVolume } from '../../../api/generated/storage-volume.ts';
import type { AgentTools } from '../../shared/agent-tools.ts';
import type { InstanceDisks } from './instance-disks.ts';
import { locateSnapshot } from '../../storage/locate-snapshot.ts';
import { claimVolume, type Claim } from './claim-volume.ts';

export interface RecoverDiskDeps extends Pick<AgentTools, 'clusterApi' | 'events'> {
  readonly disks: Pick<InstanceDisks, 'changeSnapshot' | 'find' | 'isShared' | 'listSnapshots' | 'takeOver'>;
}

/** The name that a backup gives its snapshots, with the hash that a host appends. */
const temporaryName = /\.backup-tmp-[0-9a-f]{6}_[0-9a-f]{12}$/;

/**
 * Takes over a disk of a shared pool that has outlived the cluster's store, while `status.recovery` asks for it. The store is
 * then older than the pool: another member may have had the disk last, and it may have snapshots without an object. Returns
 * false while there is more to do.
 */
export async function recoverDisk(
  deps: RecoverDiskDeps,
  stored: Instance | StorageVolume,
  claim: Claim,
  signal: AbortSignal,
): Promise<boolean> {
  const { clusterApi, disks, events } = deps;
  const { pool, volume } = claim;
  if (!(await claimVolume(disks, claim, signal))) return false;
  // List the pool before the API: a Snapshot object is created before its data and deleted after it, so none is missed.
  const unknown = new Set(await disks.listSnapshots(pool, volume, signal));
  if (unknown.size === 0) return true;
  const { namespace = 'default' } = stored.metadata;
  for (const object of (await clusterApi.list(snapshots, { namespace }, signal)).items)
    unknown.delete(locateSnapshot(object)?.snapshot ?? '');
  const snapshot = unknown.values().find((name) => temporaryName.test(name));
  if (snapshot !== undefined) {
    const request = { doing: `deleting snapshot ${snapshot}`, wake: () => undefined };
    disks.changeSnapshot(pool, { action: 'deleteSnapshot', volume, snapshot }, request);
    return false;
  }
  // A user's snapshot may be the only copy of some data, so it stays until the disk is deleted.
  if (unknown.size > 0) {
    const message = `pool ${pool} keeps its snapshots from after the backup, which have no Snapshot object: ${[...unknown].join(', ')}`;
    events.record(stored, 'Warning', 'UnknownSnapshots', message);
  }
  return true;
}
