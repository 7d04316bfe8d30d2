import { isApiError } from '../../api/api-error.ts';
import { buildCapture } from '../../api/capture/build-capture.ts';
import { withoutVolumeSnapshots } from '../../api/capture/consistency.ts';
import { includesVolumeSnapshots } from '../../api/capture/with-volumes.ts';
import { copyLabelsAndAnnotations } from '../../api/copy-labels-and-annotations.ts';
import { findCondition, isTrue } from '../../api/conditions.ts';
import { snapshots } from '../../api/generated/resources.ts';
import type { Snapshot, SnapshotOf, SnapshotStatusCapture } from '../../api/generated/snapshot.ts';
import {
  hasSameContent,
  nameSnapshotCopy,
  listTransferableSnapshots,
  overwrittenLabel,
  renameSnapshot,
} from '../../reconcilers/transfer/name-snapshots.ts';
import { snapshotSourceDisks, describePass, findPassSnapshot } from './snapshot-source-disks.ts';
import {
  chooseWaitToReport,
  listDiskCopyPairs,
  requireCopy,
  requireSourceObject,
  TransferRefused,
  buildWaitForReady,
  type DiskCopyPair,
  type TransferContext,
  type Phase,
  type PhaseWait,
} from './transfer-context.ts';
import { requireSameStandby } from './prepare.ts';
import type { TransferEndpoint } from './transfer-endpoint.ts';
import { requireNotStalled } from './within-cluster.ts';

/** Takes a snapshot of each original, and fetches it into a snapshot of its copy. The copy itself is not changed yet. */
export const fetchDisks: Phase = async (context) => {
  const taken = await snapshotSourceDisks(context);
  if ('waitsFor' in taken) return taken;
  // Nothing is fetched before all disks are taken, because the capture may have to be repeated.
  const isTaken = [...taken.values()].every(({ status }) => status?.takenAt !== undefined);
  const waits: (PhaseWait | undefined)[] = [];
  for (const [pair, original] of taken)
    if (isTaken || original.status?.takenAt === undefined)
      waits.push(await fetchDisk(context, pair, original));
  return chooseWaitToReport(waits) ?? 'Applying';
};

async function fetchDisk(
  context: TransferContext,
  pair: DiskCopyPair,
  original: Snapshot,
): Promise<PhaseWait | undefined> {
  const { source, target } = context;
  const isTaken = original.status?.takenAt !== undefined;
  const fetched = isTaken ? await ensureFetched(context, pair.copy, original) : undefined;
  if (fetched?.status?.takenAt !== undefined) return undefined;
  const wait =
    fetched === undefined
      ? buildWaitForReady(`a snapshot of ${pair.original.name}`, source, original)
      : buildWaitForReady(`the disk of ${pair.copy.name}`, target, fetched);
  if (wait.isProblem === true || !isTrue((fetched ?? original).status, 'Placed'))
    await requireStillWanted(context, pair, original);
  requireNotStalled(context, fetched ?? original);
  return wait;
}

async function requireStillWanted(
  context: TransferContext,
  pair: DiskCopyPair,
  { metadata, status }: Snapshot,
): Promise<void> {
  await requireSourceObject(context, pair);
  await requireCopy(context, pair);
  await requireSameStandby(context);
  if (findCondition(status, 'Ready')?.reason === 'Gone')
    throw new TransferRefused(`snapshot ${metadata.name} is lost ${context.source.where}`);
}

async function ensureFetched(
  context: TransferContext,
  of: SnapshotOf,
  original: Snapshot,
): Promise<Snapshot> {
  const { target } = context;
  const spec = { from: pointAt(context, original), capture: original.status?.capture };
  return (
    (await findPassSnapshot(context, target, of, original)) ??
    target.create(snapshots, buildCapture({ ...describePass(context), spec }, of))
  );
}

/** Returns the `spec.from` for a snapshot's copy. On a push, the target cluster fills in its own name for this cluster. */
function pointAt({ spec, stored }: TransferContext, { metadata: { name, uid = '' }, status }: Snapshot) {
  const namespace = spec.targetNamespace && stored.metadata.namespace;
  return { cluster: spec.from, namespace, name, uid, takenAt: status?.takenAt };
}

/** Fetches the originals' snapshots after the disks. Each starts as a copy of its disk, so only the difference is sent. */
export const fetchSourceSnapshots: Phase = async (context) => {
  const { spec, status, source, target } = context;
  const isMove = spec.mode === 'Move';
  const ending = spec.live === true ? 'MovingLive' : 'Stopping';
  const next = !isMove ? 'Tidying' : status.final === true ? 'HandingOver' : ending;
  if (spec.withoutSnapshots === true) return next;
  for (const pair of listDiskCopyPairs(context)) {
    await requireCopy(context, pair);
    const theirs = await listOf(source, pair.original);
    const ours = await listOf(target, pair.copy);
    const byName = new Map(ours.map((one) => [one.metadata.name, one]));
    const uids = new Set(theirs.map(({ metadata }) => metadata.uid));
    // Find a copied snapshot whose original is gone. A move deletes any such copy, other modes only an unfinished one.
    const stale = listTransferableSnapshots(ours, pair.copy, context.nowMs).find(
      ({ spec: { from }, status }) =>
        from !== undefined && !uids.has(from.uid) && (isMove || status?.takenAt === undefined),
    );
    if (stale !== undefined) {
      await target.delete(snapshots, stale, context.status.requestedBy);
      return { waitsFor: `snapshot ${stale.metadata.name} to be deleted ${target.where}` };
    }
    const copies = listTransferableSnapshots(ours, pair.copy, context.nowMs);
    for (const original of listTransferableSnapshots(theirs, pair.original, context.nowMs)) {
      const wanted = renameSnapshot(original.metadata.name, pair.original, pair.copy);
      const name = nameSnapshotCopy(original, wanted, copies);
      const wait = await fetchOne(context, original, { name, of: pair.copy }, byName);
      if (wait?.isProblem === true) await requireSameStandby(context);
      if (wait !== undefined) return wait;
    }
  }
  return next;
};

function listOf(side: TransferEndpoint, { name }: SnapshotOf): Promise<readonly Snapshot[]> {
  return side.list(snapshots, { fieldSelector: `spec.of.name=${name}` });
}

async function fetchOne(
  context: TransferContext,
  original: Snapshot,
  { name, of }: { readonly name: string; readonly of: SnapshotOf },
  ours: ReadonlyMap<string, Snapshot>,
): Promise<PhaseWait | undefined> {
  const { spec, source, target } = context;
  const isMove = spec.mode === 'Move';
  if (!isMove && original.metadata.labels?.[overwrittenLabel] !== undefined) return undefined;
  if (original.status?.takenAt === undefined)
    return isMove ? buildWaitForReady(`snapshot ${original.metadata.name}`, source, original) : undefined;
  const { description, expiresAt, settings } = original.spec;
  const create = (capture: SnapshotStatusCapture | undefined): Promise<Snapshot> =>
    target.create(snapshots, {
      metadata: { name, ...copyLabelsAndAnnotations(original.metadata) },
      spec: { of, description, expiresAt, settings, capture, from: pointAt(context, original) },
    });
  const { capture } = original.status;
  const found =
    ours.get(name) ??
    // Looks the name up before creating the snapshot, because a snapshot of another disk may have that name.
    (await target.get(snapshots, name)) ??
    (await create(capture).catch((error: unknown) => {
      // A cluster below feature level 6 takes the Snapshots of the volumes only as separate ones.
      const isRefused = error instanceof Error && isApiError(error.cause, 'Forbidden', 'Invalid');
      if (!isRefused || !includesVolumeSnapshots(original)) throw error;
      return create(withoutVolumeSnapshots(capture));
    }));
  return evaluateFetched(context, original, found);
}

function evaluateFetched(
  context: TransferContext,
  original: Snapshot,
  found: Snapshot,
): PhaseWait | undefined {
  const { target } = context;
  const { name, deletionTimestamp } = found.metadata;
  const isSame = hasSameContent(found, original);
  if (!isSame && deletionTimestamp === undefined)
    throw new TransferRefused(`there is another snapshot ${name} ${target.where}; delete it`);
  if (isSame && found.status?.takenAt !== undefined) return undefined;
  requireNotStalled(context, found);
  return buildWaitForReady(`snapshot ${name}`, target, found);
}
