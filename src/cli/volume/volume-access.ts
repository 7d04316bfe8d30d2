import { members, storagePools, storageVolumes } from '../../api/generated/resources.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { isSharedDriver } from '../../api/storage/is-shared-driver.ts';
import { nameInPool } from '../../api/storage/name-in-pool.ts';
import { buildNewVolume, explainNotCreated } from '../../api/storage/new-volume.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { requireExisting } from '../instance/shared/require-existing.ts';
import { UsageError } from '../../base/usage-error.ts';
import { waitForDeletion } from '../shared/wait-for-deletion.ts';
import { waitUntilCreated } from '../shared/wait-until-ready.ts';
import { patchSpec } from '../../lxd/translate-config.ts';
import type { ObjectMeta } from '../../api/meta.ts';

export interface TargetFlags {
  /** Selects the volume of that name on this member. */
  readonly target?: string | undefined;
}

export async function makeVolume(
  connection: ClusterConnection,
  name: string,
  spec: StorageVolume['spec'],
  metadata: Pick<ObjectMeta, 'annotations' | 'labels'> = {},
): Promise<StorageVolume> {
  const volume = await buildUniquelyNamedVolume(connection, name, spec);
  return connection.clusterApi.create(storageVolumes, patchSpec(volume, { metadata }), connection.signal);
}

/** Builds a new volume. If another member or pool already has a volume of this name, the object gets a different name. */
export async function buildUniquelyNamedVolume(
  { clusterApi, namespace, signal }: ClusterConnection,
  name: string,
  spec: StorageVolume['spec'],
  member = spec.member,
): Promise<StorageVolume> {
  const { items } = await clusterApi.list(storageVolumes, { namespace }, signal);
  const others: StorageVolume[] = [];
  for (const one of items) {
    const isGone =
      nameInPool(one) === name && (await waitForDeletion({ clusterApi, signal }, storageVolumes, one));
    if (!isGone) others.push(one);
  }
  const wanted = buildNewVolume({ name, namespace }, spec, member, others);
  if (typeof wanted === 'string') throw new UsageError(wanted);
  return wanted;
}

/** Finds a volume as LXD does: by its pool, its name in that pool, and its member if several have that name. */
export async function getVolume(
  { clusterApi, namespace, signal }: ClusterConnection,
  pool: string,
  name: string,
  { target }: TargetFlags,
): Promise<StorageVolume> {
  const { items } = await clusterApi.list(storageVolumes, { namespace }, signal);
  const named = items.filter((one) => [nameInPool(one), one.metadata.name].includes(name));
  const fitting = named.filter(
    (one) => one.spec.pool === pool && (target === undefined || (memberOf(one) ?? target) === target),
  );
  if (fitting.length > 1) {
    throw new UsageError(
      `volume "${name}" is on the members ${fitting.map(memberOf).join(', ')}; choose one with --target`,
    );
  }
  if (fitting[0] !== undefined) return fitting[0];
  const places = named.map((one) =>
    one.spec.pool === pool ? `; it is on member ${memberOf(one) ?? ''}` : `; it is in pool ${one.spec.pool}`,
  );
  throw new UsageError(
    `pool ${pool} has no volume "${name}" in namespace ${namespace}${target === undefined ? '' : ` on member ${target}`}${places[0] ?? ''}`,
  );
}

/** Returns the volume that an instance on `member` would use. In a shared pool it may belong to any member. */
export async function getVolumeFor(
  connection: ClusterConnection,
  pool: string,
  name: string,
  member: string | undefined,
): Promise<StorageVolume> {
  try {
    return await getVolume(connection, pool, name, { target: member });
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    const found = await connection.clusterApi.get(storagePools, { name: pool }, connection.signal);
    if (found === undefined || !isSharedDriver(found.spec.driver)) throw error;
    return getVolume(connection, pool, name, {});
  }
}

/** Throws for a volume without a disk, whose snapshot would stay pending and be taken later. One being created is waited for. */
export function requireVolumeDisk(volume: StorageVolume): void {
  const problem = explainNotCreated(volume);
  if (problem !== undefined) throw new UsageError(problem);
}

export function requirePoolAndMember(
  connection: ClusterConnection,
  pool: string,
  member: string | undefined,
): Promise<void> {
  return requireExisting(connection, connection.namespace, [
    ['storage pool', storagePools, [pool]],
    ['member', members, member === undefined ? [] : [member]],
  ]);
}

/** Waits until a new volume is ready. */
export function waitForVolume(connection: ClusterConnection, created: StorageVolume): Promise<StorageVolume> {
  const wayOut = `muster volume delete ${created.spec.pool} ${created.metadata.name}`;
  return waitUntilCreated(connection, storageVolumes, created, wayOut);
}

function memberOf({ spec, status }: StorageVolume): string | undefined {
  return status?.member ?? spec.member;
}
