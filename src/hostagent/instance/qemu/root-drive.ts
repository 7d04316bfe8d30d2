import { machineDiskFile } from '../../storage/content/unpack-disk.ts';

/** How QEMU reaches the root disk on this member. The guest sees none of it. */
export interface RootDrive {
  /** The root disk's file system cannot use direct I/O. */
  readonly isBuffered?: boolean;
}

/** Always raw: a guest could write the header of another format to its own disk. */
export function describeRootDrive({ isBuffered = false }: RootDrive): readonly string[] {
  const cache = isBuffered ? 'writeback' : 'none';
  return [
    '-drive',
    `if=none,id=root,node-name=root-disk,format=raw,discard=unmap,cache=${cache},file=${machineDiskFile}`,
  ];
}
