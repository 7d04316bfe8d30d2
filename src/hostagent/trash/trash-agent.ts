import { namespaces } from '../../api/builtin.ts';
import { isRestoreFinished } from '../../api/cluster/backup.ts';
import type { ConditionText } from '../../api/conditions.ts';
import { trashItems as resource, backupRestores } from '../../api/generated/resources.ts';
import type { TrashItem } from '../../api/generated/trash-item.ts';
import { readyCondition } from '../../api/report-condition.ts';
import { erasingReason, readTrashDiskName, trashFinalizer, isStrayItem } from '../../api/storage/trash.ts';
import { nowLowerBound } from '../../base/clock.ts';
import { dropTrashItem } from '../../workflows/drop-trash-item.ts';
import type { Informer } from '../../runtime/informer.ts';
import type { WorkResult } from '../../runtime/work-queue.ts';
import { commitDraft, commitStatus, setAgentCondition, type AgentTools } from '../shared/agent-tools.ts';
import type { InstanceDisks } from '../instance/disk/instance-disks.ts';
import { isUnusedByOtherMembers } from '../storage/shared/find-orphans.ts';
import { findOwner } from '../storage/shared/stale-locks.ts';
import { renameFromTrash } from './open-content.ts';

export interface TrashAgentDeps extends AgentTools {
  readonly disks: Pick<
    InstanceDisks,
    'changeSnapshot' | 'has' | 'isBusy' | 'isPoolMade' | 'listSnapshots' | 'releaseSpace' | 'remove'
  >;
  readonly items: Pick<Informer<TrashItem>, 'list'>;
  readonly wake: (item: TrashItem) => void;
}

const soon: WorkResult = { recheckMs: 500 };
const later: WorkResult = { recheckMs: 5_000 };
const resyncMs = 10 * 60_000;

/** Reconciles a TrashItem whose disk is on this member, or in a shared pool that this member manages. */
export async function reconcileItem(
  deps: TrashAgentDeps,
  stored: TrashItem,
  signal: AbortSignal,
): Promise<WorkResult | undefined> {
  const { clock, disks } = deps;
  const { metadata, spec, status } = stored;
  if (!(await disks.isPoolMade(spec.pool))) return later;
  if (status?.nextDisk !== undefined) return renameDisk(deps, stored, status.nextDisk, signal);
  if (status?.reservedBy !== undefined) return awaitRestore(deps, stored, status.reservedBy, signal);
  if (metadata.deletionTimestamp !== undefined) return erase(deps, stored, signal);
  if (status?.spaceNeeded === true)
    return dropTrashItem(deps, stored, `pool ${spec.pool} needs the space for a restore`, signal);
  const leftMs = Date.parse(spec.expiresAt) - nowLowerBound(clock);
  if (leftMs <= 0) return dropTrashItem(deps, stored, undefined, signal);
  if (!(await disks.has(spec.pool, readTrashDiskName(stored), signal)))
    return dropTrashItem(deps, stored, `its disk is missing from pool ${spec.pool}`, signal);
  const message = `can be restored until ${isStrayItem(stored) ? 'it is purged' : spec.expiresAt}`;
  await reportReady(deps, stored, { status: 'True', reason: 'Kept', message }, signal);
  return { recheckMs: Math.min(leftMs, resyncMs) };
}

async function reportReady(
  deps: TrashAgentDeps,
  stored: TrashItem,
  ready: ConditionText,
  signal: AbortSignal,
): Promise<void> {
  const draft = structuredClone(stored);
  draft.status = { ...draft.status, observedGeneration: stored.metadata.generation };
  setAgentCondition(draft, draft.status, readyCondition, ready, deps.clock.now());
  await commitDraft(deps, resource, stored, draft, signal);
}

/** Leaves the item alone while its restore runs. */
async function awaitRestore(
  deps: TrashAgentDeps,
  stored: TrashItem,
  name: string,
  signal: AbortSignal,
): Promise<WorkResult | undefined> {
  const restore = await deps.clusterApi.get(backupRestores, { name }, signal);
  if (restore !== undefined && !isRestoreFinished(restore)) return later;
  // The restore was interrupted after it had given the disk to an object.
  const isUsedUp =
    restore?.status?.committed === true &&
    stored.status?.disk !== undefined &&
    (await findOwner(deps, stored.status.disk, signal)) !== undefined;
  if (isUsedUp && stored.metadata.deletionTimestamp === undefined)
    return dropTrashItem(deps, stored, undefined, signal);
  await commitStatus(deps, resource, stored, { reservedBy: undefined }, signal);
  return undefined;
}

/** Gives the disk the name that the restored object looks for. */
async function renameDisk(
  deps: TrashAgentDeps,
  stored: TrashItem,
  to: string,
  signal: AbortSignal,
): Promise<WorkResult | undefined> {
  const { disks } = deps;
  const { pool } = stored.spec;
  const volume = readTrashDiskName(stored);
  const request = { doing: 'restoring it from the trash', wake: () => deps.wake(stored) };
  if (disks.isBusy(volume) || disks.isBusy(to)) return soon;
  if (await disks.has(pool, volume, signal)) {
    // No object wants the new name any more: the restore was undone. Revert it instead of retrying the rename forever.
    if ((await findOwner(deps, to, signal)) === undefined) {
      if ((await disks.listSnapshots(pool, to, signal)).length === 0)
        await commitStatus(deps, resource, stored, { nextDisk: undefined }, signal);
      else disks.changeSnapshot(pool, { action: 'renameVolume', volume: to, to: volume }, request);
      return soon;
    }
    await renameFromTrash(disks, { pool, volume, to }, request.wake, signal);
    return soon;
  }
  // A move that the deletion interrupted may have left transfer data under the former name.
  if ((await disks.remove(volume, pool, signal, { isForAll: true, isPurge: true })) !== 'Done') return soon;
  await commitStatus(deps, resource, stored, { disk: to, nextDisk: undefined }, signal);
  return undefined;
}

async function erase(
  deps: TrashAgentDeps,
  stored: TrashItem,
  signal: AbortSignal,
): Promise<WorkResult | undefined> {
  const { clusterApi, disks } = deps;
  const { namespace = '', finalizers = [] } = stored.metadata;
  if (!finalizers.includes(trashFinalizer)) return undefined;
  const volume = readTrashDiskName(stored);
  const [owner, home] = await Promise.all([
    findOwner(deps, volume, signal),
    clusterApi.get(namespaces, { name: namespace }, signal),
  ]);
  // When a namespace is deleted, the controller passes its items to the administrators and releases them here. The cache may
  // not show that release yet, so read the item again before erasing its disk.
  if (home?.metadata.deletionTimestamp !== undefined) return later;
  if (
    (await clusterApi.get(resource, stored.metadata, signal))?.metadata.resourceVersion !==
    stored.metadata.resourceVersion
  )
    return soon;
  const isDeleted = owner?.metadata.deletionTimestamp !== undefined;
  // A restore is under way, or is being undone.
  if (
    owner !== undefined &&
    stored.status?.disk !== undefined &&
    (isDeleted || owner.status?.member === undefined)
  )
    return soon;
  // Keep the disk if another TrashItem names it, as when an interrupted restore's object was deleted again.
  const isNamedAgain = deps.items
    .list()
    .filter(({ spec }) => spec.member === stored.spec.member && spec.pool === stored.spec.pool)
    .some((one) => one.metadata.deletionTimestamp === undefined && readTrashDiskName(one) === volume);
  if ((owner === undefined || isDeleted) && !isNamedAgain) {
    const scope = {
      isForAll: true,
      isPurge: true,
      isUnusedByOtherMembers:
        stored.spec.member === undefined && (await isUnusedByOtherMembers(deps, volume, signal)),
    };
    const removal = await disks.remove(volume, stored.spec.pool, signal, scope);
    if (removal === 'Unreachable') return later;
    if (removal === 'UnderWay') {
      const erasing = {
        status: 'False',
        reason: erasingReason,
        message: 'its disk is being erased',
      } as const;
      await reportReady(deps, stored, erasing, signal);
      return soon;
    }
  }
  if (stored.status?.spaceNeeded === true) await disks.releaseSpace(stored.spec.pool, signal);
  const metadata = { ...stored.metadata, finalizers: finalizers.filter((name) => name !== trashFinalizer) };
  await commitDraft(deps, resource, stored, { ...stored, metadata }, signal);
  return undefined;
}
