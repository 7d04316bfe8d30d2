import { chmod, chown, mkdir, rmdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { IdRange } from '../../../../api/instance/raw-idmap.ts';
import { quoteForShell } from '../../../../base/quote-for-shell.ts';
import { replaceFile } from '../../../../base/replace-file.ts';
import { HostError } from '../../../exec/host-error.ts';
import type { RuntimeSpec } from '../../driver.ts';
import { hotplugStderrFile } from '../lxc-tools.ts';
import { plugProgram } from '../plug-devices.ts';
import { findRootId, listIdRanges } from './container-ids.ts';
import type { DiskIds } from './disk-ids.ts';
import { pathBesideContainerDir } from './path-beside-container-dir.ts';

/** The path that liblxc boots from, and the hook that mounts the root file system there during the boot. */
export interface RootMount {
  readonly path: string;
  readonly hook: string;
}

/**
 * Prepares the mount that an unprivileged container boots from. It shows the files with the container's host IDs, so the disk
 * stays unchanged, and it opens no devices, whose nodes a privileged run may have left.
 *
 * The kernel locks `nodev` only on a mount that exists before the container's namespaces do. The container's root could
 * clear the flag on a mount that liblxc makes.
 */
export async function prepareRootMount(
  directory: string,
  { name, rootfs, hostIds = [] }: RuntimeSpec,
  { ids, storedAs }: DiskIds,
  opensDevices: boolean,
): Promise<RootMount> {
  if (storedAs !== 0 && hostIds.some(({ inside, count }) => inside + count > ids.count))
    throw new HostError(
      'NotSupported',
      `starting container ${name}: raw.idmap names an ID in the container above ${ids.count - 1}, which its disk cannot store`,
    );
  const { parent, path } = placesOf(directory);
  // Like the volume's directory, the parent directory keeps the host's users away from the container's setuid programs.
  await mkdir(path, { recursive: true, mode: 0o700 });
  await chown(parent, 0, findRootId(ids, hostIds, 'gid'));
  await chmod(parent, 0o710);
  const formatMap = (type: IdRange['type']): string =>
    listIdRanges(ids, hostIds)
      .filter((range) => range.type === type)
      .map(({ inside, host, count }) => `${storedAs + inside} ${host} ${count}\n`)
      .join('');
  const format = (...words: readonly string[]): string =>
    [plugProgram, ...words].map(quoteForShell).join(' ');
  const hook = join(directory, 'remap-root');
  const mount = format('remap', path, rootfs, formatMap('uid'), formatMap('gid'));
  const lines = [
    '#!/bin/sh',
    `exec 2>>${quoteForShell(join(directory, hotplugStderrFile))}`,
    `[ "$3" = pre-start ] || exec ${format('unremap', path)}`,
    `exec ${mount}${opensDevices ? ' devices' : ''}`,
  ];
  await replaceFile(hook, `${lines.join('\n')}\n`, 0o700);
  return { path, hook };
}

/** Removes the mount point, but never recursively: a start that was killed may have left the root file system mounted there. */
export async function removeRootMount(directory: string): Promise<void> {
  const { parent, path } = placesOf(directory);
  for (const empty of [path, parent]) await rmdir(empty).catch(() => undefined);
}

function placesOf(directory: string): { readonly parent: string; readonly path: string } {
  const parent = `${pathBesideContainerDir(directory)}.ids`;
  return { parent, path: join(parent, 'root') };
}
