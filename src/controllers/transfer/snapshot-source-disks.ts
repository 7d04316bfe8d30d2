import { isApiError } from '../../api/api-error.ts';
import {
  type CaptureRequest,
  buildCapture,
  buildGroupCapture,
  nameCapture,
} from '../../api/capture/build-capture.ts';
import { type Capture, combineCaptures } from '../../api/capture/consistency.ts';
import { evaluateCapture } from '../../api/capture/evaluate-capture.ts';
import { snapshots } from '../../api/generated/resources.ts';
import type { Snapshot, SnapshotOf } from '../../api/generated/snapshot.ts';
import { transferLabel } from '../../api/link/replica.ts';
import { isDeleting } from '../../reconcilers/finalizers.ts';
import { digestOf } from '../../reconcilers/transfer/name-snapshots.ts';
import {
  type DiskCopyPair,
  type TransferContext,
  TransferRefused,
  type PhaseWait,
  listDiskCopyPairs,
  requireSourceObject,
} from './transfer-context.ts';
import type { TransferEndpoint } from './transfer-endpoint.ts';
import { requireNotStalled } from './within-cluster.ts';

export function describePass({ run, status, stored, nowMs }: TransferContext): CaptureRequest {
  // The final snapshot's name is unguessable. A user who may take snapshots could otherwise create it first, and make a move
  // deliver an outdated disk.
  const id = status.final === true ? `${digestOf(stored.metadata.uid, run)}-final` : run;
  return { purpose: 'transfer', id, owner: run, namespace: stored.metadata.namespace ?? '', nowMs };
}

export function namePassSnapshot(context: TransferContext, of: SnapshotOf): string {
  return nameCapture(describePass(context), of);
}

/** Returns the Snapshot of each original, which may not be taken yet. */
export async function snapshotSourceDisks(
  context: TransferContext,
): Promise<ReadonlyMap<DiskCopyPair, Snapshot> | PhaseWait> {
  const { source, spec, status } = context;
  const pairs = listDiskCopyPairs(context);
  const parts = new Map<DiskCopyPair, Snapshot>();
  for (const pair of pairs) {
    const found = await findPassSnapshot(context, source, pair.original);
    if (found !== undefined) parts.set(pair, found);
  }
  const found = [...parts.values()];
  // The first pass of a move only shortens the final one, for which the instance is stopped.
  const state = spec.mode === 'Move' ? undefined : evaluateCapture(pairs.map((pair) => parts.get(pair)));
  if (state?.kind === 'unsound')
    throw new TransferRefused(`the snapshot ${source.where} is not used: ${state.message}`);
  if (state?.kind === 'lost' || found.some(({ metadata }) => isDeleting(metadata))) {
    for (const one of found) requireNotStalled(context, one);
    for (const one of found) await source.delete(snapshots, one, status.requestedBy);
    return {
      waitsFor: `another snapshot ${source.where}${state?.kind === 'lost' ? `: ${state.message}` : ''}`,
      isProblem: true,
    };
  }
  if (parts.size < pairs.length) await createParts(context, pairs, parts);
  return parts;
}

async function createParts(
  context: TransferContext,
  pairs: readonly DiskCopyPair[],
  parts: Map<DiskCopyPair, Snapshot>,
): Promise<void> {
  const { source, spec } = context;
  const request = describePass(context);
  const together: SnapshotOf[] = [];
  const members: (string | undefined)[] = [];
  for (const pair of spec.mode === 'Move' ? [] : pairs) {
    members.push((await requireSourceObject(context, pair)).status?.member);
    if (members.at(-1) === members[0]) together.push(pair.original);
  }
  const group = buildGroupCapture(request, together);
  for (const pair of pairs.filter((one) => !parts.has(one))) {
    const alone = buildCapture(request, pair.original);
    const [first] = parts.values();
    const grouped =
      first === undefined || first.spec.group !== undefined
        ? group[together.indexOf(pair.original)]
        : undefined;
    const created = await source.create(snapshots, grouped ?? alone).catch((error: unknown) => {
      // A cluster of 0.4.0 refuses a group from a link that may only read. The copy's consistency is then unknown.
      const isRefused = error instanceof Error && isApiError(error.cause, 'Forbidden');
      if (!isRefused || first !== undefined || together.length < 2) throw error;
      return source.create(snapshots, alone);
    });
    parts.set(pair, created);
  }
}

/** Returns this pass's Snapshot of an original, or with `original` the Snapshot that fetches it. */
export async function findPassSnapshot(
  context: TransferContext,
  side: TransferEndpoint,
  of: SnapshotOf,
  original?: Snapshot,
): Promise<Snapshot | undefined> {
  const name = namePassSnapshot(context, of);
  const found = await side.get(snapshots, name);
  if (found === undefined) return undefined;
  // Checks the label, because a user can create a snapshot with this name but cannot set the label.
  const isOwn =
    found.metadata.labels?.[transferLabel] === context.run &&
    found.spec.of.kind === of.kind &&
    found.spec.of.name === of.name &&
    found.spec.from?.uid === original?.metadata.uid;
  if (isOwn && (original === undefined || !isDeleting(found.metadata))) return found;
  throw new TransferRefused(`snapshot ${name} was deleted or replaced ${side.where}`);
}

/** Returns how the disks of this pass were captured. */
export async function readPassCapture(context: TransferContext): Promise<Capture> {
  const captures = [];
  for (const { copy } of listDiskCopyPairs(context))
    captures.push((await context.target.get(snapshots, namePassSnapshot(context, copy)))?.spec.capture);
  return combineCaptures(captures);
}
