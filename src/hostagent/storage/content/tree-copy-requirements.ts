/** The privileges and format needed to copy a tree completely. */
export interface TreeCopyRequirements {
  /** The highest ID among owners, groups and ACL entries, as the container sees them. 0 if there can be none above 65535. */
  readonly highestId: number;
  /** The tree has a file that only a privileged container can create, and only root of the host can copy. */
  readonly isPrivileged: boolean;
  /** The tree has a long path or a file flag, which neither cp nor rsync can copy. */
  readonly needsArchive: boolean;
  /** Names the file that needs the most privileges, for an error message. */
  readonly cause: string;
}

/**
 * The privileges with which a tree is copied. `usual` is a user namespace with the IDs of the tree's container, `wide` is a user
 * namespace with `maxIds` IDs, and `hostRoot` is the host's root.
 */
export type CopyPrivileges = 'hostRoot' | 'usual' | 'wide';
