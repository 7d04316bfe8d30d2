import type { Instance } from '../../api/generated/instance.ts';
import { isUnmodifiedReplica, findReplicaModeProblem } from '../../api/link/replica.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { isBoundTo, readSourceBinding } from '../../api/source-binding.ts';
import { describeSnapshotSource } from '../../api/storage/snapshot-source.ts';
import {
  isReportedStopped,
  isInstance,
  findOverwriteBlocker,
  findSourceTransferBlocker,
  listIncludedVolumes,
  mapVolumesToInstances,
  type SourceNamespaceObjects,
} from '../../reconcilers/transfer/evaluate-plan.ts';
import { findLiveMoveBlocker } from '../../reconcilers/transfer/live.ts';
import {
  isBesideOriginal,
  listDiskCopyPairs,
  TransferRefused,
  type TransferContext,
  type Phase,
} from './transfer-context.ts';

const maxVolumes = 100;

/** Finds the disks to transfer, and refuses a transfer that cannot succeed before anything is written. */
export const planTransferPhase: Phase = async (context) => {
  const { spec, status, source, target } = context;
  Object.assign(status, await requireReplicaModes(context));
  const origin = await source.readOriginOf(await source.getDisk(spec.of), spec);
  // After a demotion, an instance is copied without data loss only once it has stopped.
  const busy = status.sourceSince === undefined ? undefined : await findBusy(context, origin);
  if (busy !== undefined) return { waitsFor: `instance ${busy.metadata.name} to stop ${source.where}` };
  const originals = await readOriginals(context, origin);
  requireBoundSource(context, originals[0]?.found);
  // Nothing is copied from a replica that has not run since it was replicated, because its data may be older than the
  // data that it would overwrite.
  if (originals.some(({ found }) => isUnmodifiedReplica(found, status.sourceSince))) return 'Tidying';
  status.disks = originals.map(({ kind, name, found }) => ({ kind, name, uid: found.metadata.uid ?? '' }));
  for (const [index, { copy }] of listDiskCopyPairs(context).entries()) {
    const original = originals[index]?.found;
    const existing = await target.getDisk(copy);
    refuse(original && existing && findOverwriteBlocker(spec, original, existing));
  }
  if (spec.mode === 'Refresh') await requireUnmounted(context);
  return 'Preparing';
};

/** A move deletes its original, so it must not take a later object of the same name. */
function requireBoundSource({ spec, stored }: TransferContext, found: KubernetesObject | undefined): void {
  if (spec.mode !== 'Move' || spec.from !== undefined || found === undefined) return;
  // An earlier release did not record when `spec.request` was written, so the Transfer's age says nothing then.
  if (spec.request !== undefined && readSourceBinding(stored.metadata, spec.of.name) === undefined) return;
  if (!isBoundTo(stored, found))
    refuse(
      `${describeSnapshotSource(spec.of)} is not the one that had that name when the move was requested; to move it, change spec.request`,
    );
}

/** Returns an instance that may still write to the disks. A volume does not record its users, so all instances are checked. */
async function findBusy(
  { spec, source }: TransferContext,
  origin: SourceNamespaceObjects,
): Promise<Instance | undefined> {
  const { instances } = spec.of.kind === 'Instance' ? origin : await source.readOrigin();
  return instances.find((one) => !isReportedStopped(one));
}

/** A mounted volume would get its new disk only when the instance next stops, and lose everything written until then. */
async function requireUnmounted(context: TransferContext): Promise<void> {
  const there = await context.target.readOrigin();
  const users = mapVolumesToInstances({
    ...there,
    instances: there.instances.filter((one) => !isReportedStopped(one)),
  });
  for (const { copy } of listDiskCopyPairs(context)) {
    const [user] = (copy.kind === 'StorageVolume' && users.get(copy.name)) || [];
    refuse(
      user && `instance ${user} is running with volume ${copy.name} ${context.target.where}; stop it first`,
    );
  }
}

function listVolumes(context: TransferContext, origin: SourceNamespaceObjects): readonly string[] {
  return isBesideOriginal(context) ? [] : listIncludedVolumes(context.spec, origin);
}

async function readOriginals(context: TransferContext, origin: SourceNamespaceObjects) {
  const { spec, source } = context;
  const volumes = listVolumes(context, origin);
  if (volumes.length > maxVolumes) refuse(`it has more than ${maxVolumes} volumes`);
  const originals = [];
  for (const disk of [spec.of, ...volumes.map((name) => ({ kind: 'StorageVolume', name }) as const)]) {
    const found = await source.getDisk(disk);
    if (found === undefined)
      throw new TransferRefused(`there is no ${describeSnapshotSource(disk)} ${source.where}`);
    refuse(findSourceTransferBlocker(spec, found, origin));
    if (spec.live === true && isInstance(found)) refuse(findLiveMoveBlocker(found, origin.getProfile));
    originals.push({ ...disk, found });
  }
  return originals;
}

/** Refuses if a volume was attached since planning, because the copy would wait for it forever. The next run plans again. */
export function requireSameVolumes(context: TransferContext, origin: SourceNamespaceObjects): void {
  const planned = new Set(context.status.disks?.slice(1).map(({ name }) => name));
  const added = listVolumes(context, origin).find((name) => !planned.has(name));
  if (added !== undefined) refuse(`volume ${added} was attached to it during the transfer`);
}

export async function requireReplicaModes({ spec, source, target }: TransferContext) {
  const there = await target.readState();
  if (spec.mode !== 'Replicate') {
    if (there.mode === 'standby')
      refuse(`the namespace is a standby ${target.where}, and accepts only replicas`);
    return {};
  }
  const here = await source.readState();
  const isRestore = spec.from !== undefined;
  const [local, remote] = isRestore ? [there.mode, here.mode] : [here.mode, there.mode];
  refuse(findReplicaModeProblem({ local, remote, isRestore }, spec.from ?? spec.to ?? ''));
  return { targetSince: there.since, sourceSince: here.since };
}

function refuse(problem: string | undefined): void {
  if (problem !== undefined) throw new TransferRefused(problem);
}
