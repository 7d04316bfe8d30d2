import { parseBytes } from '../../../api/formats/quantity.ts';
import { HostError } from '../../exec/host-error.ts';
import type { Disk } from '../block/block-devices.ts';
import { requireIdle } from '../block/require-idle.ts';
import { diskProgram } from '../disk-program.ts';
import { createDisk, type DiskWork } from './zfs-disks.ts';
import { changeMs, type ZfsWork } from './zfs-tools.ts';

// How long to wait for a device. After an import or a receive, ZFS creates devices in the background.
const appearSeconds = 30;

/** The zvol is sparse, because its clones cannot reserve space either. */
export function createZvol(work: DiskWork, name: string, sizeBytes: number): Promise<Disk> {
  const { blockMode, recordSize } = work.pool.settings?.zfs ?? {};
  // A record size that suits files would make each small write of a guest a large one.
  const blocks = recordSize === undefined || blockMode !== true ? [] : ['-b', `${parseBytes(recordSize)}`];
  return createDisk(work, name, ['-s', '-V', `${sizeBytes}`, ...blocks]);
}

/** A zvol has its device for as long as it exists. */
export async function requireDevice(work: ZfsWork, { id, name }: Disk): Promise<string> {
  const device = await findDevice(work, id, appearSeconds);
  if (device !== '') return device;
  throw new HostError(
    'Unavailable',
    `opening ${name}: ZFS created no device for ${id}; "zfs get volmode" must show dev`,
  );
}

export async function requireZvolUnused(work: ZfsWork, { id, name }: Disk): Promise<void> {
  const device = await findDevice(work, id, 0);
  if (device !== '') await requireIdle(work, name, device);
}

async function findDevice({ files, signal }: ZfsWork, id: string, seconds: number): Promise<string> {
  return (await files.run(diskProgram, ['zvol', id, `${seconds}`], signal, changeMs)).trim();
}
