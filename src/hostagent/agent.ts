import { machine } from 'node:os';
import { join } from 'node:path';
import { clusterSettings } from '../api/defaults.ts';
import type { FeatureLevels } from '../api/feature-level.ts';
import type { Instance } from '../api/generated/instance.ts';
import { clusterName } from '../api/names.ts';
import { formatKey, keyOf } from '../api/resource.ts';
import { isAborted, pause } from '../runtime/backoff.ts';
import type { Informer } from '../runtime/informer.ts';
import { mergeKeys, ownKeys } from '../runtime/key-stream.ts';
import { createWorkQueue, type WorkQueue } from '../runtime/work-queue.ts';
import type { AgentTools, Reconcile } from './agent-tools.ts';
import { createDiskDriver } from './device/disk.ts';
import { createNicDriver } from './device/nic-driver.ts';
import { createNodeDriver } from './device/node.ts';
import { createProxyDriver } from './device/proxy.ts';
import type { Host } from './host.ts';
import { createImageAgent, type FetchContent } from './image/image-agent.ts';
import { createImportJobs } from './image/import-jobs.ts';
import { createSourceOpener } from './image/open-source.ts';
import { publishSnapshot } from './image/publish-snapshot.ts';
import type { Uploads } from './image/uploads.ts';
import { createInformers, followRelations, type AgentInformers, type InformerFactory } from './informers.ts';
import { hasPortsOn, listNetworkHosts } from './instance/network-ports.ts';
import { createBootOrder, listBootEntries } from './instance/boot-order.ts';
import { createInstanceAgent } from './instance/instance-agent.ts';
import { createInstanceDisks, type InstanceDisks } from './instance/instance-disks.ts';
import { createInstanceRecords, type InstanceRecords } from './instance/instance-records.ts';
import { instanceHostName, ownerOfVolume, parseInstanceHostName } from './instance/names.ts';
import { OwnReports } from './instance/own-reports.ts';
import { createReadyProbes } from './instance/ready-probes.ts';
import { createRestartPolicy } from './instance/restart-policy.ts';
import { createStrayList, type StrayList } from './instance/stray-list.ts';
import { createLeaseLoop } from './lease/lease-agent.ts';
import { readHostFacts } from './member/host-facts.ts';
import type { DatabaseDisk } from './member/database-disk.ts';
import { createMemberAgent } from './member/member-agent.ts';
import { Arrivals } from './move/arrivals.ts';
import { createNetworkAgent, type NetworkRecord } from './network/network-agent.ts';
import { createJobs, type Jobs } from './jobs.ts';
import { concernsPartOf } from './member-part-agent.ts';
import { createRecordStore } from './record-store.ts';
import { createSnapshotAgent } from './snapshot/snapshot-agent.ts';
import { createStandbyAgent } from './standby/standby-agent.ts';
import type { StandbyRecord } from './standby/standby-records.ts';
import { createSmartCheck } from './storage/health/smart-check.ts';
import { createPoolAgent, type PoolRecord } from './storage/pool-agent.ts';
import type { OpenRemoteSource } from './transfer/remote-source.ts';
import { createVolumeAgent } from './volume/volume-agent.ts';
import { VolumeCopies } from './volume/volume-copies.ts';
import { keyOfVolumeId } from './volume/volume-id.ts';
import type { VolumeRecord } from './volume/volume-record.ts';
import { createVirtualAddressAgent } from './virtual-address/virtual-address-agent.ts';

export interface HostAgentDeps extends AgentTools {
  readonly host: Host;
  /** Of musterd. */
  readonly version: string;
  readonly featureLevels: FeatureLevels;
  readonly createInformer: InformerFactory;
  readonly fetchContent: FetchContent;
  readonly openRemoteSource: OpenRemoteSource;
  readonly uploads: Uploads;
  /** Whether the API of this member answers `/readyz` with 200. */
  readonly isReady: (signal: AbortSignal) => Promise<boolean>;
  /** Absent where there is no database to look after. */
  readonly databaseDisk?: DatabaseDisk;
  /** Gets the agent's view of the pools, which also answers while the cluster does not. */
  readonly sharePools?: (pools: AgentInformers['pools']) => void;
}

const longestPassMs = 20 * 60_000; // fetching a large image
// Each of them keeps a disk or a processor busy.
const longJobs = 4;
const leftoversRetryMs = 10_000;

/**
 * Makes this host match the objects that are assigned to it, until the signal aborts and the last look has ended. What runs
 * on the host is taken over as it is, nothing is touched before the API has answered, and instances run on afterwards.
 */
export async function runHostAgent(deps: HostAgentDeps, signal: AbortSignal): Promise<void> {
  const { host, logger, memberName } = deps;
  const informers = createInformers(deps.createInformer, memberName);
  for (const informer of Object.values(informers)) informer.start(signal);
  deps.sharePools?.(informers.pools);
  // While the cluster is led by an earlier release it does not know these kinds, or moves.
  const {
    remotes: _remotes,
    snapshots: _snapshots,
    volumes: _volumes,
    clusterVolumes: _clusterVolumes,
    arriving: _arriving,
    leaving: _leaving,
    standbys: _standbys,
    ...needed
  } = informers;
  await Promise.race([
    Promise.all(Object.values(needed).map(({ synced }) => synced)),
    new Promise((resolve) => {
      signal.addEventListener('abort', resolve, { once: true });
    }),
  ]);
  if (signal.aborted) return;
  const jobs = createJobs({ mostAtOnce: longJobs, clock: deps.clock, signal });
  const importJobs = createImportJobs(signal);
  const arrivals = new Arrivals(deps.clock, signal);
  const fetches = new Arrivals(deps.clock, signal);
  const loops = createLoops({ ...deps, arrivals, fetches }, informers, jobs, importJobs);
  for (const { queue, keys } of Object.values(loops)) keys.feed(queue, signal);
  host.instances.watchExits((hostName) => {
    addInstance(loops.instances.queue, hostName);
  }, signal);
  const unsubscribe = deps.databaseDisk?.subscribe(() => loops.members.queue.add(memberName));
  loops.instances.strays.subscribe(() => {
    loops.members.queue.add(memberName);
    for (const network of informers.networks.list()) loops.networks.queue.add(keyOf(network));
  });
  signal.addEventListener('abort', () => unsubscribe?.(), { once: true });
  logger.info({ member: memberName }, 'the host agent works');
  await Promise.all([
    addLeftovers(deps, loops, signal),
    ...Object.values(loops).map(({ queue }) => queue.run(signal)),
  ]);
  await Promise.all([jobs.ended(), importJobs.ended(), arrivals.ended(), fetches.ended()]);
  // Another member may have the address at once, and not only when this one has been silent for long enough.
  await host.virtualAddress.sayNotReady();
}

type LoopDeps = HostAgentDeps & {
  readonly arrivals: Arrivals;
  /** Of standby copies: no move waits behind them. */
  readonly fetches: Arrivals;
};

function createLoops(deps: LoopDeps, informers: AgentInformers, jobs: Jobs, importJobs: Jobs) {
  const { clock, host, memberName, uploads } = deps;
  const { places } = host;
  const poolRecords = createRecordStore<PoolRecord>(join(places.records, 'pools'));
  const toldVolumes = new Map<string, readonly string[]>();
  const disks = createInstanceDisks({
    isOrphan: (pool, volume) => toldVolumes.get(pool)?.includes(volume) === true,
    drivers: host.storage,
    ids: host.ids,
    records: poolRecords,
    store: host.imageStore,
    jobs,
    onEnd: (volume) => {
      addInstance(instanceQueue, ownerOfVolume(volume));
    },
    onTrouble: (pool) => poolQueue.add(pool),
  });
  const ofVolumes = createVolumeLoop(deps, informers, disks, (): InstanceRecords => ofInstances.records);
  const ofInstances = createInstanceLoop(deps, informers, disks, ofVolumes.copies);
  const { queue: instanceQueue, strays } = ofInstances;
  const reconcileImage = createImageAgent({
    ...deps,
    images: informers.images,
    store: host.imageStore,
    jobs: importJobs,
    updateIntervalMs: () =>
      clusterSettings(informers.clusters.get(clusterName)).imagesAutoUpdateHours * 3_600_000,
    takeUpload: uploads.take,
    openSource: createSourceOpener({
      web: { clock, listRemotes: () => informers.remotes.list() },
      importDirectory: places.imports,
      publish: (namespace, snapshot) =>
        publishSnapshot({ ...informers, disks, records: ofInstances.records }, namespace, snapshot),
      takeUpload: uploads.take,
      architecture: machine(),
    }),
    wake: (key) => imageQueue.add(key),
  });
  const imageQueue = queueOf(deps, 'images', 2, reconcileImage);
  uploads.subscribe((key) => imageQueue.add(key));
  const reconcilePool = createPoolAgent({
    ...deps,
    drivers: host.storage,
    records: poolRecords,
    checkSmart: createSmartCheck(host.commands, clock),
    pools: informers.pools,
    defaultDirectory: places.pools,
    hasImage: async (digest) => (await host.imageStore.find(digest)) !== undefined,
    isImageKnown: (digest) => informers.images.list().some(({ status }) => status?.digest === digest),
    onVolumes(pool, names) {
      toldVolumes.set(pool, names);
      const owners = new Set(names.map(ownerOfVolume));
      addUnknown(instanceQueue, informers.instances, [...owners]);
    },
  });
  const poolQueue = queueOf(deps, 'pools', 4, reconcilePool);
  const reconcileMember = createMemberAgent({
    ...deps,
    members: informers.members,
    limitInstances: () => host.instances.limitTogether(),
    strays,
    readFacts: async (signal) => ({
      ...(await readHostFacts(host.commands, signal)),
      virtualMachines: await host.findAccelerator?.(),
    }),
  });

  const snapshotQueue = queueOf(
    deps,
    'snapshots',
    2,
    createSnapshotAgent({
      ...{ ...deps, disks, records: ofInstances.records, snapshots: informers.snapshots },
      ...{ instances: host.instances, images: informers.images, store: host.imageStore },
      placed: informers.instances,
      volumes: informers.volumes,
      volumeRecords: ofVolumes.records,
      wake: (key) => snapshotQueue.add(key),
    }),
  );

  const reconcileVirtualAddress = createVirtualAddressAgent({
    ...deps,
    clusters: informers.clusters,
    members: informers.members,
    driver: host.virtualAddress,
  });

  const { images, pools } = informers;
  const { instanceKeys, networkKeys, memberKeys, volumeKeys } = followRelations(informers, deps);
  return {
    instances: { ...ofInstances, keys: mergeKeys(ofInstances.keys, instanceKeys) },
    leases: createLeaseLoop({
      ...{ ...deps, informers, driver: host.instances, guard: host.guard, records: ofInstances.records },
      wake: (hostName) => addInstance(instanceQueue, hostName),
    }),
    standbys: createStandbyLoop(deps, informers, disks, ofInstances.records),
    images: { queue: imageQueue, keys: ownKeys(images) },
    snapshots: { queue: snapshotQueue, keys: ownKeys(informers.snapshots) },
    volumes: { ...ofVolumes, keys: volumeKeys },
    pools: {
      queue: poolQueue,
      keys: ownKeys(pools, concernsPartOf(memberName)),
      records: poolRecords,
    },
    networks: { ...createNetworkLoop(deps, informers, strays), keys: networkKeys },
    virtualAddress: {
      queue: queueOf(deps, 'virtual address', 1, reconcileVirtualAddress),
      keys: ownKeys(informers.clusters),
    },
    members: { queue: queueOf(deps, 'members', 1, reconcileMember), keys: memberKeys },
  };
}

function createVolumeLoop(
  deps: HostAgentDeps,
  informers: AgentInformers,
  disks: InstanceDisks,
  getInstanceRecords: () => InstanceRecords,
) {
  const { host } = deps;
  const { images, instances: placed, snapshots, volumes } = informers;
  const records = createRecordStore<VolumeRecord>(join(host.places.records, 'volumes'));
  const shared = { ...deps, disks, records, wake: (key: string): void => queue.add(key) };
  const copies = new VolumeCopies({
    ...shared,
    knowsInstance: async (hostName) => (await getInstanceRecords().listOf(hostName)).length > 0,
  });
  const reconcile = createVolumeAgent({
    ...shared,
    copies,
    images,
    placed,
    snapshots,
    volumes,
    instances: host.instances,
  });
  const queue = queueOf(deps, 'volumes', 2, reconcile);
  return { queue, records, copies };
}

function createStandbyLoop(
  deps: LoopDeps,
  { standbys }: AgentInformers,
  disks: InstanceDisks,
  instanceRecords: InstanceRecords,
) {
  const records = createRecordStore<StandbyRecord>(join(deps.host.places.records, 'standbys'));
  const wake = (key: string): void => queue.add(key);
  const queue = queueOf(
    deps,
    'standby copies',
    2,
    createStandbyAgent({ ...deps, disks, instanceRecords, records, standbys, wake }),
  );
  // Not at its own word of a failure, which would be tried again at once.
  const keys = ownKeys(
    standbys,
    ({ before, after }) =>
      after?.status?.standby?.message === undefined ||
      before?.status?.standby?.next?.at !== after.status.standby.next?.at,
  );
  return { queue, records, keys };
}

function createNetworkLoop(deps: HostAgentDeps, informers: AgentInformers, strays: StrayList) {
  const { host } = deps;
  const records = createRecordStore<NetworkRecord>(join(host.places.records, 'networks'));
  const reconcile = createNetworkAgent({
    ...{ ...deps, records },
    drivers: host.networks,
    networks: informers.networks,
    listHosts: (network) => listNetworkHosts(network, informers, strays),
    hasPortsOn: (bridge, signal) => hasPortsOn(host.instances, bridge, signal),
  });
  return { queue: queueOf(deps, 'networks', 1, reconcile), records };
}

function createInstanceLoop(
  deps: LoopDeps,
  informers: AgentInformers,
  disks: InstanceDisks,
  volumeCopies: VolumeCopies,
) {
  const { clock, host, logger, memberName } = deps;
  const records = createInstanceRecords(host.places.records, logger);
  const told = informers.members.get(memberName)?.status?.strays ?? [];
  const strays = createStrayList(
    told.map((stray) => [instanceHostName(stray.namespace, stray.name), stray] as const),
  );
  const nic = createNicDriver(host.networks, memberName);
  const ownReports = new OwnReports();
  const reconcile = createInstanceAgent({
    ...{ ...deps, informers, disks, records, ownReports, strays, volumeCopies },
    driver: host.instances,
    guard: host.guard,
    restarts: createRestartPolicy(),
    devices: {
      disk: createDiskDriver(),
      nic,
      node: createNodeDriver(),
      proxy: createProxyDriver(nic),
    },
    bootOrder: createBootOrder(clock, listBootEntries(informers)),
    readyProbes: createReadyProbes(clock, host.instances, (hostName) => addInstance(queue, hostName)),
    wake: (hostName) => {
      addInstance(queue, hostName);
    },
  });
  // A guest decides how long some passes take, such as by holding on to a device.
  const queue = queueOf(deps, 'instances', 4, reconcile, 4);
  return { queue, records, strays, keys: ownKeys(informers.instances, ownReports.isNews) };
}

function queueOf(
  { clock, logger, random }: HostAgentDeps,
  name: string,
  workers: number,
  handle: Reconcile,
  spareWorkers = 0,
): WorkQueue {
  return createWorkQueue({
    name,
    workers,
    spareWorkers,
    handle,
    deadlineMs: longestPassMs,
    clock,
    random,
    logger,
  });
}

/**
 * Everything that is on the host is looked at once, also what no object names: each kind then asks the API. Disks
 * without an instance are told by their pools.
 */
async function addLeftovers(
  { clock, host, logger }: HostAgentDeps,
  { instances, networks, pools, standbys, volumes }: ReturnType<typeof createLoops>,
  signal: AbortSignal,
): Promise<void> {
  const { queue, records, strays } = instances;
  do {
    try {
      for (const name of await pools.records.list()) pools.queue.add(name);
      for (const name of await networks.records.list()) networks.queue.add(name);
      for (const id of await volumes.records.list()) volumes.queue.add(keyOfVolumeId(id));
      for (const id of await standbys.records.list()) addInstance(standbys.queue, ownerOfVolume(id));
      for (const { namespace, name } of strays.list()) queue.add(formatKey({ namespace, name }));
      const found = await Promise.all([host.instances.list(signal), records.listHostNames()]);
      for (const hostName of found.flat()) addInstance(queue, hostName);
      return;
    } catch (error) {
      if (!isAborted(signal))
        logger.error({ err: error }, 'looking for what is on this host failed, trying again');
    }
  } while (await pause(clock, leftoversRetryMs, signal));
}

function addInstance(queue: WorkQueue, hostName: string): void {
  const name = parseInstanceHostName(hostName);
  if (name !== undefined) queue.add(formatKey(name));
}

/** Those that the cache knows are looked at anyway. */
function addUnknown(queue: WorkQueue, known: Informer<Instance>, hostNames: readonly string[]): void {
  for (const hostName of hostNames) {
    const name = parseInstanceHostName(hostName);
    if (name !== undefined && known.get(formatKey(name)) === undefined) queue.add(formatKey(name));
  }
}
