import assert from 'node:assert/strict';
import { ignoreReasons } from '../../api/api-error.ts';
import { temporaryLabel } from '../../api/capture/build-capture.ts';
import { randomBytes } from 'node:crypto';
import { isRestoreFinished, restoredFromAnnotation } from '../../api/cluster/backup.ts';
import { findCondition } from '../../api/conditions.ts';
import { wantsRunning } from '../../api/defaults.ts';
import type { BackupRestoreStatusRestored } from '../../api/generated/backup-restore.ts';
import { lastAppliedAnnotation } from '../../api/declared/declaring-managers.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { instances, operations, profiles, snapshots } from '../../api/generated/resources.ts';
import type { Snapshot, SnapshotOf } from '../../api/generated/snapshot.ts';
import { shouldRun } from '../../api/instance/should-run.ts';
import { buildOperation, buildTargetReference, type OperationRequest } from '../../api/operation.ts';
import { readDiskID } from '../../api/storage/disk-requests.ts';
import { nameSnapshotOf } from '../../api/storage/snapshot-names.ts';
import { describeSnapshotSource } from '../../api/storage/snapshot-source.ts';
import { trashGroupAnnotation } from '../../api/storage/trash.ts';
import { isJsonObject, parseJson } from '../../base/json-object.ts';
import { mergeDiff } from '../../runtime/commit.ts';
import {
  dryRunCreate,
  isReady,
  read,
  waitThroughFailures,
  waitUnlessFailing,
  type Client,
} from '../client.ts';
import { findResource } from '../kinds.ts';
import { listInstancesToStop } from '../plan/list-instances-to-stop.ts';
import {
  isInstance,
  type PlannedDisk,
  type RestorePlan,
  type InstanceOrVolume,
} from '../plan/restore-plan.ts';
import {
  createWithRestoreMarker,
  isCreatedBy,
  listExistingObjects,
  patch,
  remove,
  reread,
  type RestoreJob,
} from '../restore-job.ts';
import type { RestoreSource } from '../sources/source.ts';
import { isClaimedBy, keepStopped, requireKeptStopped } from './claim-instances.ts';
import { fillObject } from './fill-object.ts';
import { forEachDisk } from './for-each-disk.ts';

/** An annotation on the Snapshot of an overwritten instance, with the instance's former spec as JSON. */
const formerSpecAnnotation = 'muster.dev/former-spec';

type Entry = BackupRestoreStatusRestored;

/** Fetches all disks first, so that the instances stop only once their new disks are whole. */
export async function overwriteDisks(
  job: RestoreJob,
  source: RestoreSource,
  plan: RestorePlan,
): Promise<void> {
  const disks = [...plan.volumes, ...plan.instances];
  const contents = new Map<PlannedDisk, Snapshot>();
  const overwritten = disks.filter(({ existing, item }) => existing && item);
  await forEachDisk(job, source, overwritten, async (disk) => {
    contents.set(disk, await fetchIntoSnapshot(job, source, disk));
  });
  const staged = overwritten.flatMap((disk) => {
    const snapshot = contents.get(disk);
    return disk.existing && snapshot ? { subject: disk.existing, snapshot } : [];
  });
  if (staged.length === 0) return;
  const entries = disks.map((disk): Entry => {
    const of = buildTargetReference(disk.object);
    const { existing } = disk;
    if (existing === undefined) return of;
    const running = isInstance(existing) ? wantsRunning(existing.spec) : undefined;
    return {
      ...of,
      former: { snapshot: nameRollbackSnapshot(job, of), diskID: readDiskID(existing), running },
    };
  });
  await job.report('stopping what is overwritten', { restored: entries });
  const stopped: Instance[] = [];
  for (const instance of await readAffectedInstances(job, plan))
    stopped.push(await keepStopped(job, instance));
  for (const { subject } of staged)
    await takeRollbackSnapshot(job, subject, `backup ${job.restore.spec.backup}`);
  for (const { subject, snapshot } of staged) {
    await job.report(`overwriting ${describeSnapshotSource(buildTargetReference(subject))}`);
    await requireUnchanged(job, plan, stopped);
    await restoreSnapshot(job, job.user, subject, snapshot.metadata.name);
    await remove(job.own, snapshots, snapshot);
  }
}

/** Puts the backup's disk beside the one that it will replace, as a temporary Snapshot. */
function fetchIntoSnapshot(
  job: RestoreJob,
  source: RestoreSource,
  { object, item, member }: PlannedDisk,
): Promise<Snapshot> {
  assert(item !== undefined, 'only a disk with content is fetched');
  const of = buildTargetReference(object);
  const annotations = { [restoredFromAnnotation]: of.name };
  return fillObject(job, source, {
    resource: snapshots,
    item,
    member,
    create: ({ name, expiresAt }) =>
      createSnapshot(job, nameSnapshotOf(of, name), annotations, { of, image: name, expiresAt }),
  });
}

/** Takes the Snapshot from which `revertDisk` undoes the restore. Nothing may be running with the disk. */
export async function takeRollbackSnapshot(
  job: RestoreJob,
  subject: InstanceOrVolume,
  source: string,
): Promise<Snapshot> {
  const of = buildTargetReference(subject);
  await job.report(`taking a snapshot of ${describeSnapshotSource(of)}`);
  const annotations = isInstance(subject) ? { [formerSpecAnnotation]: JSON.stringify(subject.spec) } : {};
  return takeSnapshot(job, nameRollbackSnapshot(job, of), annotations, {
    of,
    description: `before the restore of ${source}`,
  });
}

/** That Snapshot counts against the quota, so a refusal should come before anything is stopped. */
export async function dryRunRollbackSnapshot(job: RestoreJob, subject: InstanceOrVolume): Promise<void> {
  const { apiVersion, kind } = snapshots;
  const of = buildTargetReference(subject);
  const metadata = { name: nameRollbackSnapshot(job, of), namespace: job.user.namespace };
  await dryRunCreate(job.user, snapshots, { apiVersion, kind, metadata, spec: { of } }).catch(
    ignoreReasons('AlreadyExists', 'Conflict'),
  );
}

export async function readAffectedInstances(
  job: RestoreJob,
  plan: RestorePlan,
): Promise<readonly Instance[]> {
  return listInstancesToStop(
    [...(await listExistingObjects(job, instances)), ...(await listExistingObjects(job, profiles))],
    plan,
  );
}

/**
 * The last check before a disk is erased. The safety snapshots are complete only if no instance has run since they were
 * taken.
 */
export async function requireUnchanged(
  job: RestoreJob,
  plan: RestorePlan,
  stopped: readonly Instance[],
): Promise<void> {
  for (const now of await readAffectedInstances(job, plan)) {
    const before = stopped.find(({ metadata }) => metadata.uid === now.metadata.uid);
    if (before === undefined)
      throw new Error(`instance ${now.metadata.name} began to use an overwritten volume during the restore`);
    requireKeptStopped(job, before, now);
  }
}

/** Returns the spec change that stops the instance. None is needed if the restore's claim already keeps it stopped. */
function stopUnlessClaimed(job: RestoreJob, instance: Instance): { readonly running?: false } {
  return isClaimedBy(job, instance) ? {} : { running: false };
}

export function nameRollbackSnapshot({ restore }: RestoreJob, of: SnapshotOf): string {
  const { metadata, status } = restore;
  return nameSnapshotOf(of, `before-restore-${metadata.uid?.slice(0, 5) ?? ''}${status?.attempts ?? 1}`);
}

/** Gives an overwritten instance the backup's spec, labels and annotations. It stays stopped. */
export async function replaceSpec(
  job: RestoreJob,
  { object, existing }: PlannedDisk<Instance>,
  isDryRun: boolean,
): Promise<void> {
  if (existing === undefined) return;
  const { labels } = object.metadata;
  // With the record of an older manifest, the next "kubectl apply" would remove restored fields that the present one lacks.
  const { [lastAppliedAnnotation]: _older, ...annotations } = object.metadata.annotations ?? {};
  const current = await reread(job.own, instances, existing);
  const spec = mergeDiff(current.spec, { ...object.spec, ...stopUnlessClaimed(job, current) });
  await patch(job.user, instances, current, { metadata: { labels, annotations }, spec }, isDryRun);
}

/** Returns an overwritten disk to its former state, whichever step was reached. The caller deletes the Snapshot. */
export async function revertDisk(job: RestoreJob, { kind, name, former }: Entry): Promise<void> {
  const { own } = job;
  const subject = await read(own, findResource<InstanceOrVolume>({ kind }), name);
  if (former === undefined || subject === undefined) return;
  const snapshot = await read(own, snapshots, former.snapshot);
  if (snapshot === undefined || !isCreatedBy(job, snapshot)) return;
  // There is nothing to revert: only the stop happens before the snapshot is taken, and the snapshot is
  // deleted only after a revert.
  if (snapshot.status?.takenAt === undefined || snapshot.metadata.deletionTimestamp !== undefined) return;
  const isSettled = ({ status }: InstanceOrVolume): boolean => status?.operation?.diskID === undefined;
  const settled = await waitUnlessFailing(own, findResource(subject), subject, isSettled);
  if (readDiskID(settled) !== former.diskID) {
    if (isInstance(settled) && !isClaimedBy(job, settled) && shouldRun(settled))
      throw new Error(
        `instance ${name} has been started on the disk of the backup, which a revert would erase`,
      );
    // A pool with a fault reports the snapshot as not ready. The undo must fail then, because the snapshot is the
    // only copy of the former disk.
    await waitUnlessFailing(own, snapshots, snapshot, isReady);
    await restoreSnapshot(job, own, settled, former.snapshot, { isUndo: true });
  }
  const spec = parseJson(snapshot.metadata.annotations?.[formerSpecAnnotation] ?? '');
  if (isInstance(settled) && isJsonObject(spec))
    await patch(job.user, instances, settled, {
      spec: mergeDiff(settled.spec, { ...spec, ...stopUnlessClaimed(job, settled) }),
    });
}

function createSnapshot(
  job: RestoreJob,
  name: string,
  annotations: Record<string, string>,
  spec: Snapshot['spec'],
): Promise<Snapshot> {
  const { apiVersion, kind } = snapshots;
  // A snapshot from an Image only delivers a disk.
  const marks = spec.image !== undefined && { labels: { [temporaryLabel]: 'true' } };
  const metadata = { name, namespace: job.user.namespace, annotations, ...marks };
  return createWithRestoreMarker(job, snapshots, {
    apiVersion,
    kind,
    metadata,
    spec: { ...spec, withVolumes: false },
  });
}

export async function takeSnapshot(
  job: RestoreJob,
  name: string,
  annotations: Record<string, string>,
  spec: Snapshot['spec'],
): Promise<Snapshot> {
  return waitUnlessFailing(job.own, snapshots, await createSnapshot(job, name, annotations, spec), isReady);
}

export async function restoreSnapshot(
  job: RestoreJob,
  client: Client,
  subject: InstanceOrVolume,
  snapshot: string,
  { isUndo = false, ...options }: Pick<OperationRequest, 'withSettings'> & { readonly isUndo?: boolean } = {},
): Promise<void> {
  const {
    metadata: { uid = '' },
    status: { attempts = 1 } = {},
  } = job.restore;
  // An undo and each further attempt replace the same disks again, and their items must not be mixed.
  const annotations = { [trashGroupAnnotation]: `${uid}-${attempts}${isUndo ? '-undo' : ''}` };
  const name = `restore-${randomBytes(4).toString('hex')}`;
  const metadata = { name, namespace: client.namespace, annotations };
  // The caller restores each disk by itself.
  const alone = isInstance(subject) && { withVolumes: false };
  const wanted = {
    ...buildOperation(subject, { action: 'Restore', snapshot, ...options, ...alone }),
    metadata,
  };
  const operation = await createWithRestoreMarker(job, operations, wanted, client);
  const { status } = await waitThroughFailures(job.own, operations, operation, isRestoreFinished);
  await remove(job.own, operations, operation);
  if (status?.phase !== 'Succeeded')
    throw new Error(
      `${describeSnapshotSource(wanted.spec.of)}: ${findCondition(status, 'Ready')?.message ?? ''}`,
    );
}
