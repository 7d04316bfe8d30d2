import { crc32 } from 'node:zlib';

/** Returns the checksum of a disk in pieces, given the CRC of the pieces. */
export function addHeaderToChecksum(checksum: number, head: Buffer): number {
  // zlib starts again from zero if it gets no bytes.
  return head.length === 0 ? checksum : crc32(head, checksum);
}
