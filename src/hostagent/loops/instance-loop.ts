import type { Instance } from '../../api/generated/instance.ts';
import { clusterName, defaultNamespace } from '../../api/names.ts';
import { formatKey, parseKey } from '../../api/resource.ts';
import type { Informer } from '../../runtime/informer.ts';
import { ownKeys } from '../../runtime/key-stream.ts';
import type { WorkQueue } from '../../runtime/work-queue.ts';
import { configFileOf } from '../ceph/format-config.ts';
import type { Reconcile } from '../agent-tools.ts';
import { createDiskDriver } from '../device/disk.ts';
import { createNicDriver } from '../device/nic-driver.ts';
import { createNodeDriver } from '../device/node.ts';
import { createProxyDriver } from '../device/proxy.ts';
import { createTpmDriver } from '../device/tpm.ts';
import { keptStateOf } from '../drift/kept-state.ts';
import { createKeptTemplates } from '../image/template/kept-templates.ts';
import type { AgentInformers } from '../informers.ts';
import type { InstanceDisks } from '../instance/disk/instance-disks.ts';
import { createInstanceAgent } from '../instance/instance-agent.ts';
import { createInstanceRecords } from '../instance/instance-records.ts';
import { instanceHostName, parseInstanceHostName } from '../instance/names.ts';
import { createBootOrder, listBootEntries } from '../instance/start/boot-order.ts';
import { createFailoverCheck } from '../instance/start/failover-check.ts';
import { createRestartPolicy } from '../instance/start/restart-policy.ts';
import { OwnReports } from '../instance/status/own-reports.ts';
import { createReadyProbes } from '../instance/status/ready-probes.ts';
import { createStrayList } from '../instance/strays/stray-list.ts';
import { createPolicyReconciler } from '../network/policy-reconciler.ts';
import type { VolumeCopies } from '../volume/volume-copies.ts';
import { createHealthLoop } from './health-loop.ts';
import { queueOf, type LoopDeps } from './loop.ts';
import { readOnce } from '../../base/read-once.ts';
import { readHostBoot } from '../shutdown/host-boot.ts';
import { Drains } from '../instance/drain/drains.ts';
import { LivenessProbes } from '../instance/liveness/liveness-probes.ts';

export function createInstanceLoop(
  deps: LoopDeps,
  informers: AgentInformers,
  disks: InstanceDisks,
  volumeCopies: VolumeCopies,
) {
  const { clock, host, logger, memberName } = deps;
  const records = createInstanceRecords(host.places.records, logger);
  const templates = createKeptTemplates(host.imageStore, host.places.records);
  const told = informers.members.get(memberName)?.status?.strays ?? [];
  const strays = createStrayList(
    told.map((stray) => [instanceHostName(stray.namespace, stray.name), stray] as const),
  );
  const nic = createNicDriver(
    host.networks,
    memberName,
    createPolicyReconciler(deps, informers, host.networks),
    () => informers.clusters.get(clusterName),
  );
  const health = createHealthLoop(deps, informers, (key): void => queue.add(key));
  const ownReports = new OwnReports();
  const reconcile = createInstanceAgent({
    ...deps,
    informers,
    disks,
    records,
    health: health.monitor,
    ownReports,
    strays,
    templates,
    volumeCopies,
    driver: host.instances,
    cephConfigFile: configFileOf(host.places.ceph),
    kept: host.hasKernel && keptStateOf(host.commands),
    portsDirectory: host.places.ports,
    containersDirectory: host.places.instances,
    cgroupVersion: host.cgroupVersion,
    guard: host.guard,
    readHostBoot: readOnce(() => readHostBoot(host.places.records)),
    findHeirObstacle: createFailoverCheck(deps.askLinked, memberName, clock),
    restarts: createRestartPolicy(),
    devices: {
      disk: createDiskDriver(),
      nic,
      node: createNodeDriver(host.paths?.resolve),
      proxy: createProxyDriver(nic),
      tpm: createTpmDriver(host.commands),
    },
    bootOrder: createBootOrder(clock, listBootEntries(informers)),
    drains: new Drains({ ...deps, ...informers, driver: host.instances }),
    liveness: new LivenessProbes(clock, host.instances, (hostName) => addInstance(queue, hostName)),
    readyProbes: createReadyProbes(clock, host.instances, (hostName) => addInstance(queue, hostName)),
    wake: (hostName) => {
      addInstance(queue, hostName);
    },
  });
  const reconcileAndNote: Reconcile = async (key, signal) => {
    const result = await reconcile(key, signal);
    const { namespace = defaultNamespace, name } = parseKey(key);
    strays.noteChecked(instanceHostName(namespace, name));
    return result;
  };
  const queue = queueOf(deps, 'instances', 4, reconcileAndNote);
  return { health, queue, records, strays, templates, keys: ownKeys(informers.instances, ownReports.isNews) };
}

export function addInstance(queue: WorkQueue, hostName: string): void {
  const name = parseInstanceHostName(hostName);
  if (name !== undefined) queue.add(formatKey(name));
}

/** Queues and returns the instance names that are not in the cache. Cached instances are reconciled anyway. */
export function addUnknown(
  queue: WorkQueue,
  known: Informer<Instance>,
  hostNames: readonly string[],
): readonly string[] {
  const unknown = hostNames.filter((hostName) => {
    const name = parseInstanceHostName(hostName);
    return name !== undefined && known.get(formatKey(name)) === undefined;
  });
  for (const hostName of unknown) addInstance(queue, hostName);
  return unknown;
}
