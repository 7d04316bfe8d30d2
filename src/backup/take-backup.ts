import { buffer } from 'node:stream/consumers';
import { backupLabel } from '../api/cluster/backup.ts';
import { type ByteProgress, createProgressMeter } from '../api/formats/progress.ts';
import type { Instance } from '../api/generated/instance.ts';
import { images, instances, profiles, snapshots, storageVolumes } from '../api/generated/resources.ts';
import type { Snapshot } from '../api/generated/snapshot.ts';
import { describeError } from '../base/describe-error.ts';
import { sanitizeAndTruncateLine } from '../base/sanitize-line.ts';
import { repeat } from '../base/repeat.ts';
import {
  nameSubject,
  type BackupIndex,
  type BackupItem,
  type BackupHeader,
  type BackupSubject,
} from './backup-index.ts';
import type { Chunks } from './backup-store.ts';
import type { BackupWriter } from './backup-writer.ts';
import { captureGroup } from './capture/capture-group.ts';
import { groupSubjects, type ConsistencyGroup, interleaveByNamespace } from './capture/group-subjects.ts';
import {
  isDiskAlreadyDeleted,
  listItemsToBackUp,
  type Selection,
  type ItemToBackUp,
} from './list-items-to-back-up.ts';
import type { DiskStreamDeps } from './open-content.ts';
import { getSubject } from './subject-access.ts';
import { withIdleTimeout } from './idle-timeout.ts';

export interface TakeBackupDeps extends DiskStreamDeps {
  readonly packStore: (signal: AbortSignal) => Promise<Chunks>;
  /** Restores the store into a temporary database, to verify it. Throws if that fails. */
  readonly tryStore: (archive: Buffer) => Promise<void>;
}

export interface BackupRequest {
  readonly writer: BackupWriter;
  readonly schedule: string;
  readonly selection: Selection;
  /** Reports progress. Throws if the backup was cancelled. */
  readonly report: (
    message: string,
    items?: { readonly done: number; readonly total: number },
  ) => Promise<void>;
}

export interface CompletedBackup {
  readonly label: BackupHeader;
  readonly index: BackupIndex;
  /** What the operator must know although the backup is sound. */
  readonly warning?: string | undefined;
}

const reportEveryMs = 3_000;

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
      order,
      { groups: interleaveByNamespace(groupSubjects(wanted, objects)), progress },
      until,
    ),
  );
  // Other members upload the disks, so this member saves the images meanwhile. Images report progress only after the disks.
  let report: BackupRequest['report'] = () => Promise.resolve();
  const disksDone = savingDisks.then(() => (report = order.report));
  const savingImages = (writer.isConcurrent ? savingStore : disksDone).then(() =>
    saveGroups(
      deps,
      { ...order, report: (message, items) => report(message, items) },
      { groups: images, progress },
      until,
    ),
  );
  const parts = [savingStore, disksDone, savingImages];
  await Promise.all(parts.map((part) => part.catch((error: unknown) => failed.abort(error))));
  if (until.aborted) await removeSnapshots(deps, schedule, signal).catch(() => undefined);
  until.throwIfAborted();
  const [store] = await savingStore;
  const ranks = new Map(wanted.map(({ uid }, rank) => [uid, rank]));
  const byRank = (a: ItemToBackUp, b: ItemToBackUp): number =>
    (ranks.get(a.uid) ?? 0) - (ranks.get(b.uid) ?? 0);
  return { store, items: progress.items.toSorted(byRank), missing: progress.missing.toSorted(byRank) };
}

interface Progress {
  readonly atStart: readonly ItemToBackUp[];
  readonly total: number;
  readonly items: BackupItem[];
  readonly missing: BackupIndex['missing'][number][];
}

async function saveGroups(
  deps: TakeBackupDeps,
  order: BackupRequest,
  {
    groups,
    progress: { atStart, total, items, missing },
  }: { readonly groups: readonly ConsistencyGroup[]; readonly progress: Progress },
  signal: AbortSignal,
): Promise<void> {
  for (const group of groups) {
    let captured: ReadonlyMap<string, Captured | Error> | undefined;
    for (const one of group) {
      const done = items.length + missing.length;
      const doing = `${done + 1} of ${total}: ${nameSubject(one)}`;
      await order.report(doing, { done, total });
      captured ??= await capture(deps, group, order.schedule, signal);
      try {
        items.push(await save(deps, order, { one, doing, captured: captured.get(one.uid) }, signal));
      } catch (error) {
        signal.throwIfAborted();
        const failure = sanitizeAndTruncateLine(describeError(error), 500);
        const reason = await explainLack(deps, { one, failure, atStart }, signal).catch(() => failure);
        if (reason !== undefined) missing.push({ ...one, reason });
      }
    }
    // Snapshots that cannot be deleted now are deleted after the next group of disks, or expire.
    if (group[0]?.kind !== 'Image')
      await removeSnapshots(deps, order.schedule, signal).catch(() => undefined);
  }
}

async function listObjects({ clusterApi }: TakeBackupDeps, signal: AbortSignal) {
  return {
    instances: (await clusterApi.list(instances, {}, signal)).items,
    volumes: (await clusterApi.list(storageVolumes, {}, signal)).items,
    images: (await clusterApi.list(images, {}, signal)).items,
    profiles: (await clusterApi.list(profiles, {}, signal)).items,
  };
}

interface Captured {
  readonly object: BackupItem['object'];
  readonly snapshot: Snapshot | undefined;
}

async function capture(
  deps: TakeBackupDeps,
  group: ConsistencyGroup,
  schedule: string,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, Captured | Error>> {
  const disks = group.filter(({ kind }) => kind !== 'Image');
  const taken = disks.length === 0 ? undefined : await captureGroup(deps, disks, schedule, signal);
  const results = new Map<string, Captured | Error>();
  for (const one of group) {
    const snapshot = taken?.get(one.uid);
    const found = await getSubject(deps.clusterApi, one, signal).catch(() => undefined);
    // If the object cannot be read now, a restore takes it from the backup's copy of the store.
    const object =
      found?.metadata.uid === one.uid
        ? { ...found, metadata: { ...found.metadata, managedFields: undefined } }
        : undefined;
    results.set(
      one.uid,
      snapshot instanceof Error ? snapshot : { snapshot, object: object as BackupItem['object'] },
    ); // the object has the subject's kind
  }
  return results;
}

async function save(
  { clock }: TakeBackupDeps,
  { writer, report }: BackupRequest,
  {
    one,
    doing,
    captured,
  }: { readonly one: ItemToBackUp; readonly doing: string; readonly captured: Captured | Error | undefined },
  signal: AbortSignal,
): Promise<BackupItem> {
  if (captured instanceof Error) throw captured;
  const cancelled = new AbortController();
  const describe = createProgressMeter(clock, 'read');
  let amount: ByteProgress = { doneBytes: 0 };
  const show = (): void =>
    void report(`${doing}, ${describe(amount)}`).catch((error: unknown) => cancelled.abort(error));
  const saved = await withIdleTimeout(
    clock,
    (moved, until) =>
      writer.saveItem(one, captured?.snapshot, {
        signal: until,
        onProgress(doneBytes = amount.doneBytes, totalBytes = amount.totalBytes) {
          amount = { doneBytes, totalBytes };
          moved();
        },
      }),
    AbortSignal.any([signal, cancelled.signal]),
  ).finally(repeat(clock, () => reportEveryMs, show));
  return { ...one, ...saved, object: captured?.object, capture: captured?.snapshot?.status?.capture };
}

interface Lack {
  readonly one: ItemToBackUp;
  readonly failure: string;
  readonly atStart: readonly ItemToBackUp[];
}

/** Returns why the backup lacks the instance, volume or image, or undefined if that was deleted since the backup began. */
async function explainLack(
  { clusterApi }: TakeBackupDeps,
  { one, failure, atStart }: Lack,
  signal: AbortSignal,
): Promise<string | undefined> {
  const stored = await getSubject(clusterApi, one, signal);
  if (stored?.metadata.uid === one.uid && !isDiskAlreadyDeleted(stored)) return failure;
  if (one.kind !== 'Instance') return undefined;
  const { items } = await clusterApi.list(instances, { namespace: one.namespace }, signal);
  return explainAbsence(one, items, atStart);
}

async function removeSnapshots(
  { clusterApi }: TakeBackupDeps,
  schedule: string,
  signal: AbortSignal,
): Promise<void> {
  const { items } = await clusterApi.list(snapshots, { labelSelector: `${backupLabel}=${schedule}` }, signal);
  for (const { metadata } of items.filter((one) => one.metadata.deletionTimestamp === undefined))
    await clusterApi.delete(snapshots, metadata, {}, signal);
}

/**
 * Returns why a backup lacks an instance that disappeared during the run, or undefined if it was simply deleted. A rename
 * replaces the object, and after two renames nothing records the first name. So any newly renamed instance in the namespace
 * may be the missing one.
 */
function explainAbsence(
  { namespace }: BackupSubject,
  instances: readonly Instance[],
  atStart: readonly BackupSubject[],
): string | undefined {
  const known = new Set(atStart.map(({ uid }) => uid));
  const successor = instances.find(
    ({ metadata, status }) =>
      metadata.namespace === namespace && status?.renamedFrom !== undefined && !known.has(metadata.uid ?? ''),
  );
  return (
    successor &&
    `it may have been renamed to ${successor.metadata.name} during the backup; the next backup will include it`
  );
}
