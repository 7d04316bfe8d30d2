import { join } from 'node:path';
import type { Command } from '../../exec/command.ts';
import type { IdMap } from '../../exec/id-map.ts';
import {
  confinedToDirectory,
  withIdmappedMountNoSymlinks,
  inUserNamespace,
} from '../../exec/disk-program.ts';

export interface OwnedTree {
  /** The directory that contains `rootfs/`. */
  readonly directory: string;
  /** The owner of the directory itself. */
  readonly owner: number;
  /** The ID map of the user namespace in which programs access the tree. */
  readonly ids: IdMap;
  /** The on-disk owner of the container's root's files. */
  readonly storedAs: number;
  /** The tree has a privileged container's files, so programs access it as the host's root: see `addWritePrivileges`. */
  readonly isHostRoot?: true;
}

/** Returns a command that sees the files with the owners that the container sees, and has only the privileges of its root. */
export function asContainerRoot(tree: OwnedTree, words: readonly string[]): Command {
  const { directory, owner, ids, storedAs } = tree;
  if (tree.isHostRoot === true) return confinedToDirectory(directory, words);
  const command = inUserNamespace(ids, words);
  // If the container owns the directory, its root can traverse it without an idmapped mount.
  const shown = owner === storedAs ? directory : join(directory, 'rootfs');
  return withIdmappedMountNoSymlinks(command, shown, { base: storedAs }, ids);
}
