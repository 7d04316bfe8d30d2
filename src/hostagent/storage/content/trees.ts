import type { IdMap } from '../../exec/id-map.ts';
import type { VolumeWriters } from '../driver.ts';
import type { IdRangeAllocator } from '../id-range-allocator.ts';
import type { UnpackTools } from './unpack-image.ts';

/** The interface of a backend that stores each volume and snapshot as a directory. */
export interface DirectoryTreeBackend {
  /** Whether copies are instant. If so, an image is unpacked once and volumes are copied from it. */
  readonly areCopiedAtOnce: boolean;
  /** Other members use the pool too. An unfinished directory may be theirs, so it is removed only with its volume. */
  readonly areShared?: true;
  /** A container can create subvolumes, which a copy of its files has to recreate. */
  readonly hasSubvolumes?: true;
  /** Returns the on-disk owner of a container's root's files. */
  rootOf(ids: IdMap): number;
  /** Creates an empty, private directory. With `isForDisk`, it will hold the disk of a VM or block volume. */
  make(directory: string, signal: AbortSignal, isForDisk?: boolean): Promise<void>;
  /**
   * Copies a directory, which may be in use, for the container with these IDs. The copy may share files with
   * `replaced`, the unused tree that it will replace.
   */
  copy(from: string, directory: string, ids: IdMap, signal: AbortSignal, replaced?: string): Promise<void>;
  /** Like `copy`, for a backend that does most of the work without pausing the writers. */
  capture?(
    from: string,
    directory: string,
    ids: IdMap,
    writers: VolumeWriters,
    signal: AbortSignal,
  ): Promise<void>;
  /** Returns the bytes that the tree shares with no other. Absent if trees share nothing. */
  measureOwn?(directory: string, signal: AbortSignal): Promise<number>;
  /** Succeeds if the directory does not exist. */
  remove(directory: string, signal: AbortSignal): Promise<void>;
  /** Removes the tree atomically, or returns false and removes nothing. */
  removeAtOnce?(directory: string, signal: AbortSignal): Promise<boolean>;
  /** Sets the size limit. Undefined removes it. */
  limit(directory: string, sizeBytes: number | undefined, signal: AbortSignal): Promise<void>;
  /** For backends whose pools may lack quotas: fails if `limit` would, and leaves the tree unlimited. */
  tryLimit?(directory: string, signal: AbortSignal): Promise<void>;
}

export interface TreeDriverDeps extends UnpackTools {
  readonly trees: DirectoryTreeBackend;
  readonly idMap: IdMap;
  readonly ids: IdRangeAllocator;
}

export interface TreeDriver extends TreeDriverDeps {
  /** Temporary directories that are being filled or removed, and must not be cleaned up as leftovers. */
  readonly beingMade: Set<string>;
  /** The images that are being unpacked into the cache, by their final paths. */
  readonly unpacking: Map<string, Promise<void>>;
  /** The uids of the pools whose directories this process has made traversable. An earlier release may have created them. */
  readonly passable: Set<string>;
}
