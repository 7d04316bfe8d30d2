import { join } from 'node:path';
import type { Command } from '../../exec/command.ts';
import type { IdMap } from '../../id-map.ts';
import { sealedIn, showWithoutLinks, withIds } from '../disk-program.ts';

export interface OwnedTree {
  /** Has `rootfs/` in it. */
  readonly folder: string;
  /** The user that the folder itself belongs to. */
  readonly owner: number;
  /** Of the user namespace in which programs work on it. */
  readonly ids: IdMap;
  /** The user that files of the container's root are stored with. */
  readonly storedAs: number;
  /** It holds files of a privileged container, so programs work on it as root of the host: see `equip`. */
  readonly isHostRoot?: true;
}

/** A command that sees the files with the owners that they have inside, and has no more rights than root has there. */
export function asRootOf(tree: OwnedTree, words: readonly string[]): Command {
  const { folder, owner, ids, storedAs } = tree;
  if (tree.isHostRoot === true) return sealedIn(folder, words);
  const command = withIds(ids, words);
  // A folder that is the container's own lets its root pass as it is.
  const shown = owner === storedAs ? folder : join(folder, 'rootfs');
  return showWithoutLinks(command, shown, { base: storedAs }, ids);
}
