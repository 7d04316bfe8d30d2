import { detectDisk } from '../../api/image/disk-format.ts';
import type { VolumeImage } from '../storage/driver.ts';

const magics: readonly (readonly [VolumeImage['compression'], string])[] = [
  ['xz', 'fd377a585a00'],
  ['gzip', '1f8b'],
  ['zstd', '28b52ffd'],
  ['bzip2', '425a68'],
  ['squashfs', '68737173'],
];

/** By the first `diskHeaderBytes`, as tar itself does where it may seek; names of files say nothing. */
export function detectCompression(start: Buffer): VolumeImage['compression'] {
  const hex = start.toString('hex');
  return (
    magics.find(([, magic]) => hex.startsWith(magic))?.[0] ??
    (detectDisk(start) === undefined ? 'none' : 'disk')
  );
}
