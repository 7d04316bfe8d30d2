import type { Namespace } from '../../api/builtin.ts';
import type { Cluster } from '../../api/generated/cluster.ts';
import type { Image } from '../../api/generated/image.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { Member } from '../../api/generated/member.ts';
import type { NetworkPort } from '../../api/generated/network-port.ts';
import type { Network } from '../../api/generated/network.ts';
import type { Profile } from '../../api/generated/profile.ts';
import type { Snapshot } from '../../api/generated/snapshot.ts';
import type { StoragePool } from '../../api/generated/storage-pool.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import type { Informer } from '../../runtime/informer.ts';
import type { AgentTools } from '../agent-tools.ts';
import type { DeviceDrivers } from '../device/attach-device.ts';
import type { KeptTemplates } from '../image/template/kept-templates.ts';
import type { Arrivals } from '../move/arrivals.ts';
import type { OpenLinkedSource, OpenRemoteSource } from '../transfer/remote-source.ts';
import type { Guard } from '../lease/guard.ts';
import type { VolumeCopies } from '../volume/volume-copies.ts';
import type { BootOrder } from './start/boot-order.ts';
import type { InstanceDriver } from './driver.ts';
import type { FindHeirObstacle } from './start/heirs.ts';
import type { InstanceDisks } from './disk/instance-disks.ts';
import type { InstanceRecords } from './instance-records.ts';
import type { OwnReports } from './status/own-reports.ts';
import type { ReadyProbes } from './status/ready-probes.ts';
import type { RestartPolicy } from './start/restart-policy.ts';
import type { StrayList } from './strays/stray-list.ts';

export interface InstanceInformers {
  /** The instances placed on this member. */
  readonly instances: Informer<Instance>;
  /** The instances that are moving to or from this member. */
  readonly arriving: Informer<Instance>;
  readonly leaving: Informer<Instance>;
  readonly images: Informer<Image>;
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

export interface InstanceAgentDeps extends AgentTools {
  readonly informers: InstanceInformers;
  readonly driver: InstanceDriver;
  readonly cgroupVersion?: 'v1' | 'v2' | undefined;
  readonly guard: Pick<Guard, 'list' | 'nowMs'>;
  readonly disks: InstanceDisks;
  readonly records: InstanceRecords;
  readonly templates: Pick<KeptTemplates, 'find'>;
  readonly ownReports: OwnReports;
  readonly arrivals: Arrivals;
  readonly volumeCopies: Pick<VolumeCopies, 'receive'>;
  readonly openRemoteSource: OpenRemoteSource;
  readonly openLinkedSource: OpenLinkedSource;
  readonly findHeirObstacle: FindHeirObstacle;
  readonly strays: StrayList;
  readonly restarts: RestartPolicy;
  readonly devices: DeviceDrivers;
  readonly bootOrder: BootOrder;
  readonly readyProbes: ReadyProbes;
  /** Requeues an instance, by its name on this host. */
  readonly wake: (hostName: string) => void;
}
