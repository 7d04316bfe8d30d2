import { isApiError } from '../../api/api-error.ts';
import { isWritable } from '../../api/capture/with-volumes.ts';
import type { Replicator } from '../../api/generated/replicator.ts';
import { instances, replicators, storageVolumes, transfers } from '../../api/generated/resources.ts';
import type { Transfer, TransferSpec } from '../../api/generated/transfer.ts';
import {
  isUnmodifiedReplica,
  findReplicaModeProblem,
  replicaOfAnnotation,
  replicatorLabel,
} from '../../api/link/replica.ts';
import { isDeleting } from '../../reconcilers/finalizers.ts';
import { hasConsistentFullCopy, mapVolumesToWriters } from '../../reconcilers/replicator/volume-writers.ts';
import {
  isDiskCreated,
  mapVolumesToInstances,
  type InstanceOrVolume,
} from '../../reconcilers/transfer/evaluate-plan.ts';
import { TransferRefused } from './transfer-context.ts';
import { TransferEndpoint } from './transfer-endpoint.ts';
import type { TransferTools } from './transfer.ts';

interface Unit extends Pick<TransferSpec, 'of' | 'withoutVolumes'> {
  /** The volumes to which this instance and another one can write now. */
  readonly contested?: readonly string[];
}

// The number of Transfers is limited, because the list of objects may come from another cluster.
const maxTransfers = 2_000;

/**
 * Sets this request on a Transfer for each instance, and each volume that does not go with one instance. Returns their
 * number.
 */
export async function beginReplicatorRun(
  tools: TransferTools,
  replicator: Replicator,
  { id, restore: isRestore = false }: { readonly id: string; readonly restore?: boolean | undefined },
  signal: AbortSignal,
): Promise<number> {
  const { namespace = 'default' } = replicator.metadata;
  const { cluster } = replicator.spec;
  const local = new TransferEndpoint(tools.clusters, undefined, namespace, signal);
  const remote = new TransferEndpoint(tools.clusters, cluster, namespace, signal);
  const here = await local.readState();
  // A link that is down right now must not fail the whole run: the Transfers wait for it, and repeat this check.
  const there = await remote.readState().catch((error: unknown) => {
    if (!isRestore && error instanceof Error && isApiError(error.cause, 'ServiceUnavailable', 'Timeout'))
      return undefined;
    throw error;
  });
  const problem = findReplicaModeProblem(
    { local: here.mode, remote: there === undefined ? 'standby' : there.mode, isRestore },
    cluster,
  );
  if (problem !== undefined) throw new TransferRefused(problem);
  const units = await (isRestore ? listUnits(remote, there?.since) : listUnits(local, undefined));
  if (units.length > maxTransfers)
    throw new TransferRefused(`a namespace with more than ${maxTransfers} disks cannot be replicated`);
  const { items } = await tools.clusterApi.list(
    transfers,
    { namespace, labelSelector: `${replicatorLabel}=${replicator.metadata.name}` },
    signal,
  );
  const build = (unit: Unit): Transfer => buildTransfer(replicator, unit, id, isRestore);
  const byName = new Map(items.map((one) => [one.metadata.name, one]));
  const held = listHeld(units, (unit) => byName.get(build(unit).metadata.name));
  await renewTransfers(tools, byName, units.filter((unit) => !held.includes(unit)).map(build), signal);
  const wanted = new Set(units.map((unit) => build(unit).metadata.name));
  const unwanted = items.filter(({ metadata }) => !wanted.has(metadata.name));
  for (const known of there === undefined ? [] : unwanted) {
    if (!isRestore) await keepStopped(known, local, remote, there?.since);
    await tools.clusterApi.delete(transfers, known.metadata, {}, signal);
  }
  const [first] = held;
  if (first !== undefined)
    throw new TransferRefused(
      `${first.of.name} is not copied, because another instance now writes to its volume ${first.contested?.[0] ?? ''}; ` +
        `stop that one, or delete Transfer ${build(first).metadata.name} to accept disks of different times`,
    );
  return units.length;
}

/** Returns the instances whose whole replica this run would replace with disks of different times, and then those disks. */
function listHeld(
  units: readonly Unit[],
  findTransfer: (unit: Unit) => Transfer | undefined,
): readonly Unit[] {
  const whole = units.filter((unit) => {
    const last = unit.contested?.length ? findTransfer(unit) : undefined;
    return last !== undefined && hasConsistentFullCopy(last);
  });
  const names = new Set(whole.flatMap(({ contested = [] }) => contested));
  const isPart = (unit: Unit): boolean =>
    unit.of.kind === 'StorageVolume' && names.has(unit.of.name) && findTransfer(unit) === undefined;
  return [...whole, ...units.filter(isPart)];
}

async function renewTransfers(
  { clusterApi }: TransferTools,
  known: ReadonlyMap<string, Transfer>,
  wanted: readonly Transfer[],
  signal: AbortSignal,
): Promise<void> {
  for (const transfer of wanted) {
    const { request, pool = null, withoutVolumes = null } = transfer.spec;
    if (known.has(transfer.metadata.name))
      await clusterApi.mergePatch(
        transfers,
        transfer.metadata,
        // The owner reference is set again, because a deletion that orphans its dependents may have removed it.
        {
          metadata: { ownerReferences: transfer.metadata.ownerReferences },
          spec: { request, pool, withoutVolumes },
        },
        {},
        signal,
      );
    else await clusterApi.create(transfers, transfer, signal);
  }
}

/** Lists what to replicate. Skips objects without a disk, and replicas that have not run since they were replicated here. */
async function listUnits(source: TransferEndpoint, since: string | undefined): Promise<readonly Unit[]> {
  const origin = await source.readOrigin();
  const users = mapVolumesToInstances(origin);
  const isDue = (disk: InstanceOrVolume): boolean =>
    isDiskCreated(disk) &&
    !isDeleting(disk.metadata) &&
    disk.spec.hold === undefined &&
    !isUnmodifiedReplica(disk, since);
  const due = new Set(origin.instances.filter(isDue).map(({ metadata }) => metadata.name));
  const writers = mapVolumesToWriters(origin);
  // A volume is captured together with the only instance that can write to it.
  const findCarrier = (volume: string): string | undefined => {
    const all = users.get(volume) ?? [];
    const [user = '', ...others] = all.length > 1 ? (writers.get(volume) ?? []) : all;
    return due.has(user) && others.length === 0 ? user : undefined;
  };
  const volumes = (await source.list(storageVolumes)).filter(
    (one) => isDue(one) && findCarrier(one.metadata.name) === undefined,
  );
  // Computed once here, because each Transfer would otherwise have to read every instance.
  const shared = Map.groupBy(
    [...users].flatMap(([volume, all]) => {
      const carrier = findCarrier(volume);
      return [...new Set(all)].filter((user) => user !== carrier).map((user) => ({ volume, user }));
    }),
    ({ user }) => user,
  );
  const writable = new Set(volumes.filter(isWritable).map(({ metadata }) => metadata.name));
  const describe = (name: string): Unit => {
    const withoutVolumes = shared.get(name)?.map(({ volume }) => volume);
    const contested = withoutVolumes?.filter((one) => writable.has(one) && writers.get(one)?.includes(name));
    return { of: { kind: 'Instance', name }, withoutVolumes, contested: contested ?? [] };
  };
  return [
    ...[...due].map(describe),
    ...volumes.map(({ metadata: { name } }) => ({ of: { kind: 'StorageVolume', name } }) as const),
  ];
}

function buildTransfer(
  { metadata, spec }: Replicator,
  { of, withoutVolumes }: Unit,
  request: string,
  isRestore: boolean,
): Transfer {
  const { name, namespace = 'default', uid = '' } = metadata;
  const words = [
    name,
    isRestore ? 'from' : 'to',
    spec.cluster,
    ...(of.kind === 'Instance' ? [] : ['volume']),
    of.name,
  ];
  const owner = { apiVersion: replicators.apiVersion, kind: replicators.kind, name, uid };
  return {
    apiVersion: transfers.apiVersion,
    kind: transfers.kind,
    metadata: {
      namespace,
      name: words.join('.'),
      labels: { [replicatorLabel]: name },
      ownerReferences: [owner],
    },
    spec: {
      of,
      withoutVolumes,
      mode: 'Replicate',
      request,
      ...(isRestore ? { from: spec.cluster } : { to: spec.cluster, pool: spec.pool }),
    },
  };
}

/** Keeps the replica of a deleted or departing instance from starting at a failover. The replica itself is kept. */
async function keepStopped(
  { spec: { of, to } }: Transfer,
  local: TransferEndpoint,
  remote: TransferEndpoint,
  since: string | undefined,
): Promise<void> {
  if (of.kind !== 'Instance' || to === undefined) return;
  const original = await local.get(instances, of.name);
  const replica =
    original === undefined || isDeleting(original.metadata) || original.spec.hold !== undefined
      ? await remote.get(instances, of.name)
      : undefined;
  if (
    replica?.metadata.annotations?.[replicaOfAnnotation] === undefined ||
    !isUnmodifiedReplica(replica, since)
  )
    return;
  await remote.change(instances, replica, { ...replica, spec: { ...replica.spec, running: false } });
}
