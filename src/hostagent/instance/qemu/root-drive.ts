import { join } from 'node:path';
import type { CommandRunner } from '../../exec/command.ts';
import { machineDiskFile } from '../../storage/content/unpack-disk.ts';
import { findRawDevice } from '../../storage/raw/raw-device.ts';
import { canUseDirectIo } from './can-use-direct-io.ts';
import { canUseIoUring } from './can-use-io-uring.ts';

/** How QEMU reaches the root disk on this member. The guest sees none of it. */
export interface RootDrive {
  /** The block device of a raw disk. Without it, the disk is a file in the jail. */
  readonly device?: string;
  /** The root disk's file system cannot use direct I/O. */
  readonly isBuffered?: boolean;
  /** Set only for a file with direct I/O, where native AIO would block QEMU's main thread while a sparse file allocates space. */
  readonly hasIoUring?: boolean;
}

/** The file descriptor on which muster-vm passes the device. */
const deviceDescriptor = 99;

export async function findRootDrive(
  commands: CommandRunner,
  rootfs: string,
  signal: AbortSignal,
): Promise<RootDrive> {
  const device = await findRawDevice(rootfs);
  if (device !== undefined) return { device };
  if (!(await canUseDirectIo(commands, join(rootfs, machineDiskFile), signal))) return { isBuffered: true };
  return { hasIoUring: await canUseIoUring(commands, signal) };
}

/** The options of muster-vm. The device is not opened exclusively, because both sides of a live move may have it. */
export function listRootDriveOptions({ device }: RootDrive): readonly string[] {
  return device === undefined ? [] : [`--file=${device}`, '--flags=bds'];
}

/** Always raw: a guest could write the header of another format to its own disk. */
export function buildRootDriveConfig({
  device,
  isBuffered = false,
  hasIoUring = false,
}: RootDrive): readonly string[] {
  const drive = 'if=none,id=root,node-name=root-disk,format=raw,discard=unmap';
  const access = `cache=${isBuffered ? 'writeback' : 'none'}${hasIoUring ? ',aio=io_uring' : ''}`;
  if (device === undefined) return ['-drive', `${drive},${access},file=${machineDiskFile}`];
  // auto-read-only is off, because QEMU would otherwise first look for a read-only descriptor in the fdset.
  const file = 'auto-read-only=off,file.driver=host_device,file.filename=/dev/fdset/0,file.locking=off';
  return [
    ...['-add-fd', `fd=${deviceDescriptor},set=0`],
    ...['-drive', `${drive},cache=none,aio=native,werror=enospc,${file}`],
  ];
}
