import { findCondition } from '../../api/conditions.ts';
import {
  instances,
  profiles,
  storagePools,
  snapshots,
  storageVolumes,
} from '../../api/generated/resources.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { nameInPool } from '../../api/storage/name-in-pool.ts';
import { chooseName } from '../../api/storage/snapshot-names.ts';
import { nameVolumeSnapshot } from '../../api/storage/snapshot-source.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { expandSpec } from '../../api/instance/expand-spec.ts';
import { reportChangeBlocker } from '../instance/shared/find-change-blocker.ts';
import { readExpandedInstance } from '../instance/shared/attached-volumes.ts';
import { getInstance } from '../instance/shared/instance-access.ts';
import { describeSnapshots, getSnapshot, listSnapshots } from '../instance/shared/snapshot-access.ts';
import { formatObject, formatObjects, type Column } from '../shared/output.ts';
import type { OutputFlags } from '../program/flags.ts';
import { takeSnapshotOf } from '../instance/shared/take-snapshot.ts';
import { UsageError } from '../../base/usage-error.ts';
import {
  getVolume,
  getVolumeFor,
  makeVolume,
  requireVolumeDisk,
  requirePoolAndMember,
  waitForVolume,
  type TargetFlags,
} from './volume-access.ts';
import { waitUntilReady } from '../shared/wait-until-ready.ts';
import { volumeRules } from '../../lxd/volume-settings.ts';
import { readKeyValues } from '../../lxd/arguments/key-values.ts';
import { sanitizeLine } from '../../base/sanitize-line.ts';
import { runOperation } from '../shared/run-operation.ts';
import { readInputDocument, type InputFlags } from '../shared/forms/read-input.ts';
import { editObject } from '../shared/forms/edit-object.ts';
import { patchConfig, patchSpec } from '../../lxd/translate-config.ts';
import { volumeForm } from '../../lxd/forms/storage-forms.ts';
import { omitUndefined } from '../../base/json-object.ts';
import { requireExisting } from '../instance/shared/require-existing.ts';
import { shouldRun } from '../../api/instance/should-run.ts';
import { deleteObjects, nameUsersOfKind } from '../shared/delete-object.ts';

const columns: readonly Column<StorageVolume>[] = [
  { title: 'POOL', cell: ({ spec }) => spec.pool },
  { title: 'NAME', cell: nameInPool },
  { title: 'SIZE', cell: ({ spec }) => spec.size },
  { title: 'MEMBER', cell: ({ status }) => status?.member },
  { title: 'IN USE', cell: ({ status }) => findCondition(status, 'InUse')?.status },
  {
    title: 'READY',
    cell: ({ metadata, status }) =>
      metadata.deletionTimestamp === undefined ? findCondition(status, 'Ready')?.status : 'Deleting',
  },
  { title: 'CONTENT', cell: ({ spec }) => spec.contentType ?? 'filesystem' },
  { title: 'DESCRIPTION', cell: ({ spec }) => spec.description },
];

export async function listVolumes(
  connection: ClusterConnection,
  pool: string | undefined,
  { output }: OutputFlags,
): Promise<void> {
  const { clusterApi, namespace, signal } = connection;
  const { items } = await clusterApi.list(storageVolumes, { namespace }, signal);
  const chosen = items.filter(({ spec }) => pool === undefined || spec.pool === pool);
  if (pool !== undefined && chosen.length === 0)
    await requireExisting(connection, '', [['storage pool', storagePools, [pool]]]);
  process.stdout.write(formatObjects(chosen, columns, output));
}

export async function showVolume(
  connection: ClusterConnection,
  pool: string,
  name: string,
  flags: TargetFlags,
): Promise<void> {
  process.stdout.write(formatObject(await getVolume(connection, pool, name, flags), columns, 'yaml'));
}

export async function editVolume(
  connection: ClusterConnection,
  pool: string,
  name: string,
  flags: TargetFlags,
): Promise<void> {
  await editObject(connection, storageVolumes, await getVolume(connection, pool, name, flags), {
    form: volumeForm,
  });
}

export async function printVolume(
  connection: ClusterConnection,
  pool: string,
  name: string,
  flags: TargetFlags,
): Promise<void> {
  const volume = await getVolume(connection, pool, name, flags);
  const { metadata, spec, status } = volume;
  const ready = findCondition(status, 'Ready');
  const lines = Object.entries({
    Name: nameInPool(volume),
    Pool: spec.pool,
    Member: status?.member,
    Deleted:
      metadata.deletionTimestamp && `${metadata.deletionTimestamp}; it will be deleted when nothing uses it`,
    Waiting: ready?.status === 'False' ? ready.message : undefined,
    Content: spec.contentType ?? 'filesystem',
    Size: spec.size,
    'Used by': (await listUsers(connection, volume)).join(', ') || 'none',
    Schedule: spec.snapshots?.schedule,
    Description: spec.description,
  }).map(([title, value]) => (value === undefined ? '' : `${title}: ${sanitizeLine(value)}\n`));
  process.stdout.write(lines.join('') + describeSnapshots(await listSnapshots(connection, volume)));
}

export async function createVolume(
  connection: ClusterConnection,
  pool: string,
  name: string,
  words: readonly string[],
  { input, target, type }: InputFlags & TargetFlags & { readonly type?: 'block' | 'filesystem' },
): Promise<void> {
  const patch = patchConfig(volumeRules, readKeyValues(words));
  const given = await readInputDocument(connection, storageVolumes, {
    input,
    form: volumeForm,
    stored: { pool },
  });
  await requirePoolAndMember(connection, pool, target);
  const wanted = patchSpec(given.spec, {
    ...patch,
    ...omitUndefined({ pool, contentType: type, member: target }),
  });
  const spec = { ...(wanted.contentType === 'block' && { size: '10GiB' }), ...wanted };
  const created = await given.write(() => makeVolume(connection, name, spec, given.metadata));
  if (target !== undefined) await waitForVolume(connection, created);
  const where =
    target === undefined ? '; it will be placed with the first instance that uses it' : ` on ${target}`;
  console.error(`Volume ${name} created${where}`);
}

export async function changeVolume(
  connection: ClusterConnection,
  pool: string,
  volume: string,
  words: readonly string[],
  flags: TargetFlags,
): Promise<void> {
  const { clusterApi, namespace, signal } = connection;
  const spec = patchConfig(volumeRules, readKeyValues(words));
  const { name } = (await getVolume(connection, pool, volume, flags)).metadata;
  const changed = await clusterApi.mergePatch(storageVolumes, { namespace, name }, { spec }, {}, signal);
  if (changed.status?.member === undefined) return;
  await waitUntilReady(
    connection,
    storageVolumes,
    changed,
    ({ metadata, status }) => status?.observedGeneration === metadata.generation,
  );
}

export function unsetVolumeKey(
  connection: ClusterConnection,
  pool: string,
  volume: string,
  key: string,
  flags: TargetFlags,
): Promise<void> {
  return changeVolume(connection, pool, volume, [`${key}=`], flags);
}

export async function deleteVolume(
  connection: ClusterConnection,
  pool: string,
  word: string,
  flags: TargetFlags & { readonly purge?: boolean },
): Promise<void> {
  const [volume = '', ...rest] = word.split('/');
  const found = await getVolume(connection, pool, volume, flags);
  if (rest.length > 0) {
    await deleteObjects(connection, snapshots, [await getSnapshot(connection, found, rest.join('/'))]);
    return;
  }
  await deleteObjects(connection, storageVolumes, [found], {
    purge: flags.purge,
    refuse(blocking) {
      const attached = nameUsersOfKind(blocking, instances.kind);
      const carriers = nameUsersOfKind(blocking, profiles.kind);
      return attached === undefined && carriers !== undefined
        ? `volume "${volume}" is used by profile ${carriers}; "muster profile device remove" removes it from a profile`
        : `volume "${volume}" is used by ${attached ?? blocking.names}; "muster volume detach" detaches it from an instance`;
    },
  });
}

/**
 * Lists the instances that use the volume. Reads their specs, because the condition InUse lags behind an attach or a detach.
 */
async function listUsers(
  { clusterApi, namespace, signal }: ClusterConnection,
  volume: StorageVolume,
  counts: (instance: Instance) => boolean = () => true,
): Promise<readonly string[]> {
  const [{ items }, shared] = await Promise.all([
    clusterApi.list(instances, { namespace }, signal),
    clusterApi.list(profiles, { namespace }, signal),
  ]);
  const isUser = (instance: Instance): boolean =>
    attaches(expandSpec(instance, shared.items) ?? instance.spec, volume);
  return items
    .filter(counts)
    .filter(isUser)
    .map(({ metadata }) => metadata.name);
}

function attaches({ devices = {} }: Pick<Instance['spec'], 'devices'>, { metadata }: StorageVolume): boolean {
  return Object.values(devices).some(({ disk }) => disk?.volume === metadata.name);
}

/** `place` is the path, or the name of the device and then the path. */
export async function attachVolume(
  connection: ClusterConnection,
  pool: string,
  volume: string,
  instance: string,
  place: readonly string[],
): Promise<void> {
  const user = await getInstance(connection, instance);
  const { devices } = await readExpandedInstance(connection, user);
  const { metadata, spec } = await getVolumeFor(connection, pool, volume, user.status?.member);
  const { path, device = volume } = readPlace(spec, place);
  // A profile's device may be replaced only by name.
  const isTaken = device === volume ? devices.has(device) : user.spec.devices?.[device] !== undefined;
  if (isTaken)
    throw new UsageError(`${instance} already has a device ${device}; give the volume another device name`);
  const disk = { path, volume: metadata.name };
  await reportChangeBlocker(
    connection,
    await changeDevice(connection, instance, device, { type: 'disk', disk }),
  );
}

function readPlace(
  { contentType = 'filesystem' }: StorageVolume['spec'],
  place: readonly string[],
): { readonly path?: string; readonly device: string | undefined } {
  const [last, device] = place.toReversed();
  if (contentType === 'filesystem') {
    if (last?.startsWith('/') === true && place.length <= 2) return { path: last, device };
    throw new UsageError('specify the mount path in the instance, such as /srv');
  }
  if (last?.startsWith('/') !== true && place.length <= 1) return { device: last };
  throw new UsageError(`a volume of the content type ${contentType} has no path: the guest mounts it`);
}

export async function detachVolume(
  connection: ClusterConnection,
  pool: string,
  volume: string,
  instance: string,
  device?: string,
): Promise<void> {
  const {
    spec: { devices = {} },
    status,
  } = await getInstance(connection, instance);
  const { metadata } = await getVolumeFor(connection, pool, volume, status?.member);
  const found = Object.entries(devices)
    .filter(([name, { disk }]) => disk?.volume === metadata.name && (device ?? name) === name)
    .map(([name]) => name);
  if (found.length === 0) throw new UsageError(`${instance} itself has no device with volume ${volume}`);
  if (metadata.deletionTimestamp !== undefined) {
    throw new UsageError(
      `volume "${volume}" was deleted, and its files are removed when the last instance detaches it; ` +
        `save what you need, then run "muster device remove ${instance} ${found[0] ?? ''}"`,
    );
  }
  for (const name of found) await changeDevice(connection, instance, name, null);
}

export async function snapshotVolume(
  connection: ClusterConnection,
  pool: string,
  volume: string,
  given: string | undefined,
  { expiry, target }: TargetFlags & { readonly expiry?: string },
): Promise<void> {
  const found = await getVolume(connection, pool, volume, { target });
  requireVolumeDisk(found);
  const { metadata } = found;
  const snapshot = given ?? chooseName(await listSnapshots(connection, found));
  const name = nameVolumeSnapshot(metadata.name, snapshot);
  await takeSnapshotOf(connection, { of: { kind: 'StorageVolume', name: metadata.name }, name, expiry });
  console.error(`Snapshot ${volume}/${snapshot} created`);
}

/**
 * Restores a volume, unless a running instance uses it. A request that waited would erase the volume at the instance's
 * next stop, which may be months away.
 */
export async function restoreVolume(
  connection: ClusterConnection,
  pool: string,
  volume: string,
  snapshot: string,
  flags: TargetFlags & { readonly purge?: boolean },
): Promise<void> {
  const stored = await getVolume(connection, pool, volume, flags);
  const found = await getSnapshot(connection, stored, snapshot);
  const users = await listUsers(connection, stored, shouldRun);
  if (users.length > 0)
    throw new UsageError(
      `volume "${volume}" is in use, and was not changed; run "muster stop ${users.join(' ')}" first`,
    );
  await runOperation(connection, stored, {
    action: 'Restore',
    snapshot: found.metadata.name,
    purge: flags.purge,
  });
  console.error(`Volume ${volume} restored from snapshot ${volume}/${snapshot}`);
}

async function changeDevice(
  { clusterApi, namespace, signal }: ClusterConnection,
  instance: string,
  device: string,
  value: object | null,
): Promise<Instance> {
  const desired = { spec: { devices: { [device]: value } } };
  return clusterApi.mergePatch(instances, { namespace, name: instance }, desired, {}, signal);
}
