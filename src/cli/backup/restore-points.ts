import { combineCaptures, describeCapture, findInconsistency } from '../../api/capture/consistency.ts';
import {
  summarizeRestorePoint,
  sortNewestFirst,
  sumPointBytes,
  findItemByIdentity,
} from '../../api/cluster/restore-point.ts';
import { humanizeBytes } from '../../api/formats/quantity.ts';
import type { Operation, OperationSpec } from '../../api/generated/operation.ts';
import { operations, restorePoints } from '../../api/generated/resources.ts';
import type { RestorePoint } from '../../api/generated/restore-point.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { buildBackupOperation } from '../../api/operation.ts';
import { describeSnapshotSource, snapshotSources } from '../../api/storage/snapshot-source.ts';
import { sanitizeLine } from '../../base/sanitize-line.ts';
import type { Target } from '../../operations/step.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { listInstancesOrVolumes } from '../shared/list-instances-or-volumes.ts';
import { formatObjects, type Column } from '../shared/output.ts';
import type { OutputFlags } from '../program/flags.ts';
import { followOperation } from '../shared/run-operation.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { RestoreIntoFlags } from './restore-into-cluster.ts';

interface ItemFlags {
  readonly instance?: string;
  readonly volume?: string;
}

/** Flags of `muster backup restore` that a RestorePoint does not support. */
const placeFlags = [
  'isolated',
  'keyFile',
  'listDigest',
  'newPool',
  'replace',
  'storage',
  'target',
  'targetProject',
  'wholeNamespace',
];

/** Lists the backups of a namespace, or those that have one instance or volume. */
export async function listRestorePoints(
  connection: ClusterConnection,
  flags: ItemFlags & OutputFlags,
): Promise<void> {
  const of = readItem(flags);
  const present = of === undefined ? [] : await listInstancesOrVolumes(connection, of);
  const itemsOf = (point: RestorePoint) =>
    of === undefined ? point.spec.items : [findItem(point, of, present) ?? []].flat();
  const columns: readonly Column<RestorePoint>[] = [
    { title: 'ID', cell: ({ metadata }) => metadata.name },
    { title: 'TAKEN', cell: ({ spec }) => spec.takenAt.replace(/\.\d+Z$/, 'Z') },
    { title: 'SIZE', cell: (one) => humanizeBytes(sumPointBytes(itemsOf(one))) },
    {
      title: 'CONTENTS',
      cell: (one) =>
        summarizeRestorePoint(
          of === undefined ? one.spec : { ...one.spec, items: itemsOf(one), omittedItems: 0 },
        ),
    },
    {
      title: 'ITEMS',
      cell: (one) =>
        itemsOf(one)
          .map((item) => `${describeSnapshotSource(item)}${item.missing === true ? ' (missing)' : ''}`)
          .join(', '),
      isWide: true,
    },
    {
      title: 'CONSISTENCY',
      cell: (one) =>
        describeCapture(
          combineCaptures(
            itemsOf(one)
              .filter(({ missing }) => missing !== true)
              .map(({ capture }) => capture),
          ),
        ),
    },
  ];
  const points = (await fetchPoints(connection)).filter((one) => itemsOf(one).length > 0);
  process.stdout.write(formatObjects(points, columns, flags.output));
  const earlier = of && points.find((one) => findItemByIdentity(one, of, present, 'own') === undefined);
  if (earlier)
    console.error(
      `Note: ${earlier.metadata.name} and those before it are of an earlier ${describeSnapshotSource(of)}`,
    );
}

function findItem(point: RestorePoint, of: OperationSpec['of'], present: readonly KubernetesObject[]) {
  return findItemByIdentity(point, of, present, 'own') ?? findItemByIdentity(point, of, present, 'namesake');
}

/** Restores within one namespace, with no access to the backup's destination or key. */
export async function restoreFromPoint(
  connection: ClusterConnection,
  flags: RestoreIntoFlags,
): Promise<void> {
  const { clusterApi, namespace, signal } = connection;
  const { id, as, overwrite, keepVolumes } = flags;
  const of = readItem(flags);
  if (of === undefined) throw new UsageError('specify a place, or pass --instance or --volume');
  const [other] =
    Object.entries(flags).find(([name, value]) => placeFlags.includes(name) && [value].flat().length > 0) ??
    [];
  if (other !== undefined)
    throw new UsageError(`--${other.replace(/[A-Z]/, (letter) => `-${letter.toLowerCase()}`)} needs a place`);
  const present = await listInstancesOrVolumes(connection, of);
  const point = choosePoint(await fetchPoints(connection), { of, present }, id, namespace);
  const { name = of.name } = findItem(point, of, present) ?? {};
  const target = { ...of, name: as ?? of.name };
  const existing = await clusterApi.get<Target>(
    snapshotSources[of.kind],
    { namespace, name: target.name },
    signal,
  );
  if (existing !== undefined && overwrite !== true)
    throw new Error(
      `${describeSnapshotSource(target)} already exists; pass --as NAME, or --overwrite to replace it`,
    );
  const restorePoint = point.metadata.name;
  const request = {
    of: { ...of, name },
    restorePoint,
    to: as === undefined && name === of.name ? undefined : { name: target.name },
    overwrite,
    keepVolumes,
  };
  const wanted = buildBackupOperation(namespace, request, existing) as Operation; // the server generates its name
  const created = await clusterApi.create(operations, wanted, signal);
  console.error(`restoring from backup ${restorePoint} of ${point.spec.takenAt}`);
  const notes = await followOperation(connection, created, {});
  if (notes !== '') console.error(`Note: ${sanitizeLine(notes)}`);
  console.log(`${describeSnapshotSource(target)} restored`);
}

function choosePoint(
  points: readonly RestorePoint[],
  { of, present }: { readonly of: OperationSpec['of']; readonly present: readonly KubernetesObject[] },
  id: string | undefined,
  namespace: string,
): RestorePoint {
  const having = points.filter(
    (one) => one.metadata.name === (id ?? one.metadata.name) && findItem(one, of, present) !== undefined,
  );
  const [newest] = having;
  const advice = '"muster backup points -o wide" lists the backups';
  if (newest === undefined)
    throw new Error(
      `no backup${id === undefined ? '' : ` ${id}`} of namespace ${namespace} has ${describeSnapshotSource(of)}; ${advice}`,
    );
  // An older backup is never chosen automatically, because it may be very old.
  if (findItem(newest, of, present)?.missing === true)
    throw new Error(
      `${describeSnapshotSource(of)} is missing from backup ${newest.metadata.name}, so choose another with --id; ${advice}`,
    );
  if (id === undefined && findInconsistency(findItem(newest, of, present)?.capture) !== undefined)
    throw new Error(
      `${describeSnapshotSource(of)} is torn in backup ${newest.metadata.name}, so choose a backup with --id; ${advice}`,
    );
  return newest;
}

async function fetchPoints({
  clusterApi,
  namespace,
  signal,
}: ClusterConnection): Promise<readonly RestorePoint[]> {
  return sortNewestFirst((await clusterApi.list(restorePoints, { namespace }, signal)).items);
}

function readItem({ instance, volume }: ItemFlags): OperationSpec['of'] | undefined {
  if (instance !== undefined && volume !== undefined)
    throw new UsageError('pass only one of --instance and --volume');
  if (instance !== undefined) return { kind: 'Instance', name: instance };
  return volume === undefined ? undefined : { kind: 'StorageVolume', name: volume };
}
