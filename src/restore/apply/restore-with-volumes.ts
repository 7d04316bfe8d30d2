import {
  listCapturedVolumes,
  explainMissingVolumeSnapshot,
  isCapturedVolumeSnapshot,
} from '../../api/capture/with-volumes.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { Operation } from '../../api/generated/operation.ts';
import { instances, operations, profiles, snapshots, storageVolumes } from '../../api/generated/resources.ts';
import type { Snapshot } from '../../api/generated/snapshot.ts';
import { shouldRun } from '../../api/instance/should-run.ts';
import { buildOperation, buildTargetReference } from '../../api/operation.ts';
import { readDiskID } from '../../api/storage/disk-requests.ts';
import { findSource, describeSnapshotSource } from '../../api/storage/snapshot-source.ts';
import { isReady, read, dryRunCreate, waitUnlessFailing } from '../client.ts';
import { findObject, findResource } from '../kinds.ts';
import { listVolumeNames } from '../plan/adapt-spec.ts';
import { type InstanceOrVolume, isInstance } from '../plan/restore-plan.ts';
import { type RestoreJob, ignoreCancellation, listExistingObjects, remove, reread } from '../restore-job.ts';
import { claimInstance, keepStopped, releaseClaims, requireKeptStopped } from './claim-instances.ts';
import { takeRollbackSnapshot, nameRollbackSnapshot, restoreSnapshot } from './overwrite-disks.ts';
import { requireUsableDisks } from './require-usable-disks.ts';

interface Part {
  readonly subject: InstanceOrVolume;
  readonly snapshot: string;
}

export interface SnapshotPlan {
  readonly instance: Instance;
  /** The volumes, and then the root disk. */
  readonly parts: readonly Part[];
}

const rootOnlyAdvice = 'to restore only the root disk, pass --without-volumes';

/** Claims the instance, and checks everything that could stop the restore halfway. Nothing is stopped or changed yet. */
export async function planSnapshotRestore(job: RestoreJob, snapshot: string): Promise<SnapshotPlan> {
  const { own, restore, user } = job;
  const name = restore.spec.of?.name ?? '';
  const found = await read(own, instances, name);
  if (found === undefined) throw new Error(`instance ${name} was deleted`);
  // From this write on, a failure releases the claim.
  await job.report('checking the snapshots', { restored: [buildTargetReference(found)] });
  await claimInstance(job, found);
  const instance = await reread(own, instances, found);
  const root = await requireSnapshot(job, { subject: instance, snapshot });
  const missing = explainMissingVolumeSnapshot(root);
  if (missing !== undefined) throw new Error(`${missing}; ${rootOnlyAdvice}`);
  const known = await listExistingObjects(job, profiles);
  const attached = listVolumeNames(instance.spec, (profile) => findObject(known, profiles, profile));
  const parts: Part[] = [];
  for (const part of listCapturedVolumes(root)) {
    const subject = await read(own, storageVolumes, part.name);
    if (subject === undefined)
      throw new Error(`its volume ${part.name} was deleted or renamed; ${rootOnlyAdvice}`);
    // It may hold the data of another instance by now.
    if (!attached.includes(part.name))
      throw new Error(`volume ${part.name} is no longer attached; attach it first, or ${rootOnlyAdvice}`);
    await requireSnapshot(job, { ...part, subject });
    await dryRunCreate(
      user,
      operations,
      buildOperation(subject, { action: 'Restore', snapshot: part.snapshot }) as Operation,
    ); // the server names it
    parts.push({ ...part, subject });
  }
  const plan = { instance, parts: [...parts, { subject: instance, snapshot }] };
  await requireNoOtherUser(job, plan);
  return plan;
}

/** Restores every disk while the instance is kept stopped. If this fails, `undoRestore` reverts them all. */
export async function restoreWithVolumes(job: RestoreJob, plan: SnapshotPlan): Promise<string> {
  const { instance, parts } = plan;
  const { name = '', withSettings } = job.restore.spec.snapshot ?? {};
  const restored = parts.map(({ subject }) => {
    const of = buildTargetReference(subject);
    return { ...of, former: { snapshot: nameRollbackSnapshot(job, of), diskID: readDiskID(subject) } };
  });
  await job.report('stopping the instance', { restored });
  const stopped = await keepStopped(job, instance);
  const former: Snapshot[] = [];
  for (const { subject } of parts) former.push(await takeRollbackSnapshot(job, subject, `snapshot ${name}`));
  for (const [done, { subject, snapshot }] of parts.entries()) {
    await job.report(`restoring ${describeSnapshotSource(buildTargetReference(subject))}`, {
      progress: `${done}/${parts.length}`,
    });
    requireKeptStopped(job, stopped, await reread(job.own, instances, instance));
    await requireNoOtherUser(job, plan);
    await restoreSnapshot(job, job.user, subject, snapshot, isInstance(subject) ? { withSettings } : {});
  }
  await job.report('starting', { progress: `${parts.length}/${parts.length}`, committed: true });
  const committed = ignoreCancellation(job);
  await releaseClaims(committed);
  for (const snapshot of former) await remove(committed.own, snapshots, snapshot);
  const scope = parts.map(({ subject }) => reread(committed.own, findResource(subject), subject));
  requireUsableDisks(await Promise.all(scope));
  return `restored ${parts.length} disks`;
}

async function requireSnapshot({ own }: RestoreJob, { subject, snapshot }: Part): Promise<Snapshot> {
  const found = await read(own, snapshots, snapshot);
  if (
    found === undefined ||
    findSource(found)?.uid !== subject.metadata.uid ||
    !(isInstance(subject) || isCapturedVolumeSnapshot(found)) ||
    found.metadata.deletionTimestamp !== undefined
  )
    throw new Error(
      `${describeSnapshotSource(buildTargetReference(subject))} has no snapshot ${snapshot}${isInstance(subject) ? '' : `; ${rootOnlyAdvice}`}`,
    );
  return waitUnlessFailing(own, snapshots, found, isReady);
}

async function requireNoOtherUser(job: RestoreJob, { instance, parts }: SnapshotPlan): Promise<void> {
  const known = await listExistingObjects(job, profiles);
  const volumes = new Set(parts.flatMap(({ subject }) => (isInstance(subject) ? [] : subject.metadata.name)));
  for (const other of await listExistingObjects(job, instances)) {
    if (
      other.metadata.uid === instance.metadata.uid ||
      !(shouldRun(other) || other.status?.pid !== undefined)
    )
      continue;
    const shared = listVolumeNames(other.spec, (name) => findObject(known, profiles, name)).find((name) =>
      volumes.has(name),
    );
    if (shared !== undefined)
      throw new Error(`instance ${other.metadata.name} is running with volume ${shared}; stop it first`);
  }
}
