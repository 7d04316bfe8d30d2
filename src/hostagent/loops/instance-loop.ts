import type { Instance } from '../../api/generated/instance.ts';
import { clusterName, defaultNamespace } from '../../api/names.ts';
import { formatKey, parseKey } from '../../api/resource.ts';
import type { Informer } from '../../runtime/informer.ts';
import { ownKeys } from '../../runtime/key-stream.ts';
import type { WorkQueue } from '../../runtime/work-queue.ts';
import { configFileOf } from '../storage/ceph/format-config.ts';
import type { Reconcile } from '../shared/agent-tools.ts';
import { createDiskDriver } from '../device/disk.ts';
import { createNicDriver } from '../device/nic-driver.ts';
import { createNodeDriver } from '../device/node.ts';
import { createProxyDriver } from '../device/proxy.ts';
import { createTpmDriver } from '../device/tpm.ts';
import { enforcedHostStateOf } from '../drift/enforced-host-state.ts';
import { createImageTemplateStore } from '../image/template/image-template-store.ts';
import type { AgentInformers } from '../shared/informers.ts';
import type { InstanceDisks } from '../instance/disk/instance-disks.ts';
import { createInstanceAgent } from '../agents/instance/instance-agent.ts';
import { createInstanceRecords } from '../storage/instance-records.ts';
import { instanceHostName, parseInstanceHostName } from '../shared/instance-names.ts';
import { createBootOrder, listBootEntries } from '../instance/start/boot-order.ts';
import { createFailoverCheck } from '../instance/start/failover-check.ts';
import { createRestartPolicy } from '../instance/start/restart-policy.ts';
import { OwnStatusWriteFilter } from '../instance/status/own-status-write-filter.ts';
import { createReadyProbes } from '../instance/status/ready-probes.ts';
import { createStrayList } from '../instance/strays/stray-list.ts';
import { createPolicyReconciler } from '../network/policy-reconciler.ts';
import type { VolumeCopies } from '../move/volume-copies.ts';
import { createHealthLoop } from './health-loop.ts';
import { queueOf, type LoopDeps } from './loop.ts';
import { readOnce } from '../../base/read-once.ts';
import { readHostBoot } from '../shutdown/host-boot.ts';
import { ConnectionDrainer } from '../instance/drain/drains.ts';
import { LivenessProbes } from '../instance/liveness/liveness-probes.ts';

export function createInstanceLoop(
  deps: LoopDeps,
  informers: AgentInformers,
  disks: InstanceDisks,
  volumeCopies: VolumeCopies,
) {
  const { clock, host, logger, memberName } = deps;
  const records = createInstanceRecords(host.places.records, logger);
  const templates = createImageTemplateStore(host.imageStore, host.places.records);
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
  const ownReports = new OwnStatusWriteFilter();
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
    kept: host.hasKernel && enforcedHostStateOf(host.commands),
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
    drains: new ConnectionDrainer({ ...deps, ...informers, driver: host.instances }),
    liveness: new LivenessProbes(clock, host.instances, (hostName) => enqueueInstance(queue, hostName)),
    readyProbes: createReadyProbes(clock, host.instances, (hostName) => enqueueInstance(queue, hostName)),
    wake: (hostName) => {
      enqueueInstance(queue, hostName);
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

export function enqueueInstance(queue: WorkQueue, hostName: string): void {
  const name = parseInstanceHostName(hostName);
  if (name !== undefined) queue.add(formatKey(name));
}

/** Queues and returns the instance names that are not in the cache. Cached instances are reconciled anyway. */
export function enqueueUncachedInstances(
  queue: WorkQueue,
  known: Informer<Instance>,
  hostNames: readonly string[],
): readonly string[] {
  const unknown = hostNames.filter((hostName) => {
    const name = parseInstanceHostName(hostName);
    return name !== undefined && known.get(formatKey(name)) === undefined;
  });
  for (const hostName of unknown) enqueueInstance(queue, hostName);
  return unknown;
}
