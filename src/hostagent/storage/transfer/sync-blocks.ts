import { join } from 'node:path';
import { blocksProgram } from '../../exec/disk-program.ts';
import { isHostError } from '../../exec/host-error.ts';
import type { StreamedCommand } from '../../exec/stream-command.ts';
import type { OwnedTree } from '../content/as-container-root.ts';
import { machineDiskFile } from '../content/unpack-disk.ts';
import type { VolumeOffer } from './volume-transfer.ts';

/** Prints the line `disk BYTES` if the volume in the directory `$1` has a VM's disk file. */
export const findDiskScript = `[ ! -f "$1/rootfs/${machineDiskFile}" ] || stat --format='disk %s' -- "$1/rootfs/${machineDiskFile}"`;

/** Parses output that includes that of `findDiskScript`. */
export function parseFindDiskOutput(output: string): Pick<VolumeOffer, 'fileBytes' | 'hasDisk'> {
  const [, bytes] = /^disk (\d+)$/m.exec(output) ?? [];
  return bytes === undefined ? { hasDisk: false } : { hasDisk: true, fileBytes: Number(bytes) };
}

/** `device` is the volume's raw disk, if it has one. */
export function buildSendBlocksCommand(directory: string, device?: string): StreamedCommand {
  return {
    program: blocksProgram,
    args: ['send', join(directory, 'rootfs'), machineDiskFile, ...(device === undefined ? [] : [device])],
    doing: `sending ${directory}`,
  };
}

/** For any large file of a volume. The path is percent-encoded. */
export function buildSyncFileCommand(
  verb: 'send' | 'update',
  directory: string,
  path: string,
): StreamedCommand {
  return {
    program: blocksProgram,
    args: [verb, join(directory, 'rootfs'), path],
    doing: `comparing a file of ${directory}`,
  };
}

/** A device that is known to be blank is not read. */
export function buildReceiveBlocksCommand(
  { directory, storedAs }: Pick<OwnedTree, 'directory' | 'storedAs'>,
  device?: string,
  isBlank = false,
): StreamedCommand {
  const raw = device === undefined ? [] : [device, isBlank ? 'blank' : 'used'];
  return {
    program: blocksProgram,
    args: ['receive', join(directory, 'rootfs'), machineDiskFile, `${storedAs}`, ...raw],
    doing: `receiving ${directory}`,
  };
}

const tooSmallExitCode = 3;

/** Whether receiving failed because the device is smaller than the sender's disk. The file then has the needed length. */
export function isDeviceTooSmallError(error: unknown): boolean {
  return isHostError(error) && error.failed?.exitCode === tooSmallExitCode;
}
