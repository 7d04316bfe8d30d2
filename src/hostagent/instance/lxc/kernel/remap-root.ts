import { chmod, chown, mkdir, rmdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { IdRange } from '../../../../api/instance/raw-idmap.ts';
import { quoteForShell } from '../../../../base/quote-for-shell.ts';
import { replaceFile } from '../../../../base/replace-file.ts';
import { HostError } from '../../../exec/host-error.ts';
import type { IdMap } from '../../../exec/id-map.ts';
import type { RuntimeSpec } from '../../driver.ts';
import { hotplugStderrFile } from '../lxc-tools.ts';
import { plugProgram } from '../plug-devices.ts';
import { findRootId, listIdRanges } from './container-ids.ts';
import { pathBesideContainerDir } from './path-beside-container-dir.ts';

/** The path that liblxc boots from, and the hook that mounts the root file system there during the boot. */
export interface RemappedRoot {
  readonly path: string;
  readonly hook: string;
}

/**
 * Applies `raw.idmap` to a disk whose files are stored with the container's own host IDs. An idmapped mount shows the files
 * with the IDs of the new map, so the disk and its snapshots stay unchanged.
 */
export async function prepareRemappedRoot(
  directory: string,
  { name, rootfs, hostIds = [] }: RuntimeSpec,
  ids: IdMap,
): Promise<RemappedRoot> {
  if (hostIds.some(({ inside, count }) => inside + count > ids.count))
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
      .map(({ inside, host, count }) => `${ids.base + inside} ${host} ${count}\n`)
      .join('');
  const format = (...words: readonly string[]): string =>
    [plugProgram, ...words].map(quoteForShell).join(' ');
  const hook = join(directory, 'remap-root');
  const lines = [
    '#!/bin/sh',
    `exec 2>>${quoteForShell(join(directory, hotplugStderrFile))}`,
    `[ "$3" = pre-start ] || exec ${format('unremap', path)}`,
    `exec ${format('remap', path, rootfs, formatMap('uid'), formatMap('gid'))}`,
  ];
  await replaceFile(hook, `${lines.join('\n')}\n`, 0o700);
  return { path, hook };
}

/** Removes the mount point, but never recursively: a start that was killed may have left the root file system mounted there. */
export async function removeRemappedRoot(directory: string): Promise<void> {
  const { parent, path } = placesOf(directory);
  for (const empty of [path, parent]) await rmdir(empty).catch(() => undefined);
}

function placesOf(directory: string): { readonly parent: string; readonly path: string } {
  const parent = `${pathBesideContainerDir(directory)}.ids`;
  return { parent, path: join(parent, 'root') };
}
