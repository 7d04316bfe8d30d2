import type { ByteReader } from './byte-reader.ts';
import { malformedArchiveError, readNumber, readType, tarBlockBytes } from './header.ts';
import { readCount } from './pax.ts';

/** A part of a file that is not a hole. */
export interface Extent {
  readonly at: number;
  readonly lengthBytes: number;
}

export interface SparseFileLayout {
  readonly sizeBytes: number;
  readonly extents: readonly Extent[];
}

const maxExtents = 4_000_000;

/** Returns where the stored bytes of a file belong. Consumes the sparse map from the archive, if there is one. */
export async function readSparseFileLayout(
  reader: ByteReader,
  header: Buffer,
  records: ReadonlyMap<string, string>,
  storedBytes: number,
): Promise<SparseFileLayout> {
  if (readType(header) === 'S')
    return check(readNumber(header, 483, 12), await readGnuMap(reader, header), storedBytes);
  if (records.get('GNU.sparse.major') === '1') {
    const { extents, mapBytes } = await readPaxMap(reader);
    return check(readCount(records.get('GNU.sparse.realsize') ?? ''), extents, storedBytes - mapBytes);
  }
  if (records.has('GNU.sparse.size'))
    throw new Error("it has sparse files in GNU tar's format 0.0 or 0.1, which is not supported");
  return { sizeBytes: storedBytes, extents: [{ at: 0, lengthBytes: storedBytes }] };
}

function check(sizeBytes: number, extents: readonly Extent[], storedBytes: number): SparseFileLayout {
  let end = 0;
  let sum = 0;
  for (const { at, lengthBytes } of extents) {
    if (at < end || lengthBytes < 0) throw malformedArchiveError('the parts of a sparse file overlap');
    end = at + lengthBytes;
    sum += lengthBytes;
  }
  if (end > sizeBytes || sum !== storedBytes)
    throw malformedArchiveError('the parts of a sparse file do not add up');
  return { sizeBytes, extents };
}

async function readGnuMap(reader: ByteReader, header: Buffer): Promise<readonly Extent[]> {
  const extents: Extent[] = [];
  for (let map = header.subarray(386, 483); extents.length < maxExtents;) {
    for (let at = 0; at + 24 < map.length && map[at + 12] !== 0; at += 24)
      extents.push({ at: readNumber(map, at, 12), lengthBytes: readNumber(map, at + 12, 12) });
    if (map.at(-1) === 0) return extents;
    map = (await reader.exactly(tarBlockBytes)).subarray(0, 505);
  }
  throw new Error(`a sparse file has more than ${maxExtents} parts`);
}

/** The map has one number per line: the count of extents, and then the offset and length of each. */
async function readPaxMap(reader: ByteReader): Promise<{ extents: readonly Extent[]; mapBytes: number }> {
  const numbers: number[] = [];
  let rest = '';
  let mapBytes = 0;
  while (numbers.length < 1 + 2 * (numbers[0] ?? 0)) {
    if ((numbers[0] ?? 0) > maxExtents) throw new Error(`a sparse file has more than ${maxExtents} parts`);
    if (rest.length > 20) throw malformedArchiveError('the map of a sparse file is truncated');
    const lines = (rest + (await reader.exactly(tarBlockBytes)).toString('latin1')).split('\n');
    mapBytes += tarBlockBytes;
    rest = lines.pop() ?? '';
    numbers.push(...lines.map(readCount));
  }
  const extents = Array.from({ length: numbers[0] ?? 0 }, (_, index) => ({
    at: numbers[1 + 2 * index] ?? 0,
    lengthBytes: numbers[2 + 2 * index] ?? 0,
  }));
  return { extents, mapBytes };
}
