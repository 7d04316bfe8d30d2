import type { Instance } from '../../api/generated/instance.ts';
import { instances } from '../../api/generated/resources.ts';
import { findHealing } from '../../api/healing/run-lease.ts';
import { findPromotedStandbyCopy } from '../../api/healing/standby.ts';
import { describeError } from '../../base/describe-error.ts';
import type { WorkResult } from '../../runtime/work-queue.ts';
import { setAgentCondition, uidOf, type AgentTools } from '../shared/agent-tools.ts';
import { HostError, isHostError } from '../exec/host-error.ts';
import { isRebuildDue } from '../erasure/rebuild-disk.ts';
import { findPendingRestore } from '../erasure/restore-disk.ts';
import { toRecordedInstance, type InstanceRecord } from '../storage/instance-records.ts';
import type { PickTools } from '../instance/instance-tools.ts';
import { hostNameOf, volumeName } from '../shared/instance-names.ts';
import { commitReport, type CommitReportDeps } from '../instance/status/commit-report.ts';
import { promoteCopy } from '../standby/promote-copy.ts';
import { claimVolume } from '../instance/disk/claim-volume.ts';
import { recoverDisk, type RecoverDiskDeps } from '../instance/disk/recover-disk.ts';
import { isVmOfCurrentLiveMove } from './joined-disks.ts';
import { removeCopy, type RemoveCopyDeps } from './spare-disk.ts';

export type TakeOverDiskDeps = CommitReportDeps & RecoverDiskDeps & RemoveCopyDeps;

const soon: WorkResult = { recheckMs: 500 };

interface Given {
  readonly stored: Instance;
  readonly hostName: string;
  readonly pool: string;
}

/**
 * Takes over a disk that no move has copied here: one in a shared pool, or a standby copy. Returns undefined
 * when the reconcile can continue.
 */
export async function takeOverDisk(
  deps: TakeOverDiskDeps,
  stored: Instance,
  signal: AbortSignal,
): Promise<WorkResult | undefined> {
  const pool = findPool(stored);
  if (pool === undefined) return undefined;
  try {
    return await takeUp(deps, { stored, pool, hostName: hostNameOf(stored) }, signal);
  } catch (error) {
    if (isHostError(error) && !signal.aborted)
      await reportDiskFailure(deps, stored, describeError(error), signal);
    throw error;
  }
}

function findPool(stored: Instance): string | undefined {
  const { healed, sharedPool, standby } = stored.status ?? {};
  const isFromCopy = findPromotedStandbyCopy(stored) !== undefined && healed?.promoted !== true;
  return isFromCopy && stored.metadata.deletionTimestamp === undefined ? standby?.pool : sharedPool;
}

async function takeUp(
  deps: TakeOverDiskDeps,
  given: Given,
  signal: AbortSignal,
): Promise<WorkResult | undefined> {
  const { stored, hostName, pool } = given;
  const volume = volumeName(hostName, uidOf(stored));
  const found = await deps.records.get(volume);
  const record = found === 'unreadable' ? undefined : found;
  if (record !== undefined && isVmOfCurrentLiveMove(record, stored)) return undefined;
  if (record !== undefined && isOfThisStay(record, stored)) {
    const mayBreak = (): Promise<boolean> => isStillPlacedHere(deps, stored, signal);
    if (isBeingRecovered(stored) && !(await recoverDisk(deps, stored, { pool, volume, mayBreak }, signal)))
      return soon;
    return isErasureDue(record, stored) && !(await isStillPlacedHere(deps, stored, signal))
      ? soon
      : undefined;
  }
  if (!(await isStillPlacedHere(deps, stored, signal))) return soon;
  if (record !== undefined) return dropEarlierStay(deps, given, record, signal);
  const outcome = await obtain(deps, given, volume, signal);
  if (outcome !== 'Done') return outcome === 'Missing' ? undefined : soon;
  const { imageDigest, restored, rebuilt } = stored.status ?? {};
  const disk = { pool, isMade: true, imageDigest, restored, rebuilt };
  await deps.records.put({ uid: uidOf(stored), object: toRecordedInstance(stored), disk }, hostName);
  return isBeingRecovered(stored) ? takeUp(deps, given, signal) : undefined;
}

function isBeingRecovered({ status }: Instance): boolean {
  return status?.recovery !== undefined && status.sharedPool !== undefined && status.move === undefined;
}

async function obtain(
  deps: TakeOverDiskDeps,
  { stored, hostName, pool }: Given,
  volume: string,
  signal: AbortSignal,
): ReturnType<typeof promoteCopy> {
  const copy = findPromotedStandbyCopy(stored);
  if (copy !== undefined) return promoteCopy(deps.disks, { hostName, pool, volume }, copy.serial, signal);
  // Only a failover or a recovery may break the lock: a move has released it, and any other holder may still use the disk.
  if (findHealing(stored) === undefined) return 'Done';
  const mayBreak = (): Promise<boolean> => isStillPlacedHere(deps, stored, signal);
  return (await claimVolume(deps.disks, { pool, volume, mayBreak }, signal)) ? 'Done' : 'UnderWay';
}

function isOfThisStay({ object, isDeleted }: InstanceRecord, { metadata, status }: Instance): boolean {
  return (
    object.status?.epoch === status?.epoch && (isDeleted !== true || metadata.deletionTimestamp !== undefined)
  );
}

function isErasureDue({ disk }: InstanceRecord, stored: Instance): boolean {
  return disk !== undefined && (isRebuildDue(stored, disk) || findPendingRestore(stored, disk) !== undefined);
}

/** Queries the API. A member that is cut off from the cluster may still reach the pool, while its cache misses a healing. */
export async function isStillPlacedHere(
  { clusterApi, memberName }: PickTools<'clusterApi' | 'memberName'>,
  stored: Instance,
  signal: AbortSignal,
): Promise<boolean> {
  const { metadata, status } = (await clusterApi.get(instances, stored.metadata, signal)) ?? {};
  return (
    metadata?.uid === uidOf(stored) && status?.member === memberName && status.epoch === stored.status?.epoch
  );
}

/** Removes the leftovers of an earlier placement here, such as a mount that was taken over since, or a failed move's copy. */
async function dropEarlierStay(
  deps: TakeOverDiskDeps,
  { stored, hostName }: Given,
  record: InstanceRecord,
  signal: AbortSignal,
): Promise<WorkResult> {
  if (stored.status?.sharedPool === undefined && record.move === undefined && record.isDeleted !== true)
    throw new HostError('InUse', 'promoting its standby copy: this member has an older disk of the instance');
  const waitMs = await removeCopy(deps, hostName, { ...record, isDeletedForAll: false }, signal);
  return waitMs === undefined ? soon : { recheckMs: waitMs };
}

export async function reportDiskFailure(
  deps: CommitReportDeps & Pick<AgentTools, 'clock'>,
  stored: Instance,
  message: string,
  signal: AbortSignal,
): Promise<void> {
  const draft = structuredClone(stored);
  const status = (draft.status ??= {});
  for (const type of ['Prepared', 'Ready'])
    setAgentCondition(draft, status, type, { status: 'False', reason: 'Failed', message }, deps.clock.now());
  await commitReport(deps, stored, draft, signal);
}
