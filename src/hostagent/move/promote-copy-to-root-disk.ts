import type { Instance } from '../../api/generated/instance.ts';
import { instances } from '../../api/generated/resources.ts';
import { isHealedSince } from '../../api/healing/run-lease.ts';
import { isHeldForHandover } from '../../api/placement/move.ts';
import type { WorkResult } from '../../runtime/work-queue.ts';
import { uidOf } from '../shared/agent-tools.ts';
import { toRecordedInstance, type DiskRecord } from '../storage/instance-records.ts';
import { instanceHostName, volumeName } from '../shared/instance-names.ts';
import { removeCopy, type RemoveCopyDeps } from './spare-disk.ts';

const cacheRecheckMs = 500;

/**
 * Turns a copy that a move has brought or left here into the instance's disk, after the handover or a cancellation. The
 * cache may predate the move, so the API must confirm the placement. Returns undefined when the reconcile can continue.
 */
export async function promoteCopyToRootDisk(
  deps: RemoveCopyDeps,
  stored: Instance,
  signal: AbortSignal,
): Promise<WorkResult | undefined> {
  const { clusterApi, records } = deps;
  const { name, namespace = 'default' } = stored.metadata;
  const hostName = instanceHostName(namespace, name);
  const record = await records.get(volumeName(hostName, uidOf(stored)));
  if (typeof record !== 'object' || record.move === undefined) return undefined;
  const current = await clusterApi.get(instances, { namespace, name }, signal);
  if (current === undefined || !isPlacedAlike(stored, current)) return { recheckMs: cacheRecheckMs };
  // After a failover, an unfinished copy is unusable even under its final name: a live move writes to that name directly.
  const isCutOff = record.disk?.isMade === false && isHealedSince(stored, record.object.status?.epoch);
  const disk =
    record.isDeleted === true || isCutOff
      ? undefined
      : await findWhole(deps, stored, volumeName(hostName, record.uid), record.disk, signal);
  // The instance was placed on this member by something other than the move, so the copy is unusable.
  if (disk === undefined)
    return { recheckMs: (await removeCopy(deps, hostName, record, signal)) ?? cacheRecheckMs };
  await records.put({ ...record, object: toRecordedInstance(stored), disk, move: undefined }, hostName);
  return undefined;
}

/** A volume that has its final name at the handover is complete, even if a power failure lost the record's last update. */
async function findWhole(
  { disks }: RemoveCopyDeps,
  { status }: Instance,
  volume: string,
  disk: DiskRecord | undefined,
  signal: AbortSignal,
): Promise<DiskRecord | undefined> {
  if (disk === undefined || disk.isMade) return disk;
  if ((await disks.find(disk.pool, volume, signal)) === undefined) return undefined;
  const { imageDigest, restored, rebuilt } = status ?? {};
  return { ...disk, isMade: true, imageDigest, restored, rebuilt };
}

function isPlacedAlike(stored: Instance, current: Instance): boolean {
  return (
    uidOf(stored) === uidOf(current) &&
    stored.status?.epoch === current.status?.epoch &&
    !isHeldForHandover(current)
  );
}
