import { readFile, realpath, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { isAccessible } from '../../../base/is-accessible.ts';
import { parseDeviceNumber } from '../../device/node.ts';
import type { CommandRunner } from '../../exec/command.ts';
import { listDirectory } from '../../exec/list-directory.ts';

const btrfsDirectory = '/sys/fs/btrfs';

/**
 * Returns the device numbers, such as `8:0`, of the disks that hold a directory. cgroups need the whole disk,
 * not a partition. A network file system has none.
 */
export async function findDisks(
  commands: CommandRunner,
  directory: string,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const args = ['--noheadings', '--raw', '--output', 'SOURCE', '--target', directory];
  const source = await commands.run({ program: 'findmnt', args }, signal);
  // For btrfs, the output includes the subvolume: /dev/sdb[/instances/web]
  const device = source.trim().replace(/\[.*$/, '');
  const found = device.startsWith('/') ? await stat(device) : undefined;
  if (found?.isBlockDevice() !== true) return [];
  const { major, minor } = parseDeviceNumber(found.rdev);
  const names = await listSiblings(basename(await realpath(`/sys/dev/block/${major}:${minor}`)));
  return [...new Set(await Promise.all(names.map(readDiskNumbers)))];
}

/** A btrfs file system can span several devices, of which its mount names only one. */
async function listSiblings(name: string): Promise<readonly string[]> {
  for (const id of await listDirectory(btrfsDirectory)) {
    const names = await listDirectory(join(btrfsDirectory, id, 'devices'));
    if (names.includes(name)) return names;
  }
  return [name];
}

async function readDiskNumbers(name: string): Promise<string> {
  const directory = await realpath(join('/sys/class/block', name));
  const isPartition = await isAccessible(join(directory, 'partition'));
  return (await readFile(join(isPartition ? dirname(directory) : directory, 'dev'), 'utf8')).trim();
}
