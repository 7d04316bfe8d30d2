import type { Instance } from '../../api/generated/instance.ts';
import type { Member } from '../../api/generated/member.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import type { PlacementDeps } from '../instance/placement.ts';

export interface MoveDeps extends Pick<PlacementDeps, 'assume' | 'findPlace'> {
  readonly getMember: (name: string) => Member | undefined;
  readonly isResolvable: (instance: Instance) => boolean;
  readonly movesLive: (instance: Instance) => boolean;
  /** Whether one of the instance's networks is Pending on that member, as OVN networks are after each start of musterd. */
  readonly awaitsNetwork: (instance: Instance, member: string) => boolean;
  /** Returns the volumes that would move with the instance. */
  readonly listCarried: (instance: Instance) => readonly StorageVolume[];
  /** Returns the instance's volumes in shared pools. */
  readonly listShared: (instance: Instance) => readonly StorageVolume[];
  /** Returns the root disk's new pool, if the disk enters or leaves a shared pool. */
  readonly findNewPool: (instance: Instance) => string | undefined;
  readonly getVolume: (name: string) => StorageVolume | undefined;
  /** Looks up an instance in the same namespace. */
  readonly getInstance: (name: string) => Instance | undefined;
  readonly nowMs: () => number;
  /** Set by `muster plan`, which reports a move even if the move has to wait for its turn. */
  readonly isForecast?: boolean;
}
