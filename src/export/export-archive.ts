import { apiError } from '../api/api-error.ts';
import { withoutVolumeSnapshots } from '../api/capture/consistency.ts';
import { explainMissingVolumeSnapshot, includesVolumeSnapshots } from '../api/capture/with-volumes.ts';
import { copyLabelsAndAnnotations } from '../api/copy-labels-and-annotations.ts';
import { isTrue, findCondition } from '../api/conditions.ts';
import { diskEntry, maxIndexBytes, snapshotEntry, type ExportIndex } from '../api/formats/export-index.ts';
import type { Instance } from '../api/generated/instance.ts';
import { instances, snapshots, storageVolumes } from '../api/generated/resources.ts';
import type { Snapshot, SnapshotOf } from '../api/generated/snapshot.ts';
import { unacceptedSettingsAnnotation } from '../api/instance/awaited-grant.ts';
import { explainNotCreated } from '../api/storage/new-volume.ts';
import { exportedAnnotation } from '../api/storage/snapshot-content.ts';
import { selectSnapshots, shortNameOf, isLxdBackup } from '../api/storage/snapshot-names.ts';
import { trimOldestSnapshotSettings, withSnapshotSettings } from '../api/storage/snapshot-settings.ts';
import { describeSnapshotSource } from '../api/storage/snapshot-source.ts';
import { systemClock } from '../base/clock.ts';
import { tarEnd } from '../base/tar/header.ts';
import { removeTemporarySnapshots, takeTemporarySnapshot } from './take-temporary-snapshot.ts';
import { read, type Client } from '../restore/client.ts';
import { startJob } from '../restore/restore-job.ts';
import { mergeDiff } from '../runtime/commit.ts';
import { retryDuringElection } from '../runtime/retry-during-election.ts';
import { exportDisk } from './export-disk.ts';
import { exportVolumes } from './export-volumes.ts';
import { formatIndex } from './index-entry.ts';

export interface ExportRequest {
  readonly of: SnapshotOf;
  readonly withSnapshots: boolean;
  /** Adds the volumes that only the instance writes, without their snapshots. By default it does if there are any. */
  readonly withVolumes?: boolean | undefined;
  /** The short name of a snapshot. The export then has the disk and settings of that time, and only earlier snapshots. */
  readonly at?: string | undefined;
  /** Where a packed disk is kept until its size is known. */
  readonly spoolDirectory: string;
}

type Subject = Pick<ExportIndex, 'instance' | 'volume'>;

/** Yields an export archive. The first chunk is empty, and signals that the API has authorized every step. */
export async function* exportArchive(
  client: Client,
  { of, withSnapshots, withVolumes, at, spoolDirectory }: ExportRequest,
): AsyncGenerator<Buffer, void> {
  const all = withSnapshots || at !== undefined ? await listTaken(client, of) : [];
  const chosen = all.find((one) => shortNameOf(one) === at);
  if (at !== undefined && chosen === undefined)
    throw apiError('NotFound', `${describeSnapshotSource(of)} has no ready snapshot ${at}`);
  const missing =
    withVolumes === true && chosen !== undefined ? explainMissingVolumeSnapshot(chosen) : undefined;
  if (missing !== undefined) throw apiError('BadRequest', missing);
  const subject = await readSubject(client, of, chosen);
  const earlier = chosen === undefined ? all : all.slice(0, all.indexOf(chosen));
  const taken = earlier.filter((one) => withSnapshots && !isLxdBackup(one));
  const job = startJob(client, 'export');
  try {
    const now = chosen ?? (await takeTemporarySnapshot(job, of, withVolumes));
    const whole =
      (withVolumes ?? includesVolumeSnapshots(now))
        ? yield* exportVolumes(client, subject, now, spoolDirectory)
        : { ...subject, capture: withoutVolumeSnapshots(now.status?.capture) };
    const exported = [];
    for (const one of taken) {
      const name = shortNameOf(one);
      const { expiresAt, description, settings } = one.spec;
      const { disk } = yield* exportDisk(client, one, snapshotEntry(name), spoolDirectory);
      exported.push({
        name,
        expiresAt,
        description,
        settings,
        capture: withoutVolumeSnapshots(one.status?.capture),
        ...disk,
      });
    }
    const { disk, idCount } = yield* exportDisk(client, now, diskEntry, spoolDirectory);
    yield formatIndex(
      {
        ...whole,
        ...withIdCount(whole, idCount),
        disk,
        snapshots: trimOldestSnapshotSettings(exported, maxIndexBytes / 4),
      },
      systemClock.now(),
    );
    yield tarEnd;
  } finally {
    await removeTemporarySnapshots(job);
  }
}

/** Refuses an instance or volume that has no disk yet, because its snapshot would wait for one. */
async function readSubject(client: Client, of: SnapshotOf, at: Snapshot | undefined): Promise<Subject> {
  const { kind, name } = of;
  const instance = kind === 'Instance' ? await read(client, instances, name) : undefined;
  if (instance?.status?.imageDigest !== undefined) return describeInstance(instance, at);
  if (instance !== undefined)
    throw apiError('Conflict', `${name} has no disk yet; "muster info ${name}" shows what it is waiting for`);
  const volume = kind === 'Instance' ? undefined : await read(client, storageVolumes, name);
  if (volume === undefined) throw apiError('NotFound', `${describeSnapshotSource(of)} not found`);
  const problem = explainNotCreated(volume);
  if (problem !== undefined) throw apiError('Conflict', problem);
  return {
    volume: {
      name: volume.spec.volumeName ?? name,
      spec: volume.spec,
      ...copyLabelsAndAnnotations(volume.metadata),
    },
  };
}

/** Settings that the cluster has not accepted may be a tenant's request for host access, which an import must not grant. */
function describeInstance(instance: Instance, at: Snapshot | undefined): Subject {
  const { metadata, status } = instance;
  const { spec } = (at && withSnapshotSettings(instance, at)) ?? instance;
  const verdict = findCondition(status, 'Resolved');
  const isAccepted =
    verdict?.status === 'True' &&
    verdict.observedGeneration === metadata.generation &&
    mergeDiff(instance.spec, spec) === undefined;
  const { labels, annotations } = copyLabelsAndAnnotations(metadata);
  return {
    instance: {
      name: metadata.name,
      spec,
      labels,
      annotations: { ...annotations, ...(!isAccepted && { [unacceptedSettingsAnnotation]: 'true' }) },
    },
  };
}

async function listTaken(
  { clusterApi, namespace, signal }: Client,
  of: SnapshotOf,
): Promise<readonly Snapshot[]> {
  const options = { namespace, fieldSelector: `spec.of.name=${of.name}` };
  const { items } = await retryDuringElection(() => clusterApi.list(snapshots, options, signal));
  // The temporary snapshot of another export could vanish during this one.
  return selectSnapshots(items, of.kind).filter(
    ({ metadata, status }) =>
      isTrue(status, 'Ready') &&
      metadata.deletionTimestamp === undefined &&
      metadata.annotations?.[exportedAnnotation] === undefined,
  );
}

/** Records the disk's real ID count in `idmapSize`, which may have been unset, or be in a profile that the importer lacks. */
function withIdCount(subject: Subject, idCount: number): Subject {
  const { instance } = subject;
  // A disk reserves user IDs in whole multiples of 65,536.
  if (instance === undefined || (instance.spec.security?.idmapSize ?? 0) > idCount - 65_536) return subject;
  const security = { ...instance.spec.security, idmapSize: idCount };
  return { instance: { ...instance, spec: { ...instance.spec, security } } };
}
