import { hasFeature, lacksBaseLevel } from '../api/cluster/features.ts';
import type { Instance } from '../api/generated/instance.ts';
import { clusterName } from '../api/names.ts';
import { raceWithAbort } from '../base/race-with-abort.ts';
import type { Informer } from '../runtime/informer.ts';
import { formatKey, keyOf } from '../api/resource.ts';
import { isAborted, pause } from '../runtime/backoff.ts';
import { watchServices } from './exec/service.ts';
import { createInformers, type AgentInformers } from './shared/informers.ts';
import { SecretAndConfigMapWatches } from './instance/inputs/input-sources.ts';
import { ownerOfVolume, namespaceOfVolume } from './shared/instance-names.ts';
import { correctStaleReports } from './instance/status/correct-stale-reports.ts';
import { runDriftLoop } from './loops/drift-loop.ts';
import { isInWitnessMode, requeueOnWitnessChange } from './member/witness-mode.ts';
import { IncomingMoveJobs } from './shared/arrivals.ts';
import { createJobs } from './shared/jobs.ts';
import { keyOfVolumeId } from './shared/volume-id.ts';
import type { HostAgentDeps } from './agents/host-agent-deps.ts';
import { createLoops } from './loops/create-loops.ts';
import { ownKeys, mergeKeys } from '../runtime/key-stream.ts';
import { queueOf } from './loops/loop.ts';
import { createVirtualAddressAgent } from './virtual-address/virtual-address-agent.ts';
import { runUnlessClusterShutdown } from './shutdown/follow-cluster-shutdown.ts';
import { enqueueInstance, enqueueUncachedInstances } from './loops/instance-loop.ts';

// The limit of a namespace's concurrent jobs. Each job keeps a disk or a CPU busy.
const longJobs = 4;
const leftoversRetryMs = 10_000;

/**
 * Reconciles the objects that are assigned to this host, until the signal aborts and the last reconcile has ended. The agent
 * adopts whatever already runs, changes nothing before the API has responded, and leaves instances running on exit.
 */
export async function runHostAgent(given: HostAgentDeps, signal: AbortSignal): Promise<void> {
  const informers = createInformers(given.createInformer, given.memberName);
  const deps = { ...given, isInWitnessMode: () => isInWitnessMode(informers, given.memberName) };
  for (const informer of Object.values(informers)) informer.start(signal);
  deps.sharePools?.(informers.pools);
  // The other informers are not awaited: a leader on an earlier release may not know their kinds, or moves.
  const { clusters, images, instances, members, networks, pools, profiles } = informers;
  const needed = [clusters, images, instances, members, networks, pools, profiles];
  await raceWithAbort(Promise.all(needed.map(({ synced }) => synced)), signal).catch(() => undefined);
  // Wait for the TrashItems too. Otherwise their disks would be taken for strays, or be erased with the rest of a
  // deleted instance.
  if (lacksBaseLevel(clusters.get(clusterName)?.status)) {
    deps.logger.warn(
      {},
      'the host agent waits for a leader of release 0.4.0 or later; if this lasts, upgrade the other members',
    );
  }
  await raceWithAbort(informers.trash.synced, signal).catch(() => undefined);
  // Without the Restrictions, a tenant's instance would briefly get more than they allow.
  await raceWithAbort(informers.restrictions.synced, signal).catch(() => undefined);
  await deps.onSynced?.();
  if (signal.aborted) return;
  await Promise.all([
    runUnlessClusterShutdown(deps, informers, (until) => runLoops(deps, informers, until), signal),
    keepVirtualAddress(deps, informers, signal),
  ]);
}

/** Keeps running during a shutdown of the cluster, which a client may follow through this address. */
async function keepVirtualAddress(
  deps: HostAgentDeps,
  informers: AgentInformers,
  signal: AbortSignal,
): Promise<void> {
  const driver = deps.host.virtualAddress;
  const queue = queueOf(
    deps,
    'virtual address',
    1,
    createVirtualAddressAgent({ ...deps, ...informers, driver }),
  );
  mergeKeys(ownKeys(informers.clusters), requeueOnWitnessChange(informers, informers.clusters)).feed(
    queue,
    signal,
  );
  watchServices(deps.clock, deps.host.places.virtualAddress, () => queue.addAfter(clusterName, 500), signal);
  await queue.run(signal);
  // Lets another member take over the virtual address at once, instead of after a timeout.
  await driver.describeNotReady();
}

async function runLoops(deps: HostAgentDeps, informers: AgentInformers, signal: AbortSignal): Promise<void> {
  const { host, logger, memberName } = deps;
  const jobs = createJobs({
    maxAtOnce: longJobs,
    namespaceOf: namespaceOfVolume,
    isShared: () => hasSeveralNamespaces(informers),
    clock: deps.clock,
    signal,
  });
  // There is no limit across namespaces, because a tenant's server decides how long a download takes.
  const importJobs = createJobs({ maxAtOnce: 2, spare: Infinity, signal });
  const reportsBytes = (): boolean => hasFeature(informers.clusters.get(clusterName)?.status, 'byteProgress');
  const arrivals = new IncomingMoveJobs(deps.clock, signal, reportsBytes);
  const fetches = new IncomingMoveJobs(deps.clock, signal);
  const inputSources = new SecretAndConfigMapWatches(deps.createInformer, deps.clock, signal);
  const loops = createLoops({ ...deps, arrivals, fetches, inputSources }, informers, jobs, importJobs);
  inputSources.onChange = (key) => loops.instances.queue.add(key);
  host.offeredDisks.onOffer = (target) => {
    const loop = { Instance: loops.instances, Snapshot: loops.snapshots }[target.kind] ?? loops.volumes;
    loop.queue.add(formatKey(target));
  };
  for (const { queue, keys } of Object.values(loops)) keys.feed(queue, signal);
  for (const kind of ['networks', 'pools', 'zones'] as const)
    requeueOnWitnessChange(informers, informers[kind]).feed(loops[kind].queue, signal);
  host.instances.watchExits((hostName) => {
    enqueueInstance(loops.instances.queue, hostName);
  }, signal);
  const unsubscribe = deps.databaseDisk?.subscribe(() => loops.members.queue.add(memberName));
  loops.volumes.strays.subscribe(() => loops.members.queue.add(memberName));
  loops.instances.strays.subscribe(() => {
    loops.members.queue.add(memberName);
    for (const network of informers.networks.list()) loops.networks.queue.add(keyOf(network));
  });
  signal.addEventListener('abort', () => unsubscribe?.(), { once: true });
  logger.info({}, 'the host agent started');
  // Only the instance loop waits until stale statuses are corrected. Other work, such as renewing run
  // leases, must start at once.
  const verified = correctStaleReports(
    { ...deps, driver: host.instances },
    informers.instances.list(),
    signal,
  ).then(deps.onStatusVerified);
  await Promise.all([
    runDriftLoop(deps, informers, loops, signal),
    addLeftovers(deps, loops, informers.instances, signal),
    ...Object.values(loops).map(async ({ queue }) => {
      if (queue === loops.instances.queue) await verified;
      await queue.run(signal);
    }),
  ]);
  await Promise.all([jobs.ended(), importJobs.ended(), arrivals.ended(), fetches.ended()]);
}

function hasSeveralNamespaces({ instances, volumes }: AgentInformers): boolean {
  const [first, ...others] = [...instances.list(), ...volumes.list()];
  return others.some(({ metadata }) => metadata.namespace !== first?.metadata.namespace);
}

/**
 * Queues everything that exists on the host once, even if no object refers to it; each reconciler then checks
 * the API. Disks without an instance are reported by their pools.
 */
async function addLeftovers(
  { clock, host, logger }: HostAgentDeps,
  { instances, networks, pools, standbys, strayItems, volumes, zones }: ReturnType<typeof createLoops>,
  known: Informer<Instance>,
  signal: AbortSignal,
): Promise<void> {
  const { queue, records, strays } = instances;
  do {
    try {
      for (const name of await pools.records.list()) pools.queue.add(name);
      for (const name of await networks.records.list()) networks.queue.add(name);
      for (const name of await zones.records.list()) zones.queue.add(name);
      for (const disk of await strayItems.records.list()) strayItems.queue.add(disk);
      for (const stray of volumes.strays.list()) volumes.queue.add(formatKey(stray));
      for (const id of await volumes.records.list()) volumes.queue.add(keyOfVolumeId(id));
      for (const id of await standbys.records.list()) enqueueInstance(standbys.queue, ownerOfVolume(id));
      for (const { namespace, name } of strays.list()) queue.add(formatKey({ namespace, name }));
      const found = await Promise.all([host.instances.list(signal), records.listHostNames()]);
      strays.expect(enqueueUncachedInstances(queue, known, found.flat()));
      for (const hostName of found.flat()) enqueueInstance(queue, hostName);
      return;
    } catch (error) {
      if (!isAborted(signal))
        logger.error({ err: error }, "discovering this host's instances failed, retrying");
    }
  } while (await pause(clock, leftoversRetryMs, signal));
}
