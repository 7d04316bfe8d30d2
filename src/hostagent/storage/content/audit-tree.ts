import { join } from 'node:path';
import type { Command } from '../../exec/command.ts';
import { HostError } from '../../exec/host-error.ts';
import { borrowedFolder, diskProgram, withBorrowed } from '../disk-program.ts';
import type { PoolFiles } from '../pool-files.ts';
import type { OwnedTree } from './as-root-of.ts';
import { copyMs } from './copy-files.ts';
import { sharedIds } from './tree-owners.ts';

type AuditedTree = Pick<OwnedTree, 'folder' | 'ids' | 'storedAs'>;

/** A file that a program in a user namespace cannot copy as it is. */
export interface Obstacle {
  /** Only root of the host can create such a file, and so can copy it. */
  readonly isPrivileged: boolean;
  readonly error: HostError;
}

/** Returns the first obstacle to a copy. A tree that is stored with shifted ids has none: no privileged container runs on it. */
export async function findObstacle(
  files: PoolFiles,
  tree: AuditedTree,
  signal: AbortSignal,
): Promise<Obstacle | undefined> {
  return tree.storedAs === 0 ? audit(files, tree, signal) : undefined;
}

export async function requireCopyable(
  files: PoolFiles,
  tree: AuditedTree,
  signal: AbortSignal,
): Promise<void> {
  const obstacle = await findObstacle(files, tree, signal);
  if (obstacle !== undefined) throw obstacle.error;
}

/** Checks every tree, because tar packs paths that it cannot unpack. */
export async function requirePackable(
  files: PoolFiles,
  tree: AuditedTree,
  signal: AbortSignal,
): Promise<void> {
  const obstacle = await audit(files, tree, signal);
  if (obstacle !== undefined) throw obstacle.error;
}

/** The same for the directory of another process, which is reached as `withBorrowed` shows it. */
export async function requireAdoptable(
  files: PoolFiles,
  { pid, folder, base }: { readonly pid: number; readonly folder: string; readonly base: number },
  signal: AbortSignal,
): Promise<void> {
  const tree = { folder: borrowedFolder, ids: sharedIds, storedAs: base };
  const obstacle = await audit(files, tree, signal, (command) => withBorrowed({ pid, folder }, command));
  if (obstacle !== undefined) throw obstacle.error;
}

async function audit(
  files: PoolFiles,
  { folder, ids, storedAs }: AuditedTree,
  signal: AbortSignal,
  wrap = (command: Command): Command => command,
): Promise<Obstacle | undefined> {
  const { program, args } = wrap({
    program: diskProgram,
    args: ['audit', join(folder, 'rootfs'), `${storedAs + ids.count}`],
  });
  const [kind = '', path = '', detail = ''] = (await files.run(program, args, signal, copyMs)).split('\n');
  if (kind === '') return undefined;
  const highId = `ID ${detail}, and IDs above ${ids.count - 1} would be lost`;
  const causes: Readonly<Record<string, string>> = {
    owner: `it belongs to user or group ${highId}; change its owner`,
    acl: `its ACL names user or group ${highId}; remove that entry`,
    attribute: `its extended attribute ${detail} would be lost; remove the attribute`,
    device: 'it is a device node, which cannot be recreated; remove it',
    path: 'its path is too long to be recreated; shorten it to 4,094 bytes',
  };
  const message = `cannot copy ${path}: ${causes[kind] ?? kind}, and delete any snapshots that contain it`;
  return { isPrivileged: kind !== 'path', error: new HostError('NotSupported', message) };
}
