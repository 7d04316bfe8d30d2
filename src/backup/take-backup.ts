import { buffer } from 'node:stream/consumers';
import { images, instances, profiles, storageVolumes } from '../api/generated/resources.ts';
import { oneAtATime } from '../base/keyed-mutex.ts';
import type { BackupIndex, BackupHeader } from './backup-index.ts';
import type { Chunks } from './backup-store.ts';
import { groupSubjects, type ConsistencyGroup, interleaveByNamespace } from './capture/group-subjects.ts';
import { listItemsToBackUp, type Selection, type ItemToBackUp } from './list-items-to-back-up.ts';
import type { DiskStreamDeps } from './open-content.ts';
import { removeSnapshots, saveGroups, type Progress, type SavingOrder } from './save-groups.ts';
import { withIdleTimeout } from './idle-timeout.ts';

export interface TakeBackupDeps extends DiskStreamDeps {
  readonly packStore: (signal: AbortSignal) => Promise<Chunks>;
  /** Restores the store into a temporary database, to verify it. Throws if that fails. */
  readonly tryStore: (archive: Buffer) => Promise<void>;
}

export interface BackupRequest extends SavingOrder {
  readonly selection: Selection;
  /** Is called with all that the backup should contain, before anything is saved. */
  readonly prepare?: (subjects: readonly ItemToBackUp[]) => Promise<void>;
}

export interface CompletedBackup {
  readonly label: BackupHeader;
  readonly index: BackupIndex;
  /** What the operator must know although the backup is sound. */
  readonly warning?: string | undefined;
}

/** One large or stalled disk leaves its member a lane for the others. */
const disksPerMember = 2;

/** Saves the store and each disk. A disk or image that fails is listed as missing in the index; other failures reject. */
export async function takeBackup(
  deps: TakeBackupDeps,
  order: BackupRequest,
  signal: AbortSignal,
): Promise<BackupIndex> {
  const { writer, schedule, selection } = order;
  const atStart = listItemsToBackUp(await listObjects(deps, signal), selection);
  // The objects are listed before and after packing the store, to cover every disk that it mentions. The store is packed
  // before any disk is captured, so that it excludes this backup's temporary Snapshots.
  const archive = await withIdleTimeout(
    deps.clock,
    async (_, until) => buffer(await deps.packStore(until)),
    signal,
  );
  const objects = await listObjects(deps, signal);
  const listed = [...atStart, ...listItemsToBackUp(objects, selection)];
  const wanted = [...new Map(listed.map((one) => [one.uid, one])).values()];
  // Fail if the selection matches nothing, or retention would replace useful backups with empty ones.
  if (wanted.length === 0 && (selection.namespaces ?? selection.selector) !== undefined)
    throw new Error("the schedule's namespaces and selector match no instance, volume or image");
  await order.prepare?.(wanted);
  // Concurrent writes of the status would conflict.
  const serially = oneAtATime();
  const reportDisks: SavingOrder['report'] = (...news) => serially(() => order.report(...news));
  const disks = [...objects.instances, ...objects.volumes];
  const members = new Map(disks.map(({ metadata, status }) => [metadata.uid, status?.member]));
  const lanes = writer.isConcurrent
    ? { width: disksPerMember, laneOf: ([first]: ConsistencyGroup) => members.get(first?.uid) }
    : { width: 1 };
  const failed = new AbortController();
  const until = AbortSignal.any([signal, failed.signal]);
  const progress: Progress = { atStart, total: wanted.length, items: [], missing: [] };
  const images = interleaveByNamespace(wanted.filter(({ kind }) => kind === 'Image').map((one) => [one]));
  const savingStore = withIdleTimeout(
    deps.clock,
    (moved, still) =>
      Promise.all([writer.saveStore(archive, { signal: still, onProgress: moved }), deps.tryStore(archive)]),
    until,
  );
  const savingDisks = (writer.isConcurrent ? Promise.resolve() : savingStore).then(() =>
    saveGroups(
      deps,
      { ...order, report: reportDisks },
      { groups: interleaveByNamespace(groupSubjects(wanted, objects)), lanes, progress },
      until,
    ),
  );
  // Other members upload the disks, so this member saves the images meanwhile. Images report progress only after the disks.
  let report: BackupRequest['report'] = () => Promise.resolve();
  const disksDone = savingDisks.then(() => (report = reportDisks));
  const savingImages = (writer.isConcurrent ? savingStore : disksDone).then(() =>
    saveGroups(
      deps,
      { ...order, report: (...news) => report(...news) },
      { groups: images, lanes: { width: 1 }, progress },
      until,
    ),
  );
  const parts = [savingStore, disksDone, savingImages];
  await Promise.all(parts.map((part) => part.catch((error: unknown) => failed.abort(error))));
  // This includes the Snapshots of an interrupted run.
  await removeSnapshots(deps, schedule, signal).catch(() => undefined);
  until.throwIfAborted();
  const [store] = await savingStore;
  const ranks = new Map(wanted.map(({ uid }, rank) => [uid, rank]));
  const byRank = (a: ItemToBackUp, b: ItemToBackUp): number =>
    (ranks.get(a.uid) ?? 0) - (ranks.get(b.uid) ?? 0);
  return { store, items: progress.items.toSorted(byRank), missing: progress.missing.toSorted(byRank) };
}

async function listObjects({ clusterApi }: TakeBackupDeps, signal: AbortSignal) {
  return {
    instances: (await clusterApi.list(instances, {}, signal)).items,
    volumes: (await clusterApi.list(storageVolumes, {}, signal)).items,
    images: (await clusterApi.list(images, {}, signal)).items,
    profiles: (await clusterApi.list(profiles, {}, signal)).items,
  };
}
