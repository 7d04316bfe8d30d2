import { wantsRunning } from '../../api/defaults.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import { snapshots } from '../../api/generated/resources.ts';
import { findDisruptionClaim } from '../../api/instance/claim.ts';
import { findLiveTransferReport } from '../../api/link/live-transfer.ts';
import { transferLabel } from '../../api/link/replica.ts';
import {
  isReportedStopped,
  isInstance,
  findSourceTransferBlocker,
  describeDisk,
  type InstanceOrVolume,
} from '../../reconcilers/transfer/evaluate-plan.ts';
import { namePassSnapshot } from './snapshot-source-disks.ts';
import {
  listDiskCopyPairs,
  requireSourceObject,
  TransferRefused,
  buildWaitForReady,
  type DiskCopyPair,
  type TransferContext,
  type Phase,
} from './transfer-context.ts';
import { requireSameVolumes } from './plan.ts';
import { resourceOf, type TransferEndpoint } from './transfer-endpoint.ts';

/** Sets `spec.hold` on the originals of a move, which stops them, and waits until their member reports the stop. */
export const stopSourcesPhase: Phase = async (context) => {
  const { spec, status, run, source } = context;
  const origin = await source.readOriginOf(await source.getDisk(spec.of), spec);
  requireSameVolumes(context, origin);
  for (const pair of listDiskCopyPairs(context)) {
    const original = await requireSourceObject(context, pair);
    if (original.spec.hold !== run) {
      const problem = findSourceTransferBlocker(spec, original, origin);
      if (problem !== undefined) throw new TransferRefused(problem);
      const claim = isInstance(original) ? findDisruptionClaim(original) : undefined;
      if (claim !== undefined) return { waitsFor: `${claim.holder} ${source.where}` };
      await source.changeDisk(original, withHold(original, run));
      if (isInstance(original)) return { waitsFor: `${describeDisk(original)} to stop ${source.where}` };
    }
    if (isInstance(original) && !isReportedStopped(original))
      return buildWaitForReady(`${describeDisk(original)} to stop`, source, original);
  }
  Object.assign(status, { final: true, passAt: formatTimestamp(context.nowMs) });
  return 'Copying';
};

/** The last check before the point of no return: a user who removed the hold may have started the original. */
export async function requireSourcesOnHold(context: TransferContext): Promise<void> {
  for (const pair of listDiskCopyPairs(context)) {
    const original = await requireSourceObject(context, pair);
    if (original.spec.hold !== context.run)
      throw new TransferRefused(`the hold on ${describeDisk(original)} was removed ${context.source.where}`);
  }
}

/**
 * Releases the copies. The originals stay on hold as the only fallback, and are deleted once the instance runs on the target.
 */
export const releaseCopiesPhase: Phase = async (context) => {
  const { status, run, source, target, stored } = context;
  const pairs = listDiskCopyPairs(context);
  const copies = await releaseAll(context, target, 'copy');
  const wait = pairs.flatMap((pair, index) => {
    const copy = copies[index];
    // Keep the original unless the copy has its data. An object that a manifest recreated under the copy's name does not.
    if (copy === undefined || !hasArrived(context, pair, copy))
      return [
        { waitsFor: `${pair.copy.name}, which is gone or has another disk ${target.where}`, isProblem: true },
      ];
    return isThere(copy) ? [] : [buildWaitForReady(`${describeDisk(copy)} to start`, target, copy)];
  })[0];
  if (wait !== undefined && stored.metadata.deletionTimestamp === undefined) return wait;
  if (wait !== undefined) {
    context.warn(
      'OriginalKept',
      `it did not start ${target.where}; the original is kept ${source.where}, on hold`,
    );
    return 'Tidying';
  }
  const { to, targetNamespace } = context.spec;
  const place = targetNamespace === undefined ? describeCluster(to) : `namespace ${targetNamespace}`;
  for (const { original, copy } of pairs) {
    const found = await source.getDisk(original);
    if (found?.metadata.uid === original.uid && found.spec.hold === run)
      await source.delete(resourceOf(found), found, status.requestedBy, {
        cause: 'Moved',
        successor: `${copy.name} in ${place}`,
      });
  }
  status.copiedAt = status.passAt;
  return 'Tidying';
};

/** The source of a Transfer with `spec.from` has its own name for this cluster. */
function describeCluster(link: string | undefined): string {
  return link === undefined ? 'a linked cluster' : `cluster ${link}`;
}

function hasArrived(context: TransferContext, pair: DiskCopyPair, copy: InstanceOrVolume): boolean {
  return context.spec.live === true && isInstance(copy)
    ? findLiveTransferReport(copy, context.run) !== undefined
    : copy.status?.restored?.snapshot === namePassSnapshot(context, pair.copy);
}

function isThere(copy: InstanceOrVolume): boolean {
  if (copy.metadata.deletionTimestamp !== undefined || copy.spec.hold !== undefined) return false;
  return (
    !isInstance(copy) || !wantsRunning(copy.spec) || ['Frozen', 'Running'].includes(copy.status?.state ?? '')
  );
}

/** Removes the holds. Returns the objects as they were read. */
async function releaseAll(
  context: TransferContext,
  side: TransferEndpoint,
  which: 'copy' | 'original',
): Promise<readonly (InstanceOrVolume | undefined)[]> {
  const all = [];
  for (const pair of listDiskCopyPairs(context).toReversed()) {
    const found = await side.getDisk(pair[which]);
    if (found?.spec.hold === context.run) await side.changeDisk(found, withHold(found, undefined));
    all.unshift(found);
  }
  return all;
}

function withHold<T extends InstanceOrVolume>(disk: T, hold: string | undefined): T {
  return { ...disk, spec: { ...disk.spec, hold, live: undefined } };
}

/**
 * Removes the transfer's temporary objects. After a failure, also releases the originals and deletes the copies still on
 * hold.
 */
export const cleanUpTransfer: Phase = async (context) => {
  const { spec, status, source, target } = context;
  const hasFailed = status.failure !== undefined;
  const cleanUpSource = async (): Promise<void> => {
    if (hasFailed && spec.mode === 'Move') await releaseAll(context, source, 'original');
    await deleteSnapshots(context, source);
  };
  const cleanUpTarget = async (): Promise<void> => {
    for (const { copy } of hasFailed ? listDiskCopyPairs(context) : []) {
      const found = await target.getDisk(copy);
      if (found !== undefined && isHeldCopy(context, found)) await deleteHeld(context, found);
    }
    await deleteSnapshots(context, target);
  };
  // Clean up both sides concurrently, so that a reachable cluster does not wait for an unreachable one.
  const ends = status.disks === undefined ? [] : await Promise.allSettled([cleanUpSource(), cleanUpTarget()]);
  for (const end of ends) if (end.status === 'rejected') throw end.reason as Error;
  return hasFailed ? 'Failed' : 'Completed';
};

/** Whether this transfer created the disk and still holds it. Users can set `spec.hold`, but cannot change `spec.from`. */
function isHeldCopy({ run, stored }: TransferContext, { spec: { from, hold } }: InstanceOrVolume): boolean {
  return hold === run && from?.kind === 'Transfer' && from.name === stored.metadata.name;
}

/** Overrides the deletion protection, because a held copy has no data of its own to protect yet. */
async function deleteHeld({ status, target }: TransferContext, held: InstanceOrVolume): Promise<void> {
  if (isInstance(held)) {
    const security = { ...held.spec.security, protectedFromDeletion: false };
    await target.changeDisk(held, { ...held, spec: { ...held.spec, security } });
  }
  await target.delete(resourceOf(held), held, status.requestedBy);
}

async function deleteSnapshots({ run, status }: TransferContext, side: TransferEndpoint): Promise<void> {
  for (const snapshot of await side.list(snapshots, { labelSelector: `${transferLabel}=${run}` })) {
    const { name, labels } = snapshot.metadata;
    const disk = snapshot.spec.from === undefined ? undefined : await side.getDisk(snapshot.spec.of);
    if (!isLeftAlone(name, disk) && labels?.[transferLabel] === run)
      await side.delete(snapshots, snapshot, status.requestedBy);
  }
}

function isLeftAlone(name: string, disk: InstanceOrVolume | undefined): boolean {
  // The snapshot is kept while a disk waits to be restored from it, or the instance would never start
  // again. It expires by itself.
  const isAwaited = disk?.spec.restore?.snapshot === name && disk.status?.restored?.snapshot !== name;
  // A disk that is being deleted takes its snapshots with it, and deleting one now could abort that deletion.
  const goesAnyway = disk?.metadata.deletionTimestamp !== undefined;

  return isAwaited || goesAnyway;
}
