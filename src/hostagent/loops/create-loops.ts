import { hasFeature } from '../../api/cluster/features.ts';
import { clusterName } from '../../api/names.ts';
import { join } from 'node:path';
import { hasTunnels } from '../../api/network/network.ts';
import { cephName, isCephReady } from '../../api/storage/ceph.ts';
import { isSharedDriver } from '../../api/storage/is-shared-driver.ts';
import type { WorkQueue } from '../../runtime/work-queue.ts';
import { configFileOf } from '../storage/ceph/format-config.ts';
import { listKeysWhere, mergeKeys, ownKeys, relatedKeys } from '../../runtime/key-stream.ts';
import { watchNicNetworks, watchInstanceReferences } from './watch-instance-references.ts';
import type { AgentInformers } from '../shared/informers.ts';
import { buildRelatedKeyStreams } from './build-related-key-streams.ts';
import { createInstanceDisks } from '../agents/instance/create-instance-disks.ts';
import { killInstancesUsingDisk } from '../agents/instance/kill-instances-using-disk.ts';
import { ownerOfVolume, parseInstanceHostName } from '../shared/instance-names.ts';
import { createLeaseLoop } from '../agents/lease-agent.ts';
import { readHostFacts } from '../member/host-facts.ts';
import { createMemberAgent } from '../agents/member-agent.ts';
import type { Jobs } from '../shared/jobs.ts';
import { changeAffectsMember } from '../shared/member-part-agent.ts';
import { networkKeysForPolicyChanges } from '../network/follow-policies.ts';
import { createRecordStore } from '../shared/record-store.ts';
import { createStandbyBases } from '../standby/standby-bases.ts';
import type { StandbyRecord } from '../standby/standby-records.ts';
import { createSmartCheck } from '../storage/health/smart-check.ts';
import { createPoolAgent, type PoolRecord } from '../storage/pool-agent.ts';
import { createStaleLockCheck } from '../storage/shared/stale-locks.ts';
import { createBgpLoop } from './bgp-loop.ts';
import { createCephLoop, requeuePoolsOnCephReady } from './ceph-loop.ts';
import { createDnsNamesLoop } from './directory-loop.ts';
import { createHostPathGrantLoop } from './grant-loop.ts';
import { createImageLoop } from './image-loop.ts';
import { enqueueInstance, enqueueUncachedInstances, createInstanceLoop } from './instance-loop.ts';
import { queueOf, type LoopDeps } from './loop.ts';
import { createNetworkLoop } from './network-loop.ts';
import { createOvnLoop } from './ovn-loop.ts';
import { createSnapshotLoops } from './snapshot-loops.ts';
import { createStandbyLoop } from './standby-loop.ts';
import { createStopOrderLoop } from './stop-order-loop.ts';
import { createTrashLoops } from './trash-loop.ts';
import { createTunnelProbeLoop } from './tunnel-loop.ts';
import { createUpdateLoop } from './update-loop.ts';
import { createVolumeLoop } from './volume-loop.ts';
import { keyOfVolumeId, isVolumeId } from '../shared/volume-id.ts';
import { createWireGuardLoop, hasEncryptionChanged } from './wireguard-loop.ts';
import { createZoneLoop } from './zone-loop.ts';
import { readSpaceOf } from '../storage/space-reader.ts';

/** Creates a queue for each kind of resource on this host, with the key stream that feeds it. */
export function createLoops(
  given: Omit<LoopDeps, 'trash'>,
  informers: AgentInformers,
  jobs: Jobs,
  importJobs: Jobs,
) {
  const { clock, host, memberName } = given;
  const { places } = host;
  const poolRecords = createRecordStore<PoolRecord>(join(places.records, 'pools'));
  const standbyRecords = createRecordStore<StandbyRecord>(join(places.records, 'standbys'));
  const toldVolumes = new Map<string, readonly string[]>();
  const isImageKnown = (digest: string): boolean =>
    informers.images.list().some(({ status }) => status?.digest === digest);
  const reportsBytes = (): boolean => hasFeature(informers.clusters.get(clusterName)?.status, 'byteProgress');
  const disks = createInstanceDisks({
    reportsBytes,
    bases: createStandbyBases(standbyRecords),
    isImageKnown,
    isOrphan: (pool, volume) => toldVolumes.get(pool)?.includes(volume) === true,
    isLockStale: createStaleLockCheck(given),
    isInTrash: (volume, pool): boolean => trash.has(volume, pool),
    reclaim: (...need): Promise<boolean> => ofTrash.space.reclaim(...need),
    readSpace: (path) => readSpaceOf(host.commands, given.clock, path),
    drivers: host.storage,
    ids: host.ids,
    records: poolRecords,
    store: host.imageStore,
    offered: host.offeredDisks,
    jobs,
    onEnd: (volume) => {
      enqueueInstance(instanceQueue, ownerOfVolume(volume));
    },
    onTrouble: (pool) => poolQueue.add(pool),
    endUsers: (path, signal) =>
      killInstancesUsingDisk({ ...given, ...informers, driver: host.instances }, path, signal),
  });
  const ofTrash = createTrashLoops(given, informers, disks, {
    member: () => memberQueue.add(memberName),
    pool: (name) => poolQueue.add(name),
  });
  const { trash } = ofTrash;
  const deps = { ...given, trash };
  const ofVolumes = createVolumeLoop(deps, informers, disks, () =>
    [...toldVolumes].flatMap(([pool, ids]) =>
      isSharedDriver(informers.pools.get(pool)?.spec.driver ?? 'dir')
        ? ids.filter(isVolumeId).map((id) => ({ pool, id }))
        : [],
    ),
  );
  const ofInstances = createInstanceLoop(deps, informers, disks, ofVolumes.copies);
  const { queue: instanceQueue, strays } = ofInstances;
  const reconcilePool = createPoolAgent({
    ...deps,
    drivers: host.storage,
    records: poolRecords,
    encryption: host.encryption,
    checkSmart: createSmartCheck(host.commands, clock),
    pools: informers.pools,
    paths: host.paths,
    defaultDirectory: places.pools,
    ceph: {
      configFile: configFileOf(places.ceph),
      isReady: () => isCephReady(informers.cephClusters.get(cephName)),
    },
    hasImage: async (digest) => (await host.imageStore.find(digest)) !== undefined,
    isImageKnown,
    onSevered(volume) {
      const owner = ownerOfVolume(volume);
      if (parseInstanceHostName(owner) === undefined) ofVolumes.queue.add(keyOfVolumeId(volume));
      else enqueueInstance(instanceQueue, owner);
    },
    onVolumes(pool, all) {
      const names = all.filter((name) => !trash.has(name, pool));
      toldVolumes.set(pool, names);
      for (const id of names.filter(isVolumeId))
        if (informers.volumes.get(keyOfVolumeId(id)) === undefined) ofVolumes.queue.add(keyOfVolumeId(id));
      const owners = new Set(names.map(ownerOfVolume));
      enqueueUncachedInstances(instanceQueue, informers.instances, [...owners]);
      // A shared pool passes only orphans, and one may have the name of an instance that is placed here.
      if (!isSharedDriver(informers.pools.get(pool)?.spec.driver ?? 'dir')) return;
      for (const owner of owners) {
        strays.suspect(owner);
        enqueueInstance(instanceQueue, owner);
      }
    },
  });
  const poolQueue: WorkQueue = queueOf(deps, 'pools', 4, reconcilePool);
  const reconcileMember = createMemberAgent({
    ...deps,
    members: informers.members,
    readCluster: () => informers.clusters.get(clusterName),
    readSettings: host.readSettings,
    limitInstances: () => host.instances.limitTogether(),
    strays,
    strayVolumes: ofVolumes.strays,
    strayItems: ofTrash.strayItems,
    readFacts: async (signal) => ({
      ...(await (host.readFacts?.(signal) ?? readHostFacts(host.commands, signal))),
      encryption: await host.encryption?.readMember(signal),
      virtualMachines: await host.findAccelerator?.(),
      // A simulated host has no tunnels, so it lacks nothing.
      hasWireGuard: ((await host.wireGuard?.isInstalled(signal)) ?? true) || undefined,
    }),
  });
  const memberQueue: WorkQueue = queueOf(deps, 'members', 1, reconcileMember);

  const bgp = createBgpLoop(deps, informers, (name) => ofNetworks.queue.add(name));
  const listTunnelled = (): readonly string[] => listKeysWhere(informers.networks, hasTunnels);
  const wireGuard = createWireGuardLoop(deps, informers, () => {
    for (const name of listTunnelled()) ofNetworks.queue.add(name);
  });
  const tunnels = createTunnelProbeLoop(deps, informers, (name): void => ofNetworks.queue.add(name));
  const ofNetworks = createNetworkLoop(deps, informers, strays, bgp.agent, { ...wireGuard, ...tunnels });

  const { instanceKeys, networkKeys, memberKeys, volumeKeys } = buildRelatedKeyStreams(informers, deps);
  return {
    instances: {
      ...ofInstances,
      keys: mergeKeys(ofInstances.keys, instanceKeys, watchInstanceReferences(informers, deps)),
    },
    health: ofInstances.health,
    leases: createLeaseLoop({
      ...deps,
      informers,
      driver: host.instances,
      guard: host.guard,
      records: ofInstances.records,
      wake: (hostName) => enqueueInstance(instanceQueue, hostName),
    }),
    standbys: createStandbyLoop(deps, informers, disks, ofInstances.records, standbyRecords),
    images: createImageLoop(deps, informers, { ...ofInstances, disks }, importJobs),
    ...createSnapshotLoops(deps, informers, {
      disks,
      records: ofInstances.records,
      volumeRecords: ofVolumes.records,
    }),
    ...ofTrash.loops,
    volumes: { ...ofVolumes, keys: volumeKeys },
    pools: {
      queue: poolQueue,
      keys: mergeKeys(
        ownKeys(informers.pools, changeAffectsMember(memberName)),
        requeuePoolsOnCephReady(informers),
      ),
      records: poolRecords,
    },
    networks: {
      ...ofNetworks,
      keys: mergeKeys(
        networkKeys,
        relatedKeys(informers.clusters, (change) => (hasEncryptionChanged(change) ? listTunnelled() : [])),
        watchNicNetworks(informers, deps),
        networkKeysForPolicyChanges(informers, host.networks.bridge, clock),
      ),
    },
    ovn: createOvnLoop(deps, informers, ofNetworks),
    ceph: createCephLoop(deps, informers),
    directories: createDnsNamesLoop(deps, informers),
    bgp,
    wireGuard,
    tunnels,
    zones: createZoneLoop(deps, informers),
    grants: createHostPathGrantLoop(deps, informers),
    stopOrders: createStopOrderLoop(deps, informers),
    update: createUpdateLoop(deps, informers),
    members: { queue: memberQueue, keys: memberKeys },
  };
}
