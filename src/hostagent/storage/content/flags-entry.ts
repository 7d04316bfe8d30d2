import { formatTarHeader } from '../../../base/tar/header.ts';
import { formatPax } from '../../../base/tar/pax.ts';

/** The tar header key that holds the output of `muster-disk list-flags` in base64. Other programs ignore it. */
export const fileFlagsHeaderKey = 'MUSTER.flags';
export const maxFlagBytes = 4 * 1024 * 1024;

/** The timestamp of the entries that Muster adds to an archive. GNU tar warns about the time 0. */
export const syntheticEntryMtimeMs = 1_000;

/** Returns an extra tar entry for the top directory, which carries a list of files and precedes the real entry. */
export function encodeFileListTarEntry(key: string, list: Buffer): Buffer {
  const top = formatTarHeader({ name: './', type: '5', mode: 0o700, sizeBytes: 0 }, syntheticEntryMtimeMs);
  return Buffer.concat([formatPax([[key, list.toString('base64')]]), top]);
}
