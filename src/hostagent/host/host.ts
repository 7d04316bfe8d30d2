import { join } from 'node:path';
import type { Image } from '../../api/generated/image.ts';
import type { Clock } from '../../base/clock.ts';
import type { HostSettings } from '../../base/host-checks/check-host-settings.ts';
import { findLxcfsDirectory } from '../../base/lxcfs.ts';
import { readHostSettings } from '../../base/host-checks/read-host-settings.ts';
import { CephHost } from '../ceph/ceph-host.ts';
import type { CommandRunner } from '../exec/command.ts';
import { createSessionRunner } from '../exec/session-runner.ts';
import { removeStaleTempFiles } from '../exec/remove-stale-temp-files.ts';
import { createHostPathSymlinkGuard, type HostPathSymlinkGuard } from '../shared/host-paths.ts';
import { createAgentDirectories, type HostAgentPaths } from '../shared/host-agent-paths.ts';
import { createCompressor } from '../image/compress.ts';
import { createImageUnifier, type UnifyImage } from '../image/unified/unify-image.ts';
import { createImageStore, type ImageStore } from '../image/image-store.ts';
import type { ImageSource } from '../image/import-image.ts';
import { type HostEncryption, createHostEncryption } from '../system/host-encryption.ts';
import type { HostFacts } from '../member/host-facts.ts';
import { createRegistryFinder, type FindInRegistry } from '../image/oci/pull-image.ts';
import { removePullWorkspace } from '../image/oci/pull-workspace.ts';
import { listDirectory } from '../exec/list-directory.ts';
import { createLxcDriver } from '../instance/lxc/lxc-driver.ts';
import { readInstanceHost } from '../instance/instance-host.ts';
import type { InstanceDriver } from '../instance/driver.ts';
import type { ReportProgress } from '../shared/jobs.ts';
import type { LeaseWatchdog } from '../lease/guard.ts';
import { createWatchdogProcess } from '../lease/process-guard.ts';
import { createBridgeDriver } from '../network/bridge/bridge-driver.ts';
import { createParentDrivers } from '../network/parent/parent-driver.ts';
import type { NetworkDrivers } from '../network/network-agent.ts';
import { createOvnDriver } from '../network/ovn/ovn-driver.ts';
import { WireGuardDevice } from '../network/wireguard/wireguard-device.ts';
import { OvnHost } from '../ovn/ovn-host.ts';
import { createRecordStore } from '../shared/record-store.ts';
import { createIdRangeAllocator, type IdRangeAllocator } from '../storage/id-range-allocator.ts';
import { createBtrfsDriver } from '../storage/btrfs/btrfs-driver.ts';
import { createCephDriver } from '../storage/ceph/ceph-driver.ts';
import { createCephfsDriver } from '../storage/ceph/fs/cephfs-driver.ts';
import { createDirDriver } from '../storage/dir/dir-driver.ts';
import { createLvmDriver } from '../storage/lvm/lvm-driver.ts';
import { createNfsDriver } from '../storage/nfs/nfs-driver.ts';
import { OfferedDisks } from '../storage/offered-disks.ts';
import { createPoolFiles } from '../storage/pool-files.ts';
import { withHungDiskGuard } from '../storage/guard-driver.ts';
import type { StorageDrivers } from '../storage/locate-pool.ts';
import { createZfsDriver } from '../storage/zfs/zfs-driver.ts';
import { fillFromDirectory, type DirectoryCopyRequest } from '../storage/transfer/fill-from-directory.ts';
import { receiveFromPeer, type PeerReceiveOptions } from '../storage/transfer/peer-rsync.ts';
import type { VirtualAddressDriver } from '../virtual-address/driver.ts';
import { createKeepalivedDriver } from '../virtual-address/keepalived-driver.ts';
import { combineInstanceDrivers } from '../instance/combine-instance-drivers.ts';
import { cgroupBaseOf, listCgroupRoots } from '../cgroup/cgroup-places.ts';
import { MemberCgroup } from '../cgroup/member-cgroup.ts';
import {
  createAcceleratorFinder,
  findVmUnsupportedReason,
  probeAccelerator,
} from '../instance/qemu/find-accelerator.ts';
import type { Accelerator } from '../instance/qemu/cpu/cpu-model.ts';
import { createQemuDriver } from '../instance/qemu/qemu-driver.ts';
import { ZoneServer } from '../zone/zone-server.ts';
import { BgpSpeaker } from '../bgp/bgp-speaker.ts';
import {
  createBlockingFirewallFinder,
  type FindBlockingFirewalls,
} from '../network/foreign/foreign-firewalls.ts';
import type { PackageAndPowerControl } from '../update/host-system.ts';

/**
 * `real` manages this host. `sim` only simulates it, for tests. `isolated` is the simulation for users' manifests, which also
 * leaves alone the servers, programs and paths that they name.
 */
export type DriverFamily = 'isolated' | 'real' | 'sim';

export interface HostDeps {
  readonly commands: CommandRunner;
  readonly clock: Clock;
  readonly dataDir: string;
  readonly lxcfsDirectory?: string;
}

/** The drivers through which the agent manages this host. Tests pass other drivers. */
export interface Host {
  readonly commands: CommandRunner;
  /** The drivers change this process's own kernel, whose events are watched. Absent where they are simulated. */
  readonly hasKernel?: true;
  readonly storage: StorageDrivers;
  readonly networks: NetworkDrivers;
  /** The local OVN chassis. Absent where networks are simulated. */
  readonly ovn?: OvnHost;
  /** The interface that encrypts tunnels. Absent where networks are simulated. */
  readonly wireGuard?: WireGuardDevice;
  /** The local Ceph daemons. Absent where storage is simulated. */
  readonly ceph?: CephHost;
  readonly instances: InstanceDriver;
  /** The host's cgroup version. A hybrid layout counts as v1. Absent where instances are simulated. */
  readonly cgroupVersion?: 'v1' | 'v2' | undefined;
  /** Returns the accelerator for VMs, or undefined if VMs cannot run. */
  readonly findAccelerator?: () => Promise<Accelerator | undefined>;
  /** Replaces apt and systemd in an upgrade. Present only in the generated histories. */
  readonly packages?: PackageAndPowerControl;
  readonly guard: LeaseWatchdog;
  readonly imageStore: ImageStore;
  readonly offeredDisks: OfferedDisks;
  /** Absent where instances are simulated. */
  readonly unifyImage?: UnifyImage;
  /** Looks up images in OCI registries. Absent where instances are simulated. */
  readonly findInRegistry?: FindInRegistry;
  /** Replaces the download of an image. Present only on an isolated host. */
  readonly openPlaceholder?: (image: Image) => ImageSource;
  /** Replaces the inspection of this host. Present only on an isolated host. */
  readonly readFacts?: (signal: AbortSignal) => Promise<HostFacts>;
  readonly virtualAddress: VirtualAddressDriver;
  readonly zones: ZoneServer;
  readonly bgp: BgpSpeaker;
  /** Finds other firewalls that block a bridge. Absent where networks are simulated. */
  readonly findObstacles?: FindBlockingFirewalls;
  /** Absent where storage is simulated. */
  readonly encryption?: HostEncryption;
  /** Reads the host's settings for the Member's status. Absent where instances are simulated. */
  readonly readSettings?: (signal: AbortSignal) => Promise<HostSettings>;
  readonly places: HostAgentPaths;
  /** Guards host paths against symlinks that instances have created. Absent where instances are simulated. */
  readonly paths?: HostPathSymlinkGuard;
  /** Copies a host directory into a volume. Absent where volumes have no files. */
  readonly fill?: (
    filling: DirectoryCopyRequest,
    report: ReportProgress,
    signal: AbortSignal,
  ) => Promise<boolean>;
  /** Receives a volume by rsync from a peer outside the cluster. Absent where volumes have no files. */
  readonly receiveFromPeer?: (reception: PeerReceiveOptions, signal: AbortSignal) => AsyncIterable<Buffer>;
  /** The allocator of the volumes' user ID ranges. Absent where volumes have no owners. */
  readonly ids?: Pick<IdRangeAllocator, 'hold' | 'release' | 'share'>;
}

/** Creates the production host. Throws a descriptive error if the host lacks a prerequisite for containers. */
export async function createHost(deps: HostDeps): Promise<Host> {
  const { commands, clock, dataDir, lxcfsDirectory = findLxcfsDirectory() } = deps;
  const lxcHost = await readInstanceHost();
  const places = await createAgentDirectories(dataDir);
  const imageStore = createImageStore({ commands, directory: places.images });
  await imageStore.removeLeftovers();
  // Errors are ignored: a leftover temporary file is harmless, and must not prevent the agent from starting.
  await Promise.allSettled([places.networks, places.ports, places.records].map(removeStaleTempFiles));
  const pulls = await listDirectory(places.pulls);
  await Promise.allSettled(pulls.map((name) => removePullWorkspace(commands, join(places.pulls, name))));
  const ids = createIdRangeAllocator(lxcHost.idMap, createRecordStore(join(places.records, 'ids')));
  const sessions = createSessionRunner(commands, places.sessions);
  const trees = {
    commands,
    clock,
    sessions,
    files: createPoolFiles(commands, places.grants),
    idMap: lxcHost.idMap,
    ids,
  };
  const cgroup = new MemberCgroup(cgroupBaseOf(places.instances), listCgroupRoots);
  const ofBoth = { commands, sessions, clock, cgroup, host: lxcHost, portsDirectory: places.ports };
  const accelerator = createAcceleratorFinder(clock, () => probeAccelerator(commands, places.machines));
  const ovn = new OvnHost({ commands, clock, directory: places.ovn });
  return {
    commands,
    hasKernel: true,
    places,
    paths: createHostPathSymlinkGuard(commands, places.grants),
    imageStore,
    offeredDisks: new OfferedDisks(),
    cgroupVersion: lxcHost.cgroups.memory,
    encryption: createHostEncryption(commands, dataDir, places.ceph),
    readSettings: (signal) =>
      readHostSettings(dataDir, lxcfsDirectory, (program, args, timeoutMs) =>
        commands.run({ program, args, timeoutMs }, signal),
      ),
    unifyImage: createImageUnifier({
      commands,
      compress: createCompressor(sessions),
      directory: places.images,
    }),
    findInRegistry: createRegistryFinder({ commands, sessions, clock, directory: places.pulls }),
    ids,
    fill: (...given) => fillFromDirectory(trees, ...given),
    receiveFromPeer: (...given) => receiveFromPeer(trees, ...given),
    guard: createWatchdogProcess({ commands, clock, directory: places.instances }),
    virtualAddress: createKeepalivedDriver({ commands, clock, directory: places.virtualAddress }),
    bgp: new BgpSpeaker(commands, clock, places),
    findObstacles: createBlockingFirewallFinder(commands, clock),
    zones: new ZoneServer(commands, clock, places.zones),
    storage: {
      btrfs: withHungDiskGuard(createBtrfsDriver({ ...trees, directory: places.pools }), clock),
      ceph: withHungDiskGuard(
        createCephDriver({
          ...trees,
          directory: places.pools,
          mappingsDirectory: join(places.records, 'rbd'),
        }),
        clock,
      ),
      cephfs: withHungDiskGuard(createCephfsDriver({ ...trees, directory: places.pools }), clock),
      dir: withHungDiskGuard(createDirDriver({ ...trees, directory: places.pools }), clock),
      lvm: withHungDiskGuard(createLvmDriver({ ...trees, directory: places.pools }), clock),
      nfs: withHungDiskGuard(
        createNfsDriver({
          ...trees,
          directory: places.pools,
          mappingsDirectory: join(places.records, 'nfs'),
        }),
        clock,
      ),
      zfs: withHungDiskGuard(createZfsDriver({ ...trees, directory: places.pools }), clock),
    },
    ceph: new CephHost({ commands, clock, directory: places.ceph }),
    ovn,
    wireGuard: new WireGuardDevice(commands, places.wireGuard),
    networks: {
      ...createParentDrivers({ commands, clock, directory: places.networks, portsDirectory: places.ports }),
      ovn: createOvnDriver({ ovn, directory: places.networks, portsDirectory: places.ports }),
      bridge: createBridgeDriver({
        commands,
        clock,
        directory: places.networks,
        portsDirectory: places.ports,
      }),
    },
    instances: combineInstanceDrivers(
      await createLxcDriver({ ...ofBoth, ranges: ids, lxcfsDirectory, directory: places.instances }),
      await createQemuDriver({
        ...ofBoth,
        directory: places.machines,
        networksDirectory: places.networks,
        findAccelerator: accelerator,
      }),
    ),
    findAccelerator: async () => (findVmUnsupportedReason() === undefined ? accelerator() : undefined),
  };
}
