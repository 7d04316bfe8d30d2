import { HostError } from '../../exec/host-error.ts';
import { minIdCount, maxIds, type IdMap } from '../../exec/id-map.ts';
import type { OwnedTree } from './as-container-root.ts';
import type { CopyPrivileges, TreeCopyRequirements } from './tree-copy-requirements.ts';

/** The maximum privileges with which a tree may be written. */
export interface PrivilegeLimit {
  readonly idCount: number;
  /** Allows files that only the host's root can create. Only for a tree that is stored with unshifted IDs. */
  readonly isPrivileged: boolean;
}

export const defaultPrivilegeLimit: PrivilegeLimit = { idCount: minIdCount, isPrivileged: false };

/** The first host ID of a temporary, wide ID map. It is above those of containers and OCI workspaces, so it owns no file. */
const wideBase = 30_000 * minIdCount;

/**
 * Returns the maximum privileges for a volume with these IDs. A shared volume allows all IDs, because containers with
 * any map size write to it.
 */
export function privilegeLimitOf(own: IdMap, isPrivileged: boolean): PrivilegeLimit {
  return { idCount: own.base === 0 ? maxIds : own.count, isPrivileged };
}

export function exceedsDefaultPrivileges({ idCount, isPrivileged }: PrivilegeLimit): boolean {
  return isPrivileged || idCount > minIdCount;
}

export function copyPrivilegesFor({ isPrivileged, highestId }: TreeCopyRequirements): CopyPrivileges {
  if (isPrivileged) return 'hostRoot';
  return highestId < minIdCount ? 'usual' : 'wide';
}

/** Adds the privileges needed to read the tree. An unprivileged container's own IDs suffice for any file that it created. */
export function addReadPrivileges(tree: OwnedTree, rights: CopyPrivileges): OwnedTree {
  if (rights === 'hostRoot' && tree.storedAs === 0) return { ...tree, isHostRoot: true };
  return rights === 'wide' && tree.owner === 0 ? widen(tree, maxIds) : tree;
}

/** Returns the tree with the least rights that can write such files to it. Throws `NotSupported` if they are not allowed. */
export function addWritePrivileges(
  tree: OwnedTree,
  needs: TreeCopyRequirements,
  allowance: PrivilegeLimit,
): OwnedTree {
  if (!needs.isPrivileged && needs.highestId < allowance.idCount)
    return needs.highestId < tree.ids.count ? tree : widen(tree, allowance.idCount);
  if (allowance.isPrivileged) return { ...tree, isHostRoot: true };
  const limit = needs.isPrivileged
    ? 'which is kept only for a privileged container, within its cluster'
    : `and the target has only ${allowance.idCount} IDs (security.idmap.size)`;
  const advice = 'change or remove the file, and delete any snapshots that contain it';
  const remedy = needs.isPrivileged ? advice : `give the target more with that setting, or ${advice}`;
  throw new HostError('NotSupported', `${needs.cause}, ${limit}; ${remedy}`);
}

/** Adds all allowed privileges, for files that are not known in advance. Returns `tree` itself if it already has them. */
export function addAllPrivileges(tree: OwnedTree, { idCount, isPrivileged }: PrivilegeLimit): OwnedTree {
  if (isPrivileged) return { ...tree, isHostRoot: true };
  return idCount > tree.ids.count ? widen(tree, idCount) : tree;
}

function widen(tree: OwnedTree, count: number): OwnedTree {
  return { ...tree, ids: { base: wideBase, count } };
}
