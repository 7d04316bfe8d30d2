import type { BackupScheduleSpec } from '../api/generated/backup-schedule.ts';
import type { Image } from '../api/generated/image.ts';
import type { Instance } from '../api/generated/instance.ts';
import type { Profile } from '../api/generated/profile.ts';
import type { StorageVolume } from '../api/generated/storage-volume.ts';
import { backupLabel } from '../api/cluster/backup.ts';
import { expandWithExistingProfiles } from '../api/instance/expand-instance.ts';
import { matchesSelector } from '../api/label-selector.ts';
import type { KubernetesObject } from '../api/meta.ts';
import { defaultNamespace, instanceFinalizer, systemNamespace, volumeFinalizer } from '../api/names.ts';
import { isDrillNamespace } from '../api/cluster/drill.ts';
import { keyInNamespaceOf, keyOf } from '../api/resource.ts';
import type { BackupItem, BackupSubject } from './backup-index.ts';

export type ItemToBackUp = Pick<BackupItem, 'type'> & BackupSubject;

interface Objects {
  readonly instances: readonly Instance[];
  readonly volumes: readonly StorageVolume[];
  readonly images: readonly Image[];
  readonly profiles: readonly Profile[];
}

export type Selection = Pick<BackupScheduleSpec, 'namespaces' | 'selector'>;

/**
 * Returns what a backup must contain besides the store. That includes objects being deleted, which may stay in use for long.
 * An image from a remote is included only while an instance refers to it, because remotes drop their old versions.
 */
export function listItemsToBackUp(objects: Objects, selection: Selection = {}): readonly ItemToBackUp[] {
  const { instances, volumes, images } = select(objects, selection);
  const used = new Set(instances.map((one) => keyInNamespaceOf(one, one.spec.image ?? '')));
  const isNowhereElse = (image: Image): boolean =>
    (image.spec.source.remote ?? image.spec.source.url) === undefined || used.has(keyOf(image));
  return [
    ...instances
      .filter((one) => one.status?.imageDigest !== undefined && !isDiskAlreadyDeleted(one))
      .map((one) => ({ ...describe('Instance', one), type: one.spec.type })),
    ...volumes
      .filter((one) => one.status?.path !== undefined && !isDiskAlreadyDeleted(one))
      .map((one) => describe('StorageVolume', one)),
    ...images
      .filter(
        ({ metadata, status }) =>
          status?.digest !== undefined &&
          (metadata.namespace !== systemNamespace || metadata.labels?.[backupLabel] === undefined),
      )
      .filter(isNowhereElse)
      .map((one) => ({ ...describe('Image', one), type: one.spec.type })),
  ].filter(({ namespace }) => !isDrillNamespace(namespace));
}

/** A selected instance brings its volumes and its image, whatever their labels. */
function select(
  { profiles, ...all }: Objects,
  { namespaces, selector = {} }: Selection,
): Omit<Objects, 'profiles'> {
  const { matchLabels = {}, matchExpressions = [] } = selector;
  const matches = ({ metadata: { namespace = defaultNamespace, labels = {} } }: KubernetesObject): boolean =>
    (namespaces?.includes(namespace) ?? true) && matchesSelector({ matchLabels, matchExpressions }, labels);
  const instances = all.instances.filter(matches);
  const profilesByKey = new Map(profiles.map((one) => [keyOf(one), one]));
  const attached = new Set(
    instances.flatMap((one) => {
      const { devices } = expandWithExistingProfiles(one, (name) =>
        profilesByKey.get(keyInNamespaceOf(one, name)),
      );
      return [...devices.values()].map(({ disk }) => keyInNamespaceOf(one, disk?.volume ?? ''));
    }),
  );
  const used = new Set(instances.map((one) => keyInNamespaceOf(one, one.spec.image ?? '')));
  return {
    instances,
    volumes: all.volumes.filter((one) => matches(one) || attached.has(keyOf(one))),
    images: all.images.filter((one) => matches(one) || used.has(keyOf(one))),
  };
}

/** Whether the member has deleted the instance's or volume's disk, and only another finalizer keeps the object. */
export function isDiskAlreadyDeleted({
  kind,
  metadata: { deletionTimestamp, finalizers = [] },
}: KubernetesObject): boolean {
  const own = { Instance: instanceFinalizer, StorageVolume: volumeFinalizer }[kind];
  return deletionTimestamp !== undefined && own !== undefined && !finalizers.includes(own);
}

function describe(
  kind: BackupSubject['kind'],
  { metadata }: Image | Instance | StorageVolume,
): BackupSubject {
  const { namespace = defaultNamespace, name, uid = '' } = metadata;
  return { kind, namespace, name, uid };
}
