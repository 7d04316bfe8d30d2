import { join } from 'node:path';
import { HostError } from '../../exec/host-error.ts';
import { feedCommand, readCommand } from '../../exec/stream-command.ts';
import { describeReceivingBlocks, describeSendingBlocks } from '../../transfer/sync-blocks.ts';
import { copyMs } from '../content/copy-files.ts';
import { machineDiskFile } from '../content/unpack-disk.ts';
import type { PoolWork } from '../mounted/pool-work.ts';
import type { DiskSpace } from '../space-for-disk.ts';
import { findRawDevice } from './raw-device.ts';

const measureScript = `
cd -- "$1/rootfs" && du -sxB1 --exclude=./${machineDiskFile} . | cut -f 1 || exit
[ -n "$(ls -A)" ] || echo 0
exec find . -maxdepth 1 -name ${machineDiskFile} -type f -links 1 -printf '%s\\n'
`;
const copyScript = `
exec find "$1/rootfs" -mindepth 1 -maxdepth 1 ! -name ${machineDiskFile} -exec cp -a -t "$2/rootfs" -- {} +
`;

/** Returns the length of the disk file in a volume's directory, and the space that the other files take. */
export async function measureDiskFile(
  { files, signal }: PoolWork,
  directory: string,
): Promise<Required<DiskSpace>> {
  const output = await files.run('sh', ['-c', measureScript, 'measure', directory], signal, copyMs);
  const [spareBytes = 0, diskBytes] = output.trim().split('\n').map(Number);
  if (diskBytes !== undefined) return { diskBytes, spareBytes };
  throw new HostError(
    'NotSupported',
    'creating a disk: the image has none, so it is not one of a virtual machine or a block volume',
  );
}

/** Copies an unused volume whose disk is a file into one with a new raw disk. Both are given by their directories. */
export async function copyToRawDisk(work: PoolWork, from: string, to: string): Promise<void> {
  const { files, sessions, signal } = work;
  const device = await findRawDevice(join(to, 'rootfs'));
  await feedCommand(
    sessions,
    describeReceivingBlocks({ directory: to, storedAs: 0 }, device, true),
    (output, until) => readCommand(sessions, describeSendingBlocks(from), until, output),
    signal,
  );
  await files.run('sh', ['-c', copyScript, 'copy', from, to], signal, copyMs);
}
