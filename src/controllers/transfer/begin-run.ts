import type { Replicator } from '../../api/generated/replicator.ts';
import { instances, replicators, storageVolumes, transfers } from '../../api/generated/resources.ts';
import type { SnapshotOf } from '../../api/generated/snapshot.ts';
import type { Transfer } from '../../api/generated/transfer.ts';
import { isMereReplica, judgeModes, replicaOfAnnotation, replicatorLabel } from '../../api/replica.ts';
import { isDeleting } from '../../reconcilers/finalizers.ts';
import { isMade, mapUsers, type Disk } from '../../reconcilers/transfer/judge-plan.ts';
import { TransferRefused } from './passage.ts';
import { Side } from './side.ts';
import type { TransferTools } from './transfer.ts';

// The list may be another cluster's.
const mostTransfers = 2_000;

/** Gives each instance, and each volume that is not one instance's alone, a Transfer with this request. Answers how many. */
export async function beginRun(
  { clusterApi, clusters }: TransferTools,
  replicator: Replicator,
  { id, restore: isRestore = false }: { readonly id: string; readonly restore?: boolean | undefined },
  signal: AbortSignal,
): Promise<number> {
  const { name, namespace = 'default' } = replicator.metadata;
  const { cluster } = replicator.spec;
  const [local, remote] = [undefined, cluster].map((link) => new Side(clusters, link, namespace, signal)) as [
    Side,
    Side,
  ]; // two
  const [here, there] = [await local.readState(), await remote.readState()];
  const problem = judgeModes({ local: here.mode, remote: there.mode, isRestore }, cluster);
  if (problem !== undefined) throw new TransferRefused(problem);
  const units = await listUnits(isRestore ? remote : local, isRestore ? there.since : undefined);
  if (units.length > mostTransfers)
    throw new TransferRefused(`a namespace of more than ${mostTransfers} disks is not replicated`);

  const wanted = new Map(
    units.map((of) => buildTransfer(replicator, of, id, isRestore)).map((one) => [one.metadata.name, one]),
  );
  const { items } = await clusterApi.list(
    transfers,
    { namespace, labelSelector: `${replicatorLabel}=${name}` },
    signal,
  );
  for (const known of items) {
    const { spec } = wanted.get(known.metadata.name) ?? {};
    const place = { namespace, name: known.metadata.name };
    wanted.delete(place.name);
    if (spec !== undefined && spec.from === known.spec.from && spec.to === known.spec.to)
      await clusterApi.mergePatch(
        transfers,
        place,
        { spec: { request: id, pool: spec.pool ?? null } },
        {},
        signal,
      );
    else await clusterApi.delete(transfers, place, {}, signal);
    if (spec === undefined && !isRestore) await keepStopped(known, local, remote, there.since);
  }
  for (const transfer of wanted.values()) await clusterApi.create(transfers, transfer, signal);
  return units.length;
}

/** What has no disk yet, or holds only what the other side gave it, has nothing to copy. */
async function listUnits(source: Side, since: string | undefined): Promise<readonly SnapshotOf[]> {
  const origin = await source.readOrigin();
  const users = mapUsers(origin);
  const volumes = (await source.list(storageVolumes)).filter(
    ({ metadata }) => users.get(metadata.name)?.length !== 1,
  );
  const isDue = (disk: Disk): boolean =>
    isMade(disk) && !isDeleting(disk.metadata) && disk.spec.hold === undefined && !isMereReplica(disk, since);
  return [
    ...origin.instances.filter(isDue).map(({ metadata: { name } }) => ({ kind: 'Instance', name }) as const),
    ...volumes.filter(isDue).map(({ metadata: { name } }) => ({ kind: 'StorageVolume', name }) as const),
  ];
}

function buildTransfer(
  { metadata, spec }: Replicator,
  of: SnapshotOf,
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
    ...{ apiVersion: transfers.apiVersion, kind: transfers.kind },
    metadata: {
      namespace,
      name: words.join('.'),
      labels: { [replicatorLabel]: name },
      ownerReferences: [owner],
    },
    spec: {
      of,
      mode: 'Replicate',
      request,
      ...(isRestore ? { from: spec.cluster } : { to: spec.cluster, pool: spec.pool }),
    },
  };
}

/** The replica of an instance that was deleted stays, and must not come to life at a failover. */
async function keepStopped(
  { spec: { of, to } }: Transfer,
  local: Side,
  remote: Side,
  since: string | undefined,
): Promise<void> {
  if (of.kind !== 'Instance' || to === undefined) return;
  const original = await local.get(instances, of.name);
  const replica =
    original === undefined || isDeleting(original.metadata)
      ? await remote.get(instances, of.name)
      : undefined;
  if (replica?.metadata.annotations?.[replicaOfAnnotation] === undefined || !isMereReplica(replica, since))
    return;
  await remote.change(instances, replica, { ...replica, spec: { ...replica.spec, running: false } });
}
