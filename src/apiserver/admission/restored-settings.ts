import type { Instance } from '../../api/generated/instance.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import type { Operation } from '../../api/generated/operation.ts';
import type { Resource } from '../../api/resource.ts';
import type { StatusCause } from '../../api/api-error.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import type { StoreView } from './store-view.ts';
import { fieldCause } from '../schema/field-cause.ts';
import { instanceProfiles } from '../../api/defaults.ts';
import { networkACLs, networks, profiles, snapshots, storageVolumes } from '../../api/generated/resources.ts';
import { withSnapshotSettings } from '../../api/storage/snapshot-settings.ts';

/** Refuses to restore settings that name an object which is gone: the instance would get them, and then wait with its old disk. */
export function checkRestoredSettings(
  { metadata, spec }: Operation,
  target: Instance | StorageVolume | undefined,
  view: StoreView,
): readonly StatusCause[] {
  const { namespace = '' } = metadata;
  const snapshot = view.get(snapshots, { namespace, name: spec.snapshot ?? '' });
  if (spec.withSettings !== true || snapshot === undefined || target === undefined || 'pool' in target.spec)
    return [];
  const lacks = <T extends KubernetesObject>(
    resource: Resource<T>,
    names: readonly (string | undefined)[],
  ): string[] =>
    names
      .filter(
        (name) =>
          name !== undefined &&
          view.get(resource, resource.namespaced ? { namespace, name } : { name }) === undefined,
      )
      .map((name) => `${resource.kind} "${name ?? ''}"`);
  const listMissing = ({ spec: one }: Instance): readonly string[] => {
    const devices = Object.values(one.devices ?? {});
    return [
      ...lacks(profiles, instanceProfiles(one)),
      ...lacks(
        storageVolumes,
        devices.map(({ disk }) => disk?.volume),
      ),
      ...lacks(
        networks,
        devices.map(({ nic }) => nic?.network),
      ),
      ...lacks(
        networkACLs,
        devices.flatMap(({ nic }) => nic?.acls ?? []),
      ),
    ];
  };
  const wanted = withSnapshotSettings(target as Instance, snapshot); // only a volume has a pool
  const missing = wanted === undefined ? [] : listMissing(wanted);
  if (missing.length === 0) return [];
  const problem = `the snapshot's settings name what no longer exists: ${missing.join(', ')}; create that again, or restore only the disk with "muster restore"`;
  return [fieldCause.forbidden('spec.withSettings', problem)];
}
