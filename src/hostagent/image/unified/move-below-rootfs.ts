import { createByteReader, readSome } from '../../../base/tar/byte-reader.ts';
import {
  isTarHeader,
  malformedArchiveError,
  paddedBytes,
  readSize,
  readString,
  readType,
  tarBlockBytes,
} from '../../../base/tar/header.ts';
import { formatPax, readExtensions, type PaxRecord } from '../../../base/tar/pax.ts';
import { maxFlagBytes } from '../../storage/content/flags-entry.ts';

/**
 * Turns a pax archive of a container's files into a unified image: each path gets the prefix `rootfs/`, and the entries of
 * the metadata are inserted. Only extended headers change, so every attribute of a file is kept.
 */
export async function* moveBelowRootfs(
  archive: AsyncIterable<Buffer>,
  metadataEntries: Buffer,
): AsyncGenerator<Buffer> {
  const reader = createByteReader(archive[Symbol.asyncIterator]());
  for (let hasMetadata = false; ;) {
    const { records } = await readExtensions(reader, 2 * maxFlagBytes);
    // The lists of subvolumes and file flags stay first, because their readers look no further.
    if (!hasMetadata && !records.some(([key]) => key.startsWith('MUSTER.'))) {
      hasMetadata = true;
      yield metadataEntries;
    }
    const header = await reader.exactly(tarBlockBytes);
    if (header.every((byte) => byte === 0)) {
      yield header;
      break;
    }
    if (!isTarHeader(header)) throw malformedArchiveError('a header has the wrong checksum');
    yield Buffer.concat([formatPax(prefixPaths(records, header)), header]);
    const size = Number(new Map(records).get('size') ?? readSize(header));
    if (!['1', '5'].includes(readType(header))) yield* readSome(reader, paddedBytes(size));
  }
  yield* readSome(reader);
}

function prefixPaths(records: readonly PaxRecord[], header: Buffer): readonly PaxRecord[] {
  const values = new Map(records);
  const prefix = (key: string, inHeader: string): void =>
    void values.set(key, `rootfs/${(values.get(key) ?? inHeader).replace(/^\.(\/|$)/, '')}`);
  prefix('path', readString(header, 0, 100));
  if (values.has('GNU.sparse.name')) prefix('GNU.sparse.name', '');
  // The target of a symbolic link is its content, and stays.
  if (readType(header) === '1') prefix('linkpath', readString(header, 157, 100));
  return [...values];
}
