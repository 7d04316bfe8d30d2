// The file of `muster export`, as a Blob: the browser keeps large ones on its disk.
import {
  buildIndex,
  diskEntry,
  indexEntry,
  parseIndex,
  snapshotEntry,
  type ExportedDisk,
  type ExportIndex,
} from '../../../src/api/formats/export-index.ts';
import { isTrue } from '../../../src/api/conditions.ts';
import type { Instance } from '../../../src/api/generated/instance.ts';
import { snapshots } from '../../../src/api/generated/resources.ts';
import type { Snapshot } from '../../../src/api/generated/snapshot.ts';
import type { StorageVolume } from '../../../src/api/generated/storage-volume.ts';
import { refer } from '../../model/kinds.ts';
import { resourcePath } from '../../../src/api/resource.ts';
import { metadataBytesHeader } from '../../../src/api/storage/snapshot-content.ts';
import { shortNameOf } from '../../../src/api/storage/snapshot-names.ts';
import { formatTimestamp } from '../../../src/api/formats/timestamp.ts';
import {
  formatTarHeader,
  paddedBytes,
  readTarHeader,
  tarBlockBytes,
  tarEnd,
  tarPadding,
} from '../../../src/base/tar/header.ts';
import { download } from '../../api/request.ts';
import { readObject, remove } from '../../api/write.ts';
import { formatSize } from '../../model/words.ts';
import { takePassingSnapshot } from '../storage/take-snapshot.ts';
import { digestOf, type ShowProgress } from './send-image.ts';

/** `known`: its snapshots, oldest first. */
export async function buildExport(
  source: Instance | StorageVolume,
  known: readonly Snapshot[],
  showProgress: ShowProgress,
): Promise<Blob> {
  const { name, namespace } = source.metadata;
  const parts: BlobPart[] = [];
  const add = (entry: string, blob: Blob): void =>
    void parts.push(
      formatTarHeader({ name: entry, sizeBytes: blob.size }, Date.now()),
      blob,
      tarPadding(blob.size),
    );
  const save = async ({ metadata }: Snapshot, entry: string): Promise<ExportedDisk> => {
    const reportSize = (bytes: number): void => showProgress(`${metadata.name}: ${formatSize(bytes)}`);
    const { blob, headers } = await download(`${resourcePath(snapshots, metadata)}/content`, reportSize);
    add(entry, blob);
    return {
      digest: await digestOf(blob, showProgress),
      metadataBytes: Number(headers.get(metadataBytesHeader)),
    };
  };
  showProgress('Creating a snapshot…');
  const now = await readObject(
    snapshots,
    refer(snapshots, await takePassingSnapshot(source, 'export'), namespace),
  );
  try {
    const exported = [];
    for (const one of known.filter(({ status }) => isTrue(status, 'Ready'))) {
      const { expiresAt, description } = one.spec;
      exported.push({
        name: shortNameOf(one),
        expiresAt,
        description,
        ...(await save(one, snapshotEntry(shortNameOf(one)))),
      });
    }
    const { spec } = source;
    const subject = 'pool' in spec ? { volume: { name, spec } } : { instance: { name, spec } };
    const index = buildIndex({
      createdAt: formatTimestamp(Date.now()),
      ...subject,
      disk: await save(now, diskEntry),
      snapshots: exported,
    });
    add(indexEntry, new Blob([JSON.stringify(index, undefined, 2)]));
    return new Blob([...parts, tarEnd], { type: 'application/x-tar' });
  } finally {
    await remove(snapshots, now).catch(() => undefined); // it expires by itself, and must not cost the file
  }
}

export interface OpenExport extends ExportIndex {
  readonly read: (entry: string) => Blob;
}

const mostEntries = 10_000;

/** Reads where everything is, and nothing else of it. */
export async function openExport(file: File): Promise<OpenExport> {
  const entries = new Map<string, Blob>();
  for (let at = 0, count = 0; count < mostEntries; count += 1) {
    if (at + tarBlockBytes > file.size) throw new Error(`${file.name} is truncated`);
    const entry = readTarHeader(new Uint8Array(await file.slice(at, at + tarBlockBytes).arrayBuffer()));
    if (entry === undefined) break;
    at += tarBlockBytes;
    entries.set(entry.name, file.slice(at, at + entry.sizeBytes));
    at += paddedBytes(entry.sizeBytes);
  }
  const read = (entry: string): Blob => {
    const found = entries.get(entry);
    if (found === undefined)
      throw new Error(`${file.name} is not a complete instance or volume export: ${entry} is missing`);
    return found;
  };
  return { ...parseIndex(await read(indexEntry).text()), read };
}
