import { createHash } from 'node:crypto';
import { open } from 'node:fs/promises';
import { parse } from 'node:path';
import { isIso, isoHeadBytes, isoMetadataBytes, wrapIso } from '../../api/image/iso-image.ts';
import { UsageError } from '../usage-error.ts';
import type { ArchiveReader } from './archive.ts';
import { diskEntry, type ExportIndex } from '../../api/formats/export-index.ts';

/** An ISO image as the export of a volume that holds it, so that it gets to a member in the same way. */
export async function openIso(path: string): Promise<ArchiveReader> {
  const file = await open(path).catch((cause: unknown) => {
    throw new UsageError(`cannot read ${path}`, { cause });
  });
  return {
    names: [diskEntry],
    async *read() {
      const { buffer } = await file.read(Buffer.alloc(isoHeadBytes), 0, isoHeadBytes, 0);
      if (!isIso(buffer)) throw new UsageError(`${path} is not an ISO image`);
      const { before, after } = wrapIso((await file.stat()).size);
      yield Buffer.concat(before);
      yield* file.createReadStream({ start: 0, autoClose: false }) as AsyncIterable<Buffer>;
      yield Buffer.concat(after);
    },
    [Symbol.asyncDispose]: () => file.close(),
  };
}

export async function indexIso(
  archive: ArchiveReader,
  path: string,
  pool: string,
): Promise<Pick<ExportIndex, 'disk' | 'snapshots' | 'volume'>> {
  const hash = createHash('sha256');
  for await (const chunk of archive.read(diskEntry)) hash.update(chunk);
  const name = parse(path)
    .name.toLowerCase()
    .replaceAll(/[^a-z0-9]+/g, '-');
  return {
    volume: { name, spec: { pool, contentType: 'iso' } },
    disk: { digest: `sha256:${hash.digest('hex')}`, metadataBytes: isoMetadataBytes },
    snapshots: [],
  };
}
