import { buffer } from 'node:stream/consumers';
import { backupLabel } from '../api/cluster/backup.ts';
import { images, instances, snapshots, storageVolumes } from '../api/generated/resources.ts';
import { describeError } from '../base/describe-error.ts';
import { briefLine } from '../base/plain-line.ts';
import { BackupDirectory, nameDiskFile, storeFile } from './backup-directory.ts';
import { nameSubject, type BackupIndex, type BackupItem, type BackupLabel } from './backup-index.ts';
import { captureGroup } from './capture/capture-group.ts';
import { listBackups, listExpired, listSiblings } from './catalog.ts';
import type { BackupKey } from './encryption.ts';
import { explainAbsence } from './explain-absence.ts';
import { isRemnant, listWanted, type Wanted } from './list-wanted.ts';
import { openImage, openSnapshot, type Content, type ContentDeps } from './open-content.ts';
import type { Chunks, BackupStore } from './backup-store.ts';
import { getSubject } from './subject-access.ts';
import { whileMoving } from './while-moving.ts';

export interface TakingDeps extends ContentDeps {
  readonly packStore: (signal: AbortSignal) => Promise<Chunks>;
  /** Restores the store into a temporary database, to verify it. Throws if that fails. */
  readonly tryStore: (archive: Buffer) => Promise<void>;
}

export interface BackupOrder {
  readonly backupStore: BackupStore;
  readonly key: BackupKey | undefined;
  /** The label of the unfinished backup. */
  readonly label: BackupLabel;
  /** Reports progress. Throws if the backup was cancelled. */
  readonly report: (message: string) => Promise<void>;
}

export interface TakenBackup {
  readonly label: BackupLabel;
  readonly index: BackupIndex;
}

/** Writes one backup and reads all of it back. Only without the store is there none: whatever else fails is named in it. */
export async function takeBackup(
  deps: TakingDeps,
  order: BackupOrder,
  signal: AbortSignal,
): Promise<TakenBackup> {
  const { backupStore, key, label, report } = order;
  const directory = new BackupDirectory(backupStore, label.id, key);
  const inTime = <T>(work: (until: AbortSignal) => Promise<T>) =>
    whileMoving(deps.clock, (_, until) => work(until), signal);
  await inTime(async (until) => {
    const leftovers = listSiblings(await listBackups(backupStore, until), label).filter(
      ({ state }) => state === 'Unfinished',
    );
    for (const one of leftovers) await new BackupDirectory(backupStore, one.id).remove(one, until);
    await directory.writeLabel(label, until);
  });
  const atStart = await findWanted(deps, signal);
  // Between two lists, which then have every disk that it knows of; and it knows of none of our snapshots.
  const store = await inTime(async (until) => {
    const written = await directory.write(storeFile, await deps.packStore(until), until);
    await deps.tryStore(await buffer(directory.read(written, until)));
    return written;
  });
  const listed = [...atStart, ...(await findWanted(deps, signal))];
  const wanted = [...new Map(listed.map((one) => [one.uid, one])).values()];
  const items: BackupItem[] = [];
  const missing: BackupIndex['missing'][number][] = [];
  for (const [at, one] of wanted.entries()) {
    await report(`${at + 1} of ${wanted.length}: ${nameSubject(one)}`);
    try {
      items.push(await save(deps, directory, { ...one, schedule: label.schedule }, signal));
    } catch (error) {
      signal.throwIfAborted();
      const failure = briefLine(describeError(error), 500);
      const reason = await explainLack(deps, { one, failure, atStart }, signal).catch(() => failure);
      if (reason !== undefined) missing.push({ ...one, reason });
    }
    // What cannot be deleted now goes with the next disk, or expires.
    await removeSnapshots(deps, label.schedule, signal).catch(() => undefined);
  }
  const index = { store, items, missing };
  const sizeBytes = items.reduce((sum, item) => sum + item.sizeBytes, store.sizeBytes);
  const finished = { ...label, state: missing.length === 0 ? 'Complete' : 'Partial', sizeBytes } as const;
  await report('finishing');
  await inTime(async (until) => {
    await directory.writeIndex(index, until);
    await directory.writeLabel(finished, until);
  });
  return { label: finished, index };
}

/** Removes the backups that `current` makes too many. */
export async function removeExpired(
  backupStore: BackupStore,
  current: BackupLabel,
  keep: number,
  signal: AbortSignal,
): Promise<void> {
  for (const one of listExpired(await listBackups(backupStore, signal), current, keep))
    await new BackupDirectory(backupStore, one.id).remove(one, signal);
}

async function findWanted({ clusterApi }: TakingDeps, signal: AbortSignal): Promise<readonly Wanted[]> {
  return listWanted({
    instances: (await clusterApi.list(instances, {}, signal)).items,
    volumes: (await clusterApi.list(storageVolumes, {}, signal)).items,
    images: (await clusterApi.list(images, {}, signal)).items,
  });
}

async function save(
  deps: TakingDeps,
  directory: BackupDirectory,
  { schedule, ...wanted }: Wanted & { readonly schedule: string },
  signal: AbortSignal,
): Promise<BackupItem> {
  const { kind, uid } = wanted;
  const object = (await getSubject(deps.clusterApi, wanted, signal)) as BackupItem['object']; // by its kind
  const snapshot =
    kind === 'Image' ? undefined : (await captureGroup(deps, [wanted], schedule, signal)).get(uid);
  if (snapshot instanceof Error) throw snapshot;
  const open = (until: AbortSignal): Promise<Content> =>
    snapshot === undefined ? openImage(deps, wanted, until) : openSnapshot(deps, snapshot, until);
  return whileMoving(
    deps.clock,
    async (moved, until) => {
      const { chunks, metadataBytes } = await open(until);
      const stored = await directory.write(nameDiskFile(uid), watched(chunks, moved), until);
      await directory.check(stored, until, moved);
      return { ...wanted, ...stored, metadataBytes, object };
    },
    signal,
  );
}

async function* watched(chunks: Chunks, moved: () => void): Chunks {
  for await (const chunk of chunks) {
    moved();
    yield chunk;
  }
}

interface Lack {
  readonly one: Wanted;
  readonly failure: string;
  readonly atStart: readonly Wanted[];
}

/** Undefined for what has been deleted since the backup began: that is not missed. */
async function explainLack(
  { clusterApi }: TakingDeps,
  { one, failure, atStart }: Lack,
  signal: AbortSignal,
): Promise<string | undefined> {
  const stored = await getSubject(clusterApi, one, signal);
  if (stored?.metadata.uid === one.uid && !isRemnant(stored)) return failure;
  if (one.kind !== 'Instance') return undefined;
  const { items } = await clusterApi.list(instances, { namespace: one.namespace }, signal);
  return explainAbsence(one, items, atStart);
}

async function removeSnapshots(
  { clusterApi }: TakingDeps,
  schedule: string,
  signal: AbortSignal,
): Promise<void> {
  const { items } = await clusterApi.list(snapshots, { labelSelector: `${backupLabel}=${schedule}` }, signal);
  for (const { metadata } of items.filter((one) => one.metadata.deletionTimestamp === undefined))
    await clusterApi.delete(snapshots, metadata, {}, signal);
}
