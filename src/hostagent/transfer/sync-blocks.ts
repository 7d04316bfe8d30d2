import { join } from 'node:path';
import { findReleaseRoot } from '../../base/release-root.ts';
import type { StreamedCommand } from '../exec/stream-command.ts';
import type { OwnedTree } from '../storage/content/as-root-of.ts';
import { machineDiskFile } from '../storage/content/unpack-disk.ts';

/** Ours: see `native/muster-blocks.c`. */
const program = join(findReleaseRoot(import.meta.url), 'build', 'muster-blocks');

/** Prints the line `disk` where the volume in the folder `$1` has that of a machine. */
export const findDiskScript = `[ ! -f "$1/rootfs/${machineDiskFile}" ] || echo disk`;

export function describeSendingBlocks(folder: string): StreamedCommand {
  return { program, args: ['send', join(folder, 'rootfs'), machineDiskFile], doing: `sending ${folder}` };
}

export function describeReceivingBlocks({
  folder,
  storedAs,
}: Pick<OwnedTree, 'folder' | 'storedAs'>): StreamedCommand {
  return {
    program,
    args: ['receive', join(folder, 'rootfs'), machineDiskFile, `${storedAs}`],
    doing: `receiving ${folder}`,
  };
}
