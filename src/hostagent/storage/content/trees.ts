import type { IdMap } from '../../id-map.ts';
import type { IdBook } from '../id-book.ts';
import type { UnpackTools } from './unpack-image.ts';

/** What differs between backends that keep each volume, and each snapshot, as a folder of its own. */
export interface Trees {
  /** A copy costs nothing: images are unpacked once, and volumes are copies of that. */
  readonly areCopiedAtOnce: boolean;
  /** Other members work there too. What is half made may be theirs, so it is no leftover, and goes with its volume. */
  readonly areShared?: true;
  /** The user that files of a container's root are stored with. */
  rootOf(ids: IdMap): number;
  /** A new folder that holds nothing, and that nobody else may enter. */
  make(folder: string, signal: AbortSignal): Promise<void>;
  /**
   * A new folder with what another one holds, which may be in use, for the container that has these ids. It may share files with
   * `replaced`, which nothing uses and whose place it is to take.
   */
  copy(from: string, folder: string, ids: IdMap, signal: AbortSignal, replaced?: string): Promise<void>;
  /** Also of one that is not there. */
  remove(folder: string, signal: AbortSignal): Promise<void>;
  /** In one step, or else not at all: then it answers false. */
  removeAtOnce?(folder: string, signal: AbortSignal): Promise<boolean>;
  /** Undefined: as much as there is. */
  limit(folder: string, sizeBytes: number | undefined, signal: AbortSignal): Promise<void>;
  /** Where not every pool can `limit`: fails as that would, and leaves the tree without a limit. */
  tryLimit?(folder: string, signal: AbortSignal): Promise<void>;
}

export interface TreeDriverDeps extends UnpackTools {
  readonly trees: Trees;
  readonly idMap: IdMap;
  readonly ids: IdBook;
}

export interface TreeDriver extends TreeDriverDeps {
  /** Drafts that are being filled or removed at this moment: they look like leftovers and are none. */
  readonly beingMade: Set<string>;
  /** Images that are being unpacked, to be kept, by the paths that they will have. */
  readonly unpacking: Map<string, Promise<void>>;
  /** Uids of pools whose folders this process has let containers pass: an earlier release may have made them. */
  readonly passable: Set<string>;
}
