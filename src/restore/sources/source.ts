import type { Image } from '../../api/generated/image.ts';
import type { Snapshot } from '../../api/generated/snapshot.ts';
import type { ClusterFacts, PlannedDisk, RestorePlan, InstanceOrVolume } from '../plan/restore-plan.ts';
import type { Item } from './read-contents.ts';

/** Has the target's member read the disk with this UID, for as long as `wait` lasts. Returns false if it has to be staged. */
export type StreamDisk = (
  target: InstanceOrVolume | Snapshot,
  uid: string,
  wait: (signal: AbortSignal) => Promise<unknown>,
) => Promise<boolean>;

/** Where the disks of a restore come from: a backup, a client's upload, an export or the trash. */
export interface RestoreSource {
  /** Sends the item's content to the Image. */
  readonly fill: (image: Image, item: Item) => Promise<void>;
  /** Present if a member can read a disk by itself, which needs no Image. */
  readonly stream?: StreamDisk | undefined;
  /** Creates a new instance or volume on the source's own disk. Returns false if the disk has to be copied instead. */
  readonly handOver?: (planned: PlannedDisk) => Promise<boolean>;
  /**
   * Is called with each state of an object that is created from staged Images. From the first call on, the members can
   * finish without this job.
   */
  readonly follow?: (seen: Snapshot | InstanceOrVolume) => void;
}

/** A source that also has the objects, and can be planned again when the cluster has changed. */
export interface PlanningSource extends RestoreSource {
  readonly plan: (cluster: ClusterFacts) => Promise<RestorePlan> | RestorePlan;
}
