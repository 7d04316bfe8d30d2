import { readFile, realpath, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { parseDeviceNumber } from '../../device/node.ts';
import type { CommandRunner } from '../../exec/command.ts';

/**
 * Returns the device numbers, such as `8:0`, of the disk that holds a directory. cgroups need the whole disk,
 * not a partition. Returns undefined if there is no such disk, as for a network file system.
 */
export async function findDisk(
  commands: CommandRunner,
  directory: string,
  signal: AbortSignal,
): Promise<string | undefined> {
  const args = ['--noheadings', '--raw', '--output', 'SOURCE', '--target', directory];
  const source = await commands.run({ program: 'findmnt', args }, signal);
  // For btrfs, the output includes the subvolume: /dev/sdb[/instances/web]
  const device = source.trim().replace(/\[.*$/, '');
  const found = device.startsWith('/') ? await stat(device) : undefined;
  if (found?.isBlockDevice() !== true) return undefined;
  const { major, minor } = parseDeviceNumber(found.rdev);
  const directoryOfDevice = await realpath(`/sys/dev/block/${major}:${minor}`);
  const isPartition = await readFile(join(directoryOfDevice, 'partition')).then(
    () => true,
    () => false,
  );
  return isPartition
    ? (await readFile(join(dirname(directoryOfDevice), 'dev'), 'utf8')).trim()
    : `${major}:${minor}`;
}
