import { keyOf } from '../api/resource.ts';
import { ignoreReasons } from '../api/api-error.ts';
import { selectKeptItems } from '../api/storage/trash.ts';
import { findCondition } from '../api/conditions.ts';
import { storagePools, trashItems } from '../api/generated/resources.ts';
import type { StoragePool } from '../api/generated/storage-pool.ts';
import { withMemberSize } from '../api/storage/pool-size.ts';
import { formatTable } from '../base/format-table.ts';
import { gibibyte } from '../base/sizes.ts';
import { retryOnConflict } from '../runtime/retry-on-conflict.ts';
import type { ClusterConnection } from './shared/cluster-connection.ts';
import { createObject } from './shared/create-object.ts';
import { createListCommand } from './shared/list-command.ts';
import { formatObject, type Column } from './shared/output.ts';
import { UsageError } from '../base/usage-error.ts';
import { waitUntilCreated } from './shared/wait-until-ready.ts';
import { readKeyValues } from '../lxd/arguments/key-values.ts';
import { readPoolSettings } from '../lxd/pool-settings.ts';
import { readInputDocument, type InputFlags } from './shared/forms/read-input.ts';
import { editObject } from './shared/forms/edit-object.ts';
import { patchSpec } from '../lxd/translate-config.ts';
import { poolForm } from '../lxd/forms/storage-forms.ts';
import { deleteObjects } from './shared/delete-object.ts';

const columns: readonly Column<StoragePool>[] = [
  { title: 'NAME', cell: ({ metadata }) => metadata.name },
  { title: 'DRIVER', cell: ({ spec }) => spec.driver },
  { title: 'READY', cell: ({ status }) => findCondition(status, 'Ready')?.status },
  { title: 'HEALTHY', cell: ({ status }) => findCondition(status, 'Healthy')?.status },
  { title: 'IN USE', cell: ({ status }) => findCondition(status, 'InUse')?.status },
  { title: 'DESCRIPTION', cell: ({ spec }) => spec.description },
];

export const listPools = createListCommand(storagePools, columns);

async function getPool({ clusterApi, signal }: ClusterConnection, name: string): Promise<StoragePool> {
  const pool = await clusterApi.get(storagePools, { name }, signal);
  if (pool !== undefined) return pool;
  throw new UsageError(`storage pool "${name}" not found; "muster storage list" lists them`);
}

export async function showPool(connection: ClusterConnection, name: string): Promise<void> {
  process.stdout.write(formatObject(await getPool(connection, name), columns, 'yaml'));
}

export async function editPool(connection: ClusterConnection, name: string): Promise<void> {
  await editObject(connection, storagePools, await getPool(connection, name), { form: poolForm });
}

/** Prints the pool's state on each member. */
export async function printPool(connection: ClusterConnection, name: string): Promise<void> {
  const pool = await getPool(connection, name);
  const inGibibytes = (bytes: number | undefined): string =>
    bytes === undefined ? '' : `${(bytes / gibibyte).toFixed(2)}GiB`;
  const rows = (pool.status?.members ?? []).map((part) => [
    ...[part.name, part.state, inGibibytes(part.usedBytes), inGibibytes(part.totalBytes)],
    ...[
      part.source ?? '',
      [part, ...(part.warnings ?? [])].flatMap(({ message }) => message ?? []).join('. '),
    ],
  ]);
  console.log(`${name}: ${pool.spec.driver}\n`);
  console.log(formatTable(['MEMBER', 'STATE', 'USED', 'TOTAL', 'SOURCE', 'MESSAGE'], rows));
}

/** Takes LXD's keys. With `--target`, the source applies only to that member. */
export async function createPool(
  connection: ClusterConnection,
  name: string,
  driver: string,
  words: readonly string[],
  { input, target }: InputFlags & { readonly target?: string },
): Promise<void> {
  // The source of an NFS pool is the same for all members.
  const pairs = [...readKeyValues(words)].map(
    ([key, value]) => [driver === 'nfs' && key === 'source' ? 'nfs.export' : key, value] as const,
  );
  const { source, ...others } = Object.fromEntries(pairs);
  const settings = readPoolSettings(others);
  const stored: StoragePool['spec'] = { driver: driver as StoragePool['spec']['driver'] }; // the API refuses other values
  const given = await readInputDocument(connection, storagePools, {
    input,
    form: poolForm,
    stored,
    site: { member: target },
  });
  const hasSource = source !== undefined || given.spec.members?.some((one) => one.name === target) === true;
  if (hasSource !== (target !== undefined))
    throw new UsageError('source=... is member-specific: pass --target MEMBER');
  const members = source === undefined ? {} : { members: [{ name: target, source }] };
  const spec = patchSpec(given.spec, { ...stored, ...settings, ...members });
  const created = await given.write(() =>
    createObject(connection, storagePools, name, { metadata: given.metadata, spec }),
  );
  await waitUntilCreated(connection, storagePools, created, `muster storage delete ${name}`);
  console.error(`Storage pool ${name} is ready on all online members`);
}

/** The API validates which settings can be changed. */
export async function changePool(
  connection: ClusterConnection,
  name: string,
  words: readonly string[],
  { target }: { readonly target?: string } = {},
): Promise<void> {
  const { source, ...others } = Object.fromEntries(readKeyValues(words));
  if (source !== undefined)
    throw new UsageError(
      `the source is member-specific: see spec.members in "kubectl edit storagepool ${name}"`,
    );
  await retryOnConflict(async () => {
    const pool = await getPool(connection, name);
    const patch =
      target === undefined ? { spec: readPoolSettings(others) } : buildMemberPatch(pool, target, others);
    await connection.clusterApi.mergePatch(storagePools, { name }, patch, {}, connection.signal);
  });
  console.error(`Storage pool ${name} updated; "muster storage info ${name}" shows its state on each member`);
}

function buildMemberPatch(
  { metadata: { name, resourceVersion }, spec, status }: StoragePool,
  member: string,
  { size, ...others }: Readonly<Record<string, string>>,
): object {
  if (size === undefined || Object.keys(others).length > 0)
    throw new UsageError('only size=... can be set with --target; the other settings apply to all members');
  // An entry can outlast the member's part of the pool.
  const known = [...(status?.members ?? []), ...(size === '' ? (spec.members ?? []) : [])];
  if (!known.some((one) => one.name === member))
    throw new UsageError(
      `pool "${name}" is not on a member "${member}"; "muster storage info ${name}" lists them`,
    );
  // A merge patch replaces the whole list, so it must not overwrite a concurrent change.
  const { members = null } = withMemberSize(spec, member, size || undefined);
  return { metadata: { resourceVersion }, spec: { members } };
}

export async function deletePool(connection: ClusterConnection, name: string): Promise<void> {
  const trash = await connection.clusterApi
    .list(trashItems, {}, connection.signal)
    .catch(ignoreReasons('Forbidden'));
  const [item] = selectKeptItems(trash?.items ?? [], name);
  if (item !== undefined)
    throw new UsageError(
      `storage pool "${name}" has disks in the trash, such as ${keyOf(item)}; wait for their expiry, or run "muster trash purge ${item.metadata.name} -n ${item.metadata.namespace ?? ''}"`,
    );
  await deleteObjects(connection, storagePools, [await getPool(connection, name)], {
    done: `Storage pool ${name} deleted`,
    refuse: ({ names }) => `storage pool "${name}" is used by ${names}; move, change or delete them first`,
  });
}
