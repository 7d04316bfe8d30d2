import { isDeepStrictEqual } from 'node:util';
import type { Instance, InstanceStatus } from '../../api/generated/instance.ts';
import { instances } from '../../api/generated/resources.ts';
import { commitStatus, uidOf } from '../shared/agent-tools.ts';
import { HostError } from '../exec/host-error.ts';
import type { InstanceRecord } from '../storage/instance-records.ts';
import type { PickTools } from '../instance/instance-tools.ts';
import { volumeName } from '../shared/instance-names.ts';
import { removeInstancePermanently, type RemoveDeps } from '../erasure/remove-instance.ts';

export type RemoveCopyDeps = RemoveDeps & PickTools<'clusterApi' | 'memberName'>;

const removalRecheckMs = 500;

/**
 * Records in `status.spareDisk` that this member writes a second copy of the disk into a shared pool. Call it before the first
 * write, and after saving the local record that later releases the claim.
 */
export async function recordSpareDiskClaim(
  deps: PickTools<'clusterApi' | 'memberName'>,
  stored: Instance,
  pool: string,
  signal: AbortSignal,
): Promise<void> {
  const current = await deps.clusterApi.get(instances, stored.metadata, signal);
  if (current === undefined || current.status?.move?.attempt !== stored.status?.move?.attempt)
    throw new HostError('Unavailable', `copying it into pool ${pool}: the move has ended`);
  // Admission rejects this while another member holds the claim.
  await reportSpare(deps, current, { member: deps.memberName, pool }, signal);
}

/** Like `removeInstancePermanently`, but also deletes a disk in a shared pool if the API lists it as this member's spare. */
export async function removeCopy(
  deps: RemoveCopyDeps,
  hostName: string,
  record: InstanceRecord,
  signal: AbortSignal,
): Promise<number | undefined> {
  const current = await findOwnerOfSpare(deps, record, signal);
  if (current !== undefined) {
    const volume = volumeName(hostName, record.uid);
    const { pool = '' } = record.disk ?? {};
    // Marked as deleted first, so that a later move does not resume from a partly removed disk.
    await deps.records.put({ ...record, isDeleted: true }, hostName);
    const removal = await deps.disks.remove(volume, pool, signal, { isForAll: true });
    if (removal === 'Unreachable')
      throw new HostError('Unavailable', `removing the copy ${volume}: pool ${pool} cannot be reached`);
    if (removal === 'UnderWay') return removalRecheckMs;
    await reportSpare(deps, current, undefined, signal);
  }
  return removeInstancePermanently(deps, hostName, record, signal);
}

async function findOwnerOfSpare(
  { clusterApi, disks, memberName }: RemoveCopyDeps,
  { disk, move, object, uid }: InstanceRecord,
  signal: AbortSignal,
): Promise<Instance | undefined> {
  if (move === undefined || disk === undefined || !(await disks.isShared(disk.pool))) return undefined;
  const current = await clusterApi.get(instances, object.metadata, signal);
  if (current === undefined || uidOf(current) !== uid || current.status?.sharedPool === disk.pool)
    return undefined;
  return isDeepStrictEqual(current.status?.spareDisk, { member: memberName, pool: disk.pool })
    ? current
    : undefined;
}

async function reportSpare(
  deps: PickTools<'clusterApi'>,
  current: Instance,
  spareDisk: InstanceStatus['spareDisk'],
  signal: AbortSignal,
): Promise<void> {
  await commitStatus(deps, instances, current, { spareDisk }, signal);
}
