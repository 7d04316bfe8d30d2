import { join } from 'node:path';
import type { Command } from '../../exec/command.ts';
import type { IdMap } from '../../id-map.ts';
import { sealedIn, showWithoutLinks, withIds } from '../disk-program.ts';

export interface OwnedTree {
  /** Contains `rootfs/`. */
  readonly directory: string;
  /** The owner of the directory itself. */
  readonly owner: number;
  /** The ID map of the user namespace in which programs access the tree. */
  readonly ids: IdMap;
  /** The on-disk owner of the container's root's files. */
  readonly storedAs: number;
  /** The tree has a privileged container's files, so programs access it as the host's root: see `equip`. */
  readonly isHostRoot?: true;
}

/** A command that sees the files with the owners that they have inside, and has no more rights than root has there. */
export function asRootOf(tree: OwnedTree, words: readonly string[]): Command {
  const { directory, owner, ids, storedAs } = tree;
  if (tree.isHostRoot === true) return sealedIn(directory, words);
  const command = withIds(ids, words);
  // A directory that is the container's own lets its root pass as it is.
  const shown = owner === storedAs ? directory : join(directory, 'rootfs');
  return showWithoutLinks(command, shown, { base: storedAs }, ids);
}
