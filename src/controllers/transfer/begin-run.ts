import { isApiError } from '../../api/api-error.ts';
import type { Replicator } from '../../api/generated/replicator.ts';
import { instances, replicators, storageVolumes, transfers } from '../../api/generated/resources.ts';
import type { Transfer, TransferSpec } from '../../api/generated/transfer.ts';
import { shouldRun } from '../../api/instance/should-run.ts';
import {
  isMereReplica,
  evaluateModes,
  replicaOfAnnotation,
  replicatorLabel,
} from '../../api/link/replica.ts';
import { isDeleting } from '../../reconcilers/finalizers.ts';
import { isMade, mapUsers, type Disk } from '../../reconcilers/transfer/evaluate-plan.ts';
import { TransferRefused } from './passage.ts';
import { Side } from './side.ts';
import type { TransferTools } from './transfer.ts';

type Unit = Pick<TransferSpec, 'of' | 'withoutVolumes'>;

// The number of Transfers is limited, because the list of objects may come from another cluster.
const maxTransfers = 2_000;

/**
 * Sets this request on a Transfer for each instance, and each volume that does not go with one instance. Returns their
 * number.
 */
export async function beginRun(
  tools: TransferTools,
  replicator: Replicator,
  { id, restore: isRestore = false }: { readonly id: string; readonly restore?: boolean | undefined },
  signal: AbortSignal,
): Promise<number> {
  const { namespace = 'default' } = replicator.metadata;
  const { cluster } = replicator.spec;
  const local = new Side(tools.clusters, undefined, namespace, signal);
  const remote = new Side(tools.clusters, cluster, namespace, signal);
  const here = await local.readState();
  // A link that is down right now must not fail the whole run: the Transfers wait for it, and repeat this check.
  const there = await remote.readState().catch((error: unknown) => {
    if (!isRestore && error instanceof Error && isApiError(error.cause, 'ServiceUnavailable', 'Timeout'))
      return undefined;
    throw error;
  });
  const problem = evaluateModes(
    { local: here.mode, remote: there === undefined ? 'standby' : there.mode, isRestore },
    cluster,
  );
  if (problem !== undefined) throw new TransferRefused(problem);
  const units = await (isRestore ? listUnits(remote, there?.since) : listUnits(local, undefined));
  if (units.length > maxTransfers)
    throw new TransferRefused(`a namespace with more than ${maxTransfers} disks cannot be replicated`);
  const wanted = units.map((unit) => buildTransfer(replicator, unit, id, isRestore));
  const unwanted = await renewTransfers(tools, replicator, wanted, signal);
  for (const known of there === undefined ? [] : unwanted) {
    if (!isRestore) await keepStopped(known, local, remote, there?.since);
    await tools.clusterApi.delete(transfers, known.metadata, {}, signal);
  }
  return units.length;
}

/** Creates or updates the wanted Transfers. Returns the replicator's other Transfers. */
async function renewTransfers(
  { clusterApi }: TransferTools,
  { metadata: { name, namespace = 'default' } }: Replicator,
  wanted: readonly Transfer[],
  signal: AbortSignal,
): Promise<readonly Transfer[]> {
  const { items } = await clusterApi.list(
    transfers,
    { namespace, labelSelector: `${replicatorLabel}=${name}` },
    signal,
  );
  const known = new Map(items.map((one) => [one.metadata.name, one]));
  for (const transfer of wanted) {
    const { request, pool = null, withoutVolumes = null } = transfer.spec;
    if (known.delete(transfer.metadata.name))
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
  return [...known.values()];
}

/** Lists what to replicate. Skips objects without a disk, and replicas that have not run since they were replicated here. */
async function listUnits(source: Side, since: string | undefined): Promise<readonly Unit[]> {
  const origin = await source.readOrigin();
  const users = mapUsers(origin);
  const isDue = (disk: Disk): boolean =>
    isMade(disk) && !isDeleting(disk.metadata) && disk.spec.hold === undefined && !isMereReplica(disk, since);
  const due = new Set(origin.instances.filter(isDue).map(({ metadata }) => metadata.name));
  const running = new Set(
    origin.instances.filter((one) => shouldRun(one)).map(({ metadata }) => metadata.name),
  );
  // A volume is captured together with the only instance that can write to it.
  const findCarrier = (volume: string): string | undefined => {
    const all = users.get(volume) ?? [];
    const [user = '', ...others] = all.length > 1 ? all.filter((name) => running.has(name)) : all;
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
  const sharedOf = (name: string) => shared.get(name)?.map(({ volume }) => volume);
  return [
    ...[...due].map((name) => ({ of: { kind: 'Instance', name }, withoutVolumes: sharedOf(name) }) as const),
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
  local: Side,
  remote: Side,
  since: string | undefined,
): Promise<void> {
  if (of.kind !== 'Instance' || to === undefined) return;
  const original = await local.get(instances, of.name);
  const replica =
    original === undefined || isDeleting(original.metadata) || original.spec.hold !== undefined
      ? await remote.get(instances, of.name)
      : undefined;
  if (replica?.metadata.annotations?.[replicaOfAnnotation] === undefined || !isMereReplica(replica, since))
    return;
  await remote.change(instances, replica, { ...replica, spec: { ...replica.spec, running: false } });
}
