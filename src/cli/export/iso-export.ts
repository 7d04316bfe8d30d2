import { createHash } from 'node:crypto';
import { open } from 'node:fs/promises';
import { parse } from 'node:path';
import { formatTarHeader, tarEnd, tarPadding } from '../../base/tar.ts';
import { UsageError } from '../usage-error.ts';
import type { ArchiveReader } from './archive.ts';
import { diskEntry, type ExportIndex } from './export-index.ts';

const metadata = Buffer.from('architecture: x86_64\n');
const firstFile = Buffer.concat([
  formatTarHeader({ name: 'metadata.yaml', sizeBytes: metadata.length }, 0),
  metadata,
  tarPadding(metadata.length),
  tarEnd,
]);
/** Where ISO 9660 and UDF name themselves. */
const signatureAt = 0x8001;

/** An ISO image as the export of a volume that holds it, so that it gets to a member in the same way. */
export async function openIso(path: string): Promise<ArchiveReader> {
  const file = await open(path).catch((cause: unknown) => {
    throw new UsageError(`cannot read ${path}`, { cause });
  });
  return {
    names: [diskEntry],
    async *read() {
      const { buffer } = await file.read(Buffer.alloc(5), 0, 5, signatureAt);
      if (!['CD001', 'BEA01'].includes(buffer.toString())) throw new UsageError(`${path} is no ISO image`);
      const { size: sizeBytes } = await file.stat();
      yield Buffer.concat([firstFile, formatTarHeader({ name: 'root.img', sizeBytes }, 0)]);
      yield* file.createReadStream({ start: 0, autoClose: false }) as AsyncIterable<Buffer>;
      yield Buffer.concat([tarPadding(sizeBytes), tarEnd]);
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
    disk: { digest: `sha256:${hash.digest('hex')}`, metadataBytes: firstFile.length },
    snapshots: [],
  };
}
