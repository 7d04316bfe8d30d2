import { readSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { text } from 'node:stream/consumers';
import {
  diskEntry,
  indexEntry,
  maxIndexBytes,
  parseIndex,
  snapshotEntry,
  type ExportedDisk,
  type ExportIndex,
  volumeEntry,
} from '../../api/formats/export-index.ts';
import { readRange, type Range } from '../../base/nameless-file.ts';
import { tarBlockBytes } from '../../base/tar/header.ts';
import { locateFiles } from '../../base/tar/plain-files.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { LocalDisk, LocalDisks } from './upload.ts';

/** Reads the headers and the index of a Muster export, and fails if the file is incomplete. */
export async function openExport(
  path: string,
): Promise<AsyncDisposable & LocalDisks & { readonly index: ExportIndex }> {
  const file = await open(path);
  try {
    const ranges = locateFiles((await file.stat()).size, (position) => {
      const block = Buffer.alloc(tarBlockBytes);
      readSync(file.fd, block, { position });
      return block;
    });
    const find = (entry: string): Range => {
      const range = ranges.get(entry);
      if (range === undefined) throw new Error(`it is not a complete export: ${entry} is missing`);
      return range;
    };
    const locate = (entry: string, { digest, metadataBytes }: ExportedDisk): LocalDisk => {
      const range = find(entry);
      return {
        described: { digest, metadataBytes },
        sizeBytes: range.end - range.start,
        read: () => readRange(file, range),
      };
    };
    const { start, end } = find(indexEntry);
    const index = parseIndex(
      await text(readRange(file, { start, end: Math.min(end, start + maxIndexBytes) })),
    );
    return {
      index,
      disk: locate(diskEntry, index.disk),
      snapshots: index.snapshots.map((one) => ({ ...one, disk: locate(snapshotEntry(one.name), one) })),
      volumes: index.volumes?.map((one, position) => ({ ...one, disk: locate(volumeEntry(position), one) })),
      [Symbol.asyncDispose]: () => file.close(),
    };
  } catch (cause) {
    await file.close();
    throw new UsageError(`cannot read ${path}`, { cause });
  }
}
