import { copyLabelsAndAnnotations } from '../../api/copy-labels-and-annotations.ts';
import { instanceProfiles } from '../../api/defaults.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { profiles, snapshots } from '../../api/generated/resources.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { markOutOfService } from '../../api/instance/out-of-service.ts';
import {
  isAheadOfSource,
  isUnmodifiedReplica,
  replicatedAtAnnotation,
  replicaOfAnnotation,
  standbySinceAnnotation,
} from '../../api/link/replica.ts';
import {
  deriveInstanceCopySpec,
  deriveVolumeCopySpec,
  findRootDiskDevice,
} from '../../reconcilers/transfer/derive-copy-spec.ts';
import {
  isReportedStopped,
  isInstance,
  isDiskCreated,
  describeDisk,
  type InstanceOrVolume,
  type SourceNamespaceObjects,
} from '../../reconcilers/transfer/evaluate-plan.ts';
import {
  digestOf,
  nameTransferSnapshot,
  overwrittenLabel,
} from '../../reconcilers/transfer/name-snapshots.ts';
import { carryAcls } from './carry-acls.ts';
import { deriveCopySpec } from './move-live.ts';
import {
  carriedMetadata,
  isBesideOriginal,
  isKeptInSync,
  readKeptIdentity,
  chooseWaitToReport,
  listDiskCopyPairs,
  requireSourceObject,
  TransferRefused,
  buildWaitForReady,
  type DiskCopyPair,
  type TransferContext,
  type Phase,
  type PhaseWait,
} from './transfer-context.ts';
import { requireReplicaModes, requireSameVolumes } from './plan.ts';
import { resourceOf } from './transfer-endpoint.ts';
import {
  dropConflictingAddresses,
  requireCreatableDisk,
  requireResolvedReferences,
} from './within-cluster.ts';
import { shouldRun } from '../../api/instance/should-run.ts';
import { isGrantAwaited } from '../../api/instance/awaited-grant.ts';

/** Creates each copy with `spec.hold` and an empty disk, so that references, placement and quota are settled first. */
export const createCopiesPhase: Phase = async (context) => {
  const { spec, status, target } = context;
  await requireSameStandby(context);
  const waits: (PhaseWait | undefined)[] = [];
  let member = spec.member;
  let isRunning = false;
  for (const pair of listDiskCopyPairs(context)) {
    const original = await requireSourceObject(context, pair);
    if (isInstance(original)) {
      await copyDependencies(context, original);
      isRunning = shouldRun(original);
    }
    const copy = await ensureCopy(context, pair, original, member);
    if (isGrantAwaited(context.stored, copy, context.nowMs))
      return buildWaitForReady('a grant', target, copy);
    requireResolvedReferences(context, copy);
    requireCreatableDisk(context, copy);
    if (copy.spec.hold !== context.run) waits.push(await prepareExisting(context, pair, original, copy));
    if (!isDiskCreated(copy))
      waits.push(buildWaitForReady(`${describeDisk(copy)} to be created`, target, copy));
    // A new volume is created on the member of the existing instance.
    if (isInstance(copy) && copy.spec.hold === undefined) member = copy.status?.member;
  }
  const wait = chooseWaitToReport(waits);
  if (wait !== undefined) return wait;
  status.passAt = formatTimestamp(context.nowMs);
  // In a live move the disk is sent with the memory, and a snapshot would pause the VM.
  if (spec.live === true) return 'Snapshots';
  return spec.mode === 'Move' && !isRunning ? 'Stopping' : 'Copying';
};

export async function requireSameStandby(context: TransferContext): Promise<void> {
  const { targetSince } = await requireReplicaModes(context);
  if (targetSince !== context.status.targetSince)
    throw new TransferRefused(`the namespace was promoted ${context.target.where} during the transfer`);
}

/**
 * Checks the volumes and copies the profiles and ACLs of the original as it was just read, because its spec may have changed
 * during the transfer.
 */
export async function copyDependencies(context: TransferContext, original: Instance): Promise<void> {
  const origin = await context.source.readOriginOf(original, context.spec);
  requireSameVolumes(context, origin);
  await carryProfiles(context, original, origin);
  if (!isBesideOriginal(context)) await carryAcls(context, original, origin.getProfile);
}

/**
 * Never changes a profile that the target cluster created itself, because that profile has the target's names for pools
 * and networks.
 */
async function carryProfiles(
  context: TransferContext,
  original: Instance,
  { getProfile: theirs }: SourceNamespaceObjects,
): Promise<void> {
  const { target } = context;
  const ours = await target.readProfiles();
  for (const name of instanceProfiles(original.spec)) {
    const wanted = theirs(name);
    const existing = ours(name);
    if (wanted === undefined) continue;
    if (existing === undefined) {
      const metadata = carriedMetadata(name);
      await target.create(profiles, { metadata, spec: dropConflictingAddresses(context, wanted.spec) });
    } else if (isKeptInSync(context, existing))
      await target.change(profiles, existing, { ...existing, spec: wanted.spec });
  }
}

async function ensureCopy(
  context: TransferContext,
  pair: DiskCopyPair,
  original: InstanceOrVolume,
  member: string | undefined,
): Promise<InstanceOrVolume> {
  const { spec, status, run, stored, target } = context;
  const existing = await target.getDisk(pair.copy);
  if (existing !== undefined) return existing;
  const { labels, annotations } = copyLabelsAndAnnotations(original.metadata);
  const since = status.targetSince;
  const marks = since === undefined ? {} : { [standbySinceAnnotation]: since };
  const metadata = {
    name: pair.copy.name,
    labels: isBesideOriginal(context) ? markOutOfService(labels) : labels,
    annotations: { ...annotations, ...marks, ...(await readKeptIdentity(context, original)) },
  };
  const destination = { existing: undefined, member, pool: spec.pool };
  const begun = { from: { kind: 'Transfer', name: stored.metadata.name }, hold: run } as const;
  const copy = isInstance(original)
    ? {
        metadata,
        spec: {
          ...dropConflictingAddresses(context, await deriveCopySpec(context, original, destination)),
          ...begun,
        },
      }
    : { metadata, spec: { ...deriveVolumeCopySpec(original, destination), ...begun } };
  return target.create(resourceOf(original), copy);
}

/** Saves the existing copy's own data in a snapshot, and resizes the copy to the original's current size. */
async function prepareExisting(
  context: TransferContext,
  pair: DiskCopyPair,
  original: InstanceOrVolume,
  copy: InstanceOrVolume,
): Promise<PhaseWait | undefined> {
  const { spec, status, target, run } = context;
  if ((spec.mode !== 'Refresh' && spec.mode !== 'Replicate') || copy.spec.hold !== undefined)
    throw new TransferRefused(
      `another client created ${describeDisk(copy)} ${target.where} during the transfer`,
    );
  if (!isExpendable(context, pair, copy) && isDiskCreated(copy)) {
    if (isInstance(copy) && !isReportedStopped(copy))
      return { waitsFor: `${describeDisk(copy)} to stop ${target.where}` };
    const period = isAheadOfSource(copy, status.copiedAt)
      ? copy.metadata.annotations?.[replicatedAtAnnotation]
      : status.targetSince;
    const wait = await keepOverwritten(context, pair, digestOf(period ?? run, pair.original.uid));
    if (wait !== undefined) return wait;
  }
  await (isInstance(copy)
    ? sizeInstance(context, original as Instance, copy)
    : sizeVolume(context, original as StorageVolume, copy)); // the original and its copy are of the same kind
  return undefined;
}

/** Whether an existing copy may be overwritten without a safety snapshot. Only a copy of this same original may be. */
function isExpendable(
  { spec, status }: TransferContext,
  { original }: DiskCopyPair,
  copy: InstanceOrVolume,
): boolean {
  const { annotations = {} } = copy.metadata;
  if (annotations[replicaOfAnnotation] !== original.uid) return false;
  return spec.mode === 'Refresh'
    ? annotations[standbySinceAnnotation] === undefined
    : isUnmodifiedReplica(copy, status.targetSince) && !isAheadOfSource(copy, status.copiedAt);
}

async function keepOverwritten(
  { target, warn }: TransferContext,
  { copy }: DiskCopyPair,
  id: string,
): Promise<PhaseWait | undefined> {
  const name = nameTransferSnapshot(copy, `overwritten-${id}`);
  const found = await target.get(snapshots, name);
  if (found !== undefined && found.metadata.labels?.[overwrittenLabel] === undefined)
    throw new TransferRefused(`there is another snapshot ${name} ${target.where}; delete it`);
  if (found?.status?.takenAt !== undefined) return undefined;
  if (found !== undefined) return buildWaitForReady(`snapshot ${name}`, target, found);
  const description = 'its content before it was replaced by a copy from another cluster';
  await target.create(snapshots, {
    metadata: { name, labels: { [overwrittenLabel]: 'true' } },
    spec: { of: copy, description },
  });
  warn(
    'Overwriting',
    `${copy.name} may have changed ${target.where}; snapshot ${name} has its previous content`,
  );
  return { waitsFor: `snapshot ${name} ${target.where}` };
}

/** Sets only the root disk's size. The other settings change together with the disk. */
async function sizeInstance(
  { target }: TransferContext,
  original: Instance,
  existing: Instance,
): Promise<void> {
  const getProfile = await target.readProfiles();
  const [, wanted] =
    findRootDiskDevice(deriveInstanceCopySpec(original, { existing }, getProfile), getProfile) ?? [];
  const [name, root] = findRootDiskDevice(existing.spec, getProfile) ?? [];
  const size = wanted?.disk?.size;
  if (name === undefined || root === undefined || root.disk?.size === size) return;
  const devices = { ...existing.spec.devices, [name]: { ...root, disk: { ...root.disk, size } } };
  await target.changeDisk(existing, { ...existing, spec: { ...existing.spec, devices } });
}

function sizeVolume(
  { target }: TransferContext,
  { spec: { size } }: StorageVolume,
  existing: StorageVolume,
): Promise<void> {
  return target.changeDisk(existing, { ...existing, spec: { ...existing.spec, size } });
}
