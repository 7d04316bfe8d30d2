import { randomBytes } from 'node:crypto';
import { restoredByAnnotation, restoredFromAnnotation } from '../../api/cluster/backup.ts';
import { findCondition, isTrue } from '../../api/conditions.ts';
import { wantsRunning } from '../../api/defaults.ts';
import type { BackupRestoreStatusRestored } from '../../api/generated/backup-restore.ts';
import type { Image } from '../../api/generated/image.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { images, instances, operations, snapshots } from '../../api/generated/resources.ts';
import type { Snapshot, SnapshotOf } from '../../api/generated/snapshot.ts';
import { evaluateRunning } from '../../api/instance/instance-progress.ts';
import { buildRunPatch } from '../../api/instance/run-patch.ts';
import { readDiskID } from '../../api/storage/disk-requests.ts';
import { nameSnapshotOf } from '../../api/storage/snapshot-names.ts';
import { nameSource } from '../../api/storage/snapshot-source.ts';
import { isJsonObject, parseJson } from '../../base/json-object.ts';
import { read, waitFor, type Client } from '../../export/client.ts';
import { isInstance, type Subject } from '../../export/plan-import.ts';
import { mergeDiff } from '../../runtime/commit.ts';
import { findResource } from './kinds.ts';
import { createMarked, patch, remove, reread, waitUntil, type Job } from './restore-job.ts';
import type { PlannedDisk } from './restore-plan.ts';
import { stageItem, type Source } from './supply-content.ts';

/** An annotation on the Snapshot of an overwritten instance, with the instance's former spec as JSON. */
const formerSpecAnnotation = 'muster.dev/former-spec';
const shutdownMs = 15 * 60_000;

type Entry = BackupRestoreStatusRestored;

export function describeDisk({ object }: Pick<PlannedDisk, 'object'>): SnapshotOf {
  return { kind: isInstance(object) ? 'Instance' : 'StorageVolume', name: object.metadata.name };
}

/** Stages all content first, so that the instances stop only once the backup is known to be readable. */
export async function overwriteDisks(job: Job, source: Source, disks: readonly PlannedDisk[]): Promise<void> {
  const staged: { readonly subject: Subject; readonly image: Image }[] = [];
  for (const { existing, item, member } of disks)
    if (existing && item)
      staged.push({ subject: existing, image: await stageItem(job, source, item, member) });
  if (staged.length === 0) return;
  const entries = disks.map((disk): Entry => {
    const [of, { existing }] = [describeDisk(disk), disk];
    if (existing === undefined) return of;
    const running = isInstance(existing) ? wantsRunning(existing.spec) : undefined;
    return {
      ...of,
      former: { snapshot: nameFormerSnapshot(job, of), diskID: readDiskID(existing), running },
    };
  });
  await job.report('stopping what is overwritten', { restored: entries });
  for (const { subject } of staged) if (isInstance(subject)) await stop(job.user, job.own, subject);
  for (const { subject } of staged) {
    const of = describeDisk({ object: subject });
    await job.report(`taking a snapshot of ${nameSource(of)}`);
    const annotations = isInstance(subject) ? { [formerSpecAnnotation]: JSON.stringify(subject.spec) } : {};
    const description = `before the restore of backup ${job.restore.spec.backup}`;
    await takeSnapshot(job, nameFormerSnapshot(job, of), annotations, { of, description });
  }
  for (const { subject, image } of staged) {
    const of = describeDisk({ object: subject });
    await job.report(`overwriting ${nameSource(of)}`);
    const { name, expiresAt } = { ...image.metadata, ...image.spec };
    const annotations = { [restoredFromAnnotation]: of.name };
    const snapshot = await takeSnapshot(job, nameSnapshotOf(of, name), annotations, {
      of,
      image: name,
      expiresAt,
    });
    await restoreSnapshot(job, job.user, subject, snapshot.metadata.name);
    await remove(job.own, snapshots, snapshot);
    await remove(job.own, images, image);
  }
}

export function nameFormerSnapshot({ restore }: Job, of: SnapshotOf): string {
  const { metadata, status } = restore;
  return nameSnapshotOf(of, `before-restore-${metadata.uid?.slice(0, 5) ?? ''}${status?.attempts ?? 1}`);
}

/** Gives an overwritten instance the backup's spec, labels and annotations. It stays stopped. */
export async function replaceSpec(
  job: Job,
  { object, existing }: PlannedDisk<Instance>,
  isDryRun: boolean,
): Promise<void> {
  if (existing === undefined) return;
  const { labels, annotations } = object.metadata;
  const current = await reread(job.own, instances, existing);
  const spec = mergeDiff(current.spec, { ...object.spec, running: false });
  await patch(job.user, instances, current, { metadata: { labels, annotations }, spec }, isDryRun);
}

/** Returns an overwritten disk to its former state, whichever step was reached. The caller deletes the Snapshot. */
export async function revertDisk(job: Job, { kind, name, former }: Entry): Promise<void> {
  const { own } = job;
  const subject = await read(own, findResource({ kind } as Subject), name); // only its kind is read
  if (former === undefined || subject === undefined) return;
  const snapshot = await read(own, snapshots, former.snapshot);
  if (snapshot?.metadata.annotations?.[restoredByAnnotation] === undefined) return;
  // There is nothing to revert: only the stop happens before the snapshot is taken, and the snapshot is
  // deleted only after a revert.
  if (snapshot.status?.takenAt === undefined || snapshot.metadata.deletionTimestamp !== undefined) return;
  const settled = await waitUntil(
    own,
    findResource(subject),
    subject,
    ({ status }) => status?.operation?.diskID === undefined,
  );
  if (readDiskID(settled) !== former.diskID) {
    // A pool with a fault reports the snapshot as not ready. The undo must fail then, because the snapshot is the
    // only copy of the former disk.
    await waitUntil(own, snapshots, snapshot, ({ status }) => isTrue(status, 'Ready'));
    await restoreSnapshot(job, own, settled, former.snapshot);
  }
  const spec = parseJson(snapshot.metadata.annotations[formerSpecAnnotation] ?? '');
  if (isInstance(settled) && isJsonObject(spec))
    await patch(job.user, instances, settled, { spec: mergeDiff(settled.spec, { ...spec, running: false }) });
}

async function stop(user: Client, own: Client, instance: Instance): Promise<void> {
  await patch(user, instances, instance, buildRunPatch(await reread(own, instances, instance), false));
  await waitUntil(
    own,
    instances,
    instance,
    (seen) => evaluateRunning(seen, false).kind === 'done',
    shutdownMs,
  );
}

async function takeSnapshot(
  job: Job,
  name: string,
  annotations: Record<string, string>,
  spec: Snapshot['spec'],
): Promise<Snapshot> {
  const { apiVersion, kind } = snapshots;
  const metadata = { name, namespace: job.user.namespace, annotations };
  const snapshot = await createMarked(job, snapshots, { apiVersion, kind, metadata, spec });
  return waitUntil(job.own, snapshots, snapshot, ({ status }) => isTrue(status, 'Ready'));
}

async function restoreSnapshot(job: Job, client: Client, subject: Subject, snapshot: string): Promise<void> {
  const { apiVersion, kind } = operations;
  const metadata = { name: `restore-${randomBytes(4).toString('hex')}`, namespace: client.namespace };
  const spec = {
    action: 'Restore',
    of: describeDisk({ object: subject }),
    snapshot,
    diskID: readDiskID(subject),
  } as const;
  const operation = await createMarked(job, operations, { apiVersion, kind, metadata, spec }, client);
  const { status } = await waitFor(job.own, operations, operation, (seen) =>
    ['Cancelled', 'Failed', 'Succeeded'].includes(seen.status?.phase ?? ''),
  );
  await remove(job.own, operations, operation);
  if (status?.phase !== 'Succeeded')
    throw new Error(`${nameSource(spec.of)}: ${findCondition(status, 'Ready')?.message ?? ''}`);
}
