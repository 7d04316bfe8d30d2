/** Reads exactly these bytes of a disk or partition. */
export type ReadAt = (at: number, lengthBytes: number) => Promise<Buffer>;

export interface Partition {
  /** The partition's number, as Linux assigns it. 0 is the whole disk. */
  readonly number: number;
  readonly start: number;
  readonly sizeBytes: number;
}

const sectorBytes = 512;
const maxGptEntries = 1_024;

/** Returns the whole disk, and the partitions of its GPT or the primary ones of its MBR. */
export async function listPartitions(read: ReadAt, diskBytes: number): Promise<readonly Partition[]> {
  const whole = { number: 0, start: 0, sizeBytes: diskBytes };
  if (diskBytes < 2 * sectorBytes) return [whole];
  const head = await read(0, 2 * sectorBytes);
  const isGpt = head.toString('latin1', sectorBytes, sectorBytes + 8) === 'EFI PART';
  const listed = (isGpt ? await readGpt(read, head.subarray(sectorBytes)) : readMbr(head)).map(
    ([first, count], index) => ({
      number: index + 1,
      start: first * sectorBytes,
      sizeBytes: count * sectorBytes,
    }),
  );
  return [
    whole,
    ...listed.filter(({ start, sizeBytes }) => start > 0 && sizeBytes > 0 && start + sizeBytes <= diskBytes),
  ];
}

type Sectors = readonly [first: number, count: number];

async function readGpt(read: ReadAt, header: Buffer): Promise<readonly Sectors[]> {
  const table = Number(header.readBigUInt64LE(72));
  const count = header.readUInt32LE(80);
  const entryBytes = header.readUInt32LE(84);
  const found: Sectors[] = [];
  for (let index = 0; index < Math.min(count, maxGptEntries); index += 1) {
    const entry = await read(table * sectorBytes + index * entryBytes, 48);
    const first = Number(entry.readBigUInt64LE(32));
    const last = Number(entry.readBigUInt64LE(40));
    found.push([first, last - first + 1]);
  }
  return found;
}

function readMbr(sector: Buffer): readonly Sectors[] {
  if (sector.readUInt16LE(510) !== 0xaa55) return [];
  return [446, 462, 478, 494].map((at) => [sector.readUInt32LE(at + 8), sector.readUInt32LE(at + 12)]);
}
