import type { Namespace } from '../../api/builtin.ts';
import type { Cluster } from '../../api/generated/cluster.ts';
import type { Image } from '../../api/generated/image.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { Member } from '../../api/generated/member.ts';
import type { NetworkPort } from '../../api/generated/network-port.ts';
import type { Network } from '../../api/generated/network.ts';
import type { Profile } from '../../api/generated/profile.ts';
import type { Snapshot } from '../../api/generated/snapshot.ts';
import type { Restriction } from '../../api/generated/restriction.ts';
import type { StoragePool } from '../../api/generated/storage-pool.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import type { Informer } from '../../runtime/informer.ts';
import type { AgentTools } from '../shared/agent-tools.ts';
import type { EnforcedHostState } from '../drift/enforced-host-state.ts';
import type { InstanceDriver } from './driver.ts';
import type { HealthMonitor } from './health/health-monitor.ts';
import type { SecretAndConfigMapWatches } from './inputs/input-sources.ts';
import type { InstanceDisks } from './disk/instance-disks.ts';
import type { InstanceRecords } from '../storage/instance-records.ts';
import type { ConnectionDrainer } from './drain/drains.ts';
import type { LivenessProbes } from './liveness/liveness-probes.ts';

export interface InstanceInformers {
  /** The instances placed on this member. */
  readonly instances: Informer<Instance>;
  /** The instances that are moving to or from this member. */
  readonly arriving: Informer<Instance>;
  readonly leaving: Informer<Instance>;
  readonly images: Informer<Image>;
  readonly restrictions: Informer<Restriction>;
  readonly profiles: Informer<Profile>;
  readonly pools: Informer<StoragePool>;
  /** The snapshots on this member. */
  readonly snapshots: Informer<Snapshot>;
  /** The volumes on this member. */
  readonly volumes: Informer<StorageVolume>;
  /** The volumes that every member can use. */
  readonly clusterVolumes: Informer<StorageVolume>;
  readonly networks: Informer<Network>;
  /** The ports of the whole cluster. */
  readonly ports: Informer<NetworkPort>;
  readonly clusters: Informer<Cluster>;
  readonly namespaces: Informer<Namespace>;
  /** Contains only this member. */
  readonly members: Informer<Member>;
}

/** The dependencies that most reconcile steps share. A step adds those that only it needs to its own type. */
interface InstanceTools extends AgentTools {
  readonly driver: InstanceDriver;
  readonly disks: InstanceDisks;
  readonly inputSources: SecretAndConfigMapWatches;
  readonly records: InstanceRecords;
  /** Undefined where instances are simulated. */
  readonly kept: EnforcedHostState | undefined;
  readonly health: HealthMonitor;
  readonly drains: ConnectionDrainer;
  readonly liveness: LivenessProbes;
  /** Requeues an instance, by its name on this host. */
  readonly wake: (hostName: string) => void;
}

export type PickTools<Name extends keyof InstanceTools> = Pick<InstanceTools, Name>;

export interface PickInformers<Name extends keyof InstanceInformers> {
  readonly informers: Pick<InstanceInformers, Name>;
}
