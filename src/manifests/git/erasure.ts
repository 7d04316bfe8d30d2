import type { KubernetesObject } from '../../api/meta.ts';

/** What a write would erase. */
export interface DataLoss {
  readonly text: string;
  /**
   * Set if the write deletes an unplaced instance. That has no disk yet but may get one at any moment, so the write is
   * withheld, but only until the fetch has ended.
   */
  readonly hasNoDiskYet?: true;
  /** Only the root disks of sets with the strategy Replace are erased. */
  readonly isDisposable?: boolean;
}

/** A write that would erase data. */
export interface Erasure {
  readonly action: 'Apply' | 'Delete';
  /** The kind, namespace and name of the object to write. */
  readonly object: string;
  readonly live: KubernetesObject | undefined;
  readonly loss: DataLoss;
}

export interface WithheldErasure extends Erasure {
  /** The number of fetches that had begun when the object was first seen in this state. */
  readonly seenAfterFetch: number;
  readonly cause: 'awaitsFetch' | 'fetchFailed' | 'held' | 'notNewest';
}
