import { join } from 'node:path';
import { findReleaseRoot } from '../../base/release-root.ts';
import type { StreamedCommand } from '../exec/stream-command.ts';
import type { OwnedTree } from '../storage/content/as-root-of.ts';
import { machineDiskFile } from '../storage/content/unpack-disk.ts';

/** Ours: see `native/muster-blocks/muster-blocks.c`. */
const program = join(findReleaseRoot(import.meta.url), 'build', 'muster-blocks');

/** Prints the line `disk` where the volume in the directory `$1` has that of a machine. */
export const findDiskScript = `[ ! -f "$1/rootfs/${machineDiskFile}" ] || echo disk`;

export function describeSendingBlocks(directory: string): StreamedCommand {
  return {
    program,
    args: ['send', join(directory, 'rootfs'), machineDiskFile],
    doing: `sending ${directory}`,
  };
}

export function describeReceivingBlocks({
  directory,
  storedAs,
}: Pick<OwnedTree, 'directory' | 'storedAs'>): StreamedCommand {
  return {
    program,
    args: ['receive', join(directory, 'rootfs'), machineDiskFile, `${storedAs}`],
    doing: `receiving ${directory}`,
  };
}
