import { dirname } from 'node:path';
import type { CommandRunner } from '../../exec/command.ts';

// The file systems that suit direct I/O. ZFS and FUSE cache the data themselves. btrfs reports checksum errors
// if a guest changes a page that is being written, so only its NOCOW files qualify, which have no checksums.
const directFileSystems = ['ext2/ext3', 'xfs'];
// The alignment of a disk file's size. QEMU cannot write a file whose end is not aligned for direct I/O.
const largestSectorBytes = 4_096;

/**
 * Whether QEMU can bypass the page cache for this disk file. Through the cache, a full thin pool loses writes that the guest was
 * told are done, instead of pausing the VM.
 */
export async function canUseDirectIo(
  commands: CommandRunner,
  file: string,
  signal: AbortSignal,
): Promise<boolean> {
  const script =
    'stat --file-system --format=%T -- "$0" && stat --format=%s -- "$1" && { lsattr -d -- "$1" 2>&- || :; }';
  // Errors are ignored, because opening a missing file later gives a better message.
  const output = await commands
    .run({ program: 'sh', args: ['-c', script, dirname(file), file] }, signal)
    .catch(() => '');
  const [type = '', size, flags = ''] = output.split('\n');
  const isFit = directFileSystems.includes(type) || (type === 'btrfs' && /^\S*C/.test(flags));
  return isFit && Number(size) % largestSectorBytes === 0;
}
