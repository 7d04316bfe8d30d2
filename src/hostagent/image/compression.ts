import { detectDisk } from '../../api/image/disk-format.ts';
import type { VolumeImage } from '../storage/driver.ts';

const magics: readonly (readonly [VolumeImage['compression'], string])[] = [
  ['xz', 'fd377a585a00'],
  ['gzip', '1f8b'],
  ['zstd', '28b52ffd'],
  ['bzip2', '425a68'],
  ['squashfs', '68737173'],
];

/** Detects the format from the first `diskHeaderBytes`, as tar does for a seekable file. File names are not reliable. */
export function detectCompression(start: Buffer): VolumeImage['compression'] {
  const hex = start.toString('hex');
  return (
    magics.find(([, magic]) => hex.startsWith(magic))?.[0] ??
    (detectDisk(start) === undefined ? 'none' : 'disk')
  );
}
