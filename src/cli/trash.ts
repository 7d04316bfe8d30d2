import { ignoreReasons, isApiError } from '../api/api-error.ts';
import { findCondition } from '../api/conditions.ts';
import { formatAge } from '../api/formats/human-age.ts';
import { humanizeBytes } from '../api/formats/quantity.ts';
import type { Operation, OperationSpec } from '../api/generated/operation.ts';
import { operations, trashItems } from '../api/generated/resources.ts';
import type { TrashItem } from '../api/generated/trash-item.ts';
import { identityOf, findByIdentity, matchRecordedIdentity } from '../api/identity.ts';
import { systemNamespace } from '../api/names.ts';
import { buildBackupOperation } from '../api/operation.ts';
import { describeSnapshotSource, snapshotSources } from '../api/storage/snapshot-source.ts';
import { wasTrashedTogether } from '../api/storage/trash-companions.ts';
import {
  erasingReason,
  sortTrashOldestFirst,
  isStrayItem,
  readDiskLifetimeMs,
  swapGroupPrefix,
  readManifest,
} from '../api/storage/trash.ts';
import { sanitizeLine } from '../base/sanitize-line.ts';
import { UsageError } from '../base/usage-error.ts';
import type { Target } from '../operations/step.ts';
import { waitFor } from '../runtime/wait-for.ts';
import { requireNamespace } from './instance/shared/require-existing.ts';
import { type OutputFlags, maxTimeoutMs } from './program/flags.ts';
import { confirm } from './shared/ask.ts';
import type { ClusterConnection } from './shared/cluster-connection.ts';
import { listInstancesOrVolumes } from './shared/list-instances-or-volumes.ts';
import { formatObjects, type Column } from './shared/output.ts';
import { followOperation } from './shared/run-operation.ts';
import {
  listUnreported,
  markReported,
  markUnreported,
  mayRemoveMark,
  resumeUnreported,
} from './trash-retry.ts';

interface RestoreFlags {
  readonly instance?: string;
  readonly volume?: string;
  readonly as?: string;
  readonly overwrite?: boolean;
  readonly keepVolumes?: boolean;
}

const columns: readonly Column<TrashItem>[] = [
  { title: 'ITEM', cell: ({ metadata }) => metadata.name },
  { title: 'TYPE', cell: ({ spec }) => (spec.of.kind === 'Instance' ? 'instance' : 'volume') },
  { title: 'NAME', cell: ({ spec }) => spec.of.name },
  { title: 'REASON', cell: ({ spec }) => spec.reason },
  { title: 'BY', cell: ({ spec }) => spec.erasedBy ?? '' },
  { title: 'ERASED', cell: ({ spec }) => spec.erasedAt.replace(/\.\d+Z$/, 'Z') },
  { title: 'EXPIRES', cell: (item) => (isStrayItem(item) ? 'never' : item.spec.expiresAt) },
  { title: 'SNAPSHOTS', cell: ({ spec }) => `${spec.snapshots?.length ?? 0}`, isWide: true },
  { title: 'POOL', cell: ({ spec }) => spec.pool, isWide: true },
  { title: 'MEMBER', cell: ({ spec }) => spec.member ?? '', isWide: true },
  {
    title: 'SIZE',
    cell: ({ status }) => (status?.usedBytes === undefined ? '' : humanizeBytes(status.usedBytes)),
  },
  { title: 'IN-USE', cell: (item) => formatAge(readDiskLifetimeMs(item) / 1_000) },
];

export async function listTrash(connection: ClusterConnection, { output }: OutputFlags): Promise<void> {
  process.stdout.write(formatObjects(await fetchItems(connection, connection.namespace), columns, output));
}

export async function restoreTrash(
  connection: ClusterConnection,
  word: string | undefined,
  flags: RestoreFlags,
): Promise<void> {
  const { clusterApi, namespace, signal } = connection;
  const { as, overwrite, keepVolumes = false } = flags;
  if (as === '') throw new UsageError('--as needs a name');
  const wanted = readWanted(word, flags);
  if (wanted !== undefined && overwrite === true) {
    const target = { ...wanted, name: as ?? wanted.name };
    if (
      await resumeUnreported(connection, target, async () => (await findNewestItem(connection, wanted))?.item)
    ) {
      console.log(`${describeSnapshotSource(target)} restored`);
      return;
    }
  }
  const item = await (wanted ? chooseNewestItem(connection, wanted) : findNamedItem(connection, word ?? ''));
  const { metadata, spec } = item;
  if (keepVolumes && spec.of.kind !== 'Instance')
    throw new UsageError('--keep-volumes applies only to an instance');
  if (
    flags.volume !== undefined &&
    as === undefined &&
    overwrite === true &&
    (await isSwappedWithInstance(connection, item))
  ) {
    console.error(
      `Note: it has come back with its instance already; to undo that for the volume alone, name the item ${metadata.name}`,
    );
    console.log(`${describeSnapshotSource(spec.of)} restored`);
    return;
  }
  const of = { kind: spec.of.kind, name: spec.of.name };
  const target = {
    ...of,
    name: as ?? flags.instance ?? flags.volume ?? (await findPresentName(connection, item, flags)),
  };
  const existing = await clusterApi.get<Target>(
    snapshotSources[of.kind],
    { namespace, name: target.name },
    signal,
  );
  if (existing !== undefined && overwrite !== true)
    throw new UsageError(
      `${describeSnapshotSource(target)} already exists; ${as === undefined ? 'pass --as NAME, or --overwrite to replace its disk' : 'pass another name to --as'}`,
    );
  const trashItem: OperationSpec['trashItem'] = {
    name: metadata.name,
    ...(of.kind === 'Instance' && { withVolumes: !keepVolumes }),
    ...(metadata.namespace !== namespace && { namespace: systemNamespace }),
  };
  const request = {
    of,
    trashItem,
    to: as === undefined && target.name === of.name ? undefined : { name: target.name },
    overwrite,
  };
  const superseded = overwrite === true ? await listUnreported(connection, target) : [];
  const isMarked = overwrite === true && (await mayRemoveMark(connection));
  const create = (fields: typeof request): Promise<Operation> => {
    const operation = buildBackupOperation(namespace, fields, existing) as Operation; // the server generates its name
    return clusterApi.create(operations, isMarked ? markUnreported(operation) : operation, signal);
  };
  const created = await create(request).catch((error: unknown) => {
    // Release 0.4.0 does not know `withVolumes`, and says which volumes it leaves as they are.
    if (!isApiError(error, 'BadRequest')) throw error;
    return create({ ...request, trashItem: { ...trashItem, withVolumes: undefined } });
  });
  console.error(`restoring ${metadata.name}, which was erased at ${spec.erasedAt}`);
  const notes = await followOperation(connection, created, {});
  for (const operation of [...superseded, created]) await markReported(connection, operation);
  if (notes !== '') console.error(`Note: ${sanitizeLine(notes)}`);
  console.log(`${describeSnapshotSource(target)} restored`);
}

/** An item overwrites its own instance, which may have been renamed since, and not another that has taken the name. */
async function findPresentName(
  connection: ClusterConnection,
  item: TrashItem,
  { overwrite }: RestoreFlags,
): Promise<string> {
  const { of } = item.spec;
  const present = await listInstancesOrVolumes(connection, of);
  const { name } = findByIdentity(present, identityOf(readManifest(item).metadata))?.metadata ?? of;
  if (name !== of.name) console.error(`Note: its ${describeSnapshotSource(of)} is now called ${name}`);
  return overwrite === true || present.some(({ metadata }) => metadata.name === of.name) ? name : of.name;
}

/** A script for release 0.4.0 overwrites the instance and then its volume, which must not swap the volume back. */
async function isSwappedWithInstance(connection: ClusterConnection, item: TrashItem): Promise<boolean> {
  if (item.spec.group?.startsWith(swapGroupPrefix) !== true) return false;
  return (await fetchItems(connection, connection.namespace)).some((root) => wasTrashedTogether(root, item));
}

export async function purgeTrash(
  connection: ClusterConnection,
  names: readonly string[],
  { all = false, yes = false }: { readonly all?: boolean; readonly yes?: boolean },
): Promise<void> {
  const { clusterApi, namespace, signal } = connection;
  if (all === names.length > 0) throw new UsageError('either name items or pass --all');
  await requireNamespace(connection, namespace);
  const known = await fetchItems(connection, namespace);
  // Before strays were in the trash, a script could empty it without losing them.
  for (const { metadata } of all ? known.filter(isStrayItem) : [])
    console.error(`Note: the stray ${metadata.name} is kept; name it to erase it`);
  const chosen = all
    ? known.filter((one) => !isStrayItem(one))
    : names.map(
        (name) => known.find((one) => one.metadata.name === name) ?? refuse(connection, `no item ${name}`),
      );
  if (
    chosen.length > 0 &&
    !yes &&
    !(await confirm(`Erase ${chosen.map(({ metadata }) => metadata.name).join(', ')} for good?`, '--yes'))
  )
    throw new UsageError('nothing was changed');
  for (const { metadata } of chosen)
    await clusterApi.delete(trashItems, metadata, { uid: metadata.uid ?? '' }, signal);
  for (const item of chosen)
    await waitFor(
      connection,
      trashItems,
      item,
      (seen) =>
        `${item.metadata.name} is ${isErasing(seen) ? 'still being erased' : 'erased once its member has answered'}`,
      { stallMs: (seen) => (isErasing(seen) ? maxTimeoutMs : undefined) },
    );
}

function isErasing({ status }: TrashItem): boolean {
  return findCondition(status, 'Ready')?.reason === erasingReason;
}

/** Returns the instance or volume that the flags name, or undefined if an item is named. */
function readWanted(
  word: string | undefined,
  { instance, volume }: RestoreFlags,
): OperationSpec['of'] | undefined {
  if ([word, instance, volume].filter((given) => given !== undefined).length !== 1)
    throw new UsageError('specify one of: an item, --instance NAME or --volume NAME');
  if (instance !== undefined) return { kind: 'Instance', name: instance };
  return volume === undefined ? undefined : { kind: 'StorageVolume', name: volume };
}

async function findNewestItem(
  connection: ClusterConnection,
  wanted: OperationSpec['of'],
): Promise<{ readonly item: TrashItem; readonly isNamesake: boolean } | undefined> {
  const all = await fetchItems(connection, connection.namespace);
  const present = await listInstancesOrVolumes(connection, wanted);
  const items = all.filter((one) => one.spec.of.kind === wanted.kind && !isSecondItemOfDisk(one, all));
  const relate = (item: TrashItem) => {
    const record = { name: item.spec.of.name, identity: identityOf(readManifest(item).metadata) };
    return matchRecordedIdentity(record, wanted.name, present);
  };
  const item = items.find((one) => relate(one) === 'own') ?? items.find((one) => relate(one) === 'namesake');
  return item && { item, isNamesake: relate(item) === 'namesake' };
}

/** Release 0.5.0 could give the disk of a swap a second item, which lacks the group that links it to its volumes. */
function isSecondItemOfDisk(item: TrashItem, all: readonly TrashItem[]): boolean {
  const { disk, member } = item.spec;
  return (
    isStrayItem(item) &&
    all.some(({ spec }) => spec.reason === 'Swapped' && spec.disk === disk && spec.member === member)
  );
}

async function chooseNewestItem(
  connection: ClusterConnection,
  wanted: OperationSpec['of'],
): Promise<TrashItem> {
  const { item, isNamesake } =
    (await findNewestItem(connection, wanted)) ??
    refuse(connection, `no disk of ${describeSnapshotSource(wanted)}`);
  if (isNamesake)
    console.error(`Note: ${item.metadata.name} is of an earlier ${describeSnapshotSource(wanted)}`);
  return item;
}

/** An administrator can also name an item of a deleted namespace, to restore it into the current namespace. */
async function findNamedItem(connection: ClusterConnection, word: string): Promise<TrashItem> {
  const own = await fetchItems(connection, connection.namespace);
  const isNamed = ({ metadata }: TrashItem): boolean => metadata.name === word;
  const found =
    own.find(isNamed) ??
    (await fetchItems(connection, systemNamespace).catch(ignoreReasons('Forbidden')))?.find(isNamed);
  const hint = own.some(({ spec }) => spec.of.name === word)
    ? ' (pass --instance or --volume before that name)'
    : '';
  return found ?? refuse(connection, `no item ${word}${hint}`);
}

function refuse({ namespace }: ClusterConnection, what: string): never {
  throw new UsageError(
    `the trash of namespace ${namespace} has ${what}; "muster trash list" lists its items, and with -n muster-system those of deleted namespaces`,
  );
}

async function fetchItems(
  { clusterApi, signal }: ClusterConnection,
  namespace: string,
): Promise<readonly TrashItem[]> {
  const { items } = await clusterApi.list(trashItems, { namespace }, signal);
  return sortTrashOldestFirst(
    items.filter(({ metadata }) => metadata.deletionTimestamp === undefined),
  ).toReversed();
}
