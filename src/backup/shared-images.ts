// An image never changes, so the backups in one repository share its restic snapshot.
import { images } from '../api/generated/resources.ts';
import type { BackupIndex, BackupItem, BackupHeader, BackupSubject } from './backup-index.ts';
import type { DiskStreamDeps } from './open-content.ts';
import type { Repository, ResticOperationOptions } from './restic/repository.ts';
import type { SavedContent } from './restic/save-content.ts';

/** Their IDs must fit into a backup's label. Further images are saved by each backup. */
const maxShared = 500;

export function listImageSnapshots({ items }: BackupIndex): readonly string[] {
  const saved = items.flatMap(({ kind, restic }) => (kind === 'Image' ? (restic ?? []) : []));
  // Those of earlier backups have added nothing, and must be listed, because no tag keeps them.
  const sharedFirst = saved.toSorted((a, b) => a.addedBytes - b.addedBytes);
  return sharedFirst.slice(0, maxShared).map(({ snapshot }) => snapshot);
}

/** Returns the images of the last backup that the next one may use. */
export async function listSavedImages(
  repository: Repository,
  last: BackupHeader | undefined,
  index: BackupIndex | undefined,
  work: ResticOperationOptions,
): Promise<readonly BackupItem[]> {
  if (last?.imageSnapshots === undefined || last.imageSnapshots.length === 0) return [];
  const usable = new Set(last.imageSnapshots).intersection(await repository.listSnapshots(work));
  return (
    index?.items.filter(({ kind, restic }) => kind === 'Image' && usable.has(restic?.snapshot ?? '')) ?? []
  );
}

export async function findUnchangedImage(
  { clusterApi }: DiskStreamDeps,
  savedImages: readonly BackupItem[],
  subject: BackupSubject,
  signal: AbortSignal,
): Promise<SavedContent | undefined> {
  const saved = savedImages.find(({ uid }) => uid === subject.uid);
  if (saved?.restic === undefined) return undefined;
  const { file, digest, sizeBytes, metadataBytes, restic } = saved;
  if ((await clusterApi.get(images, subject, signal))?.status?.digest !== digest) return undefined;
  return { file, digest, sizeBytes, metadataBytes, restic: { ...restic, addedBytes: 0 } };
}
