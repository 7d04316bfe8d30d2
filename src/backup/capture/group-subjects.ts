import type { Instance } from '../../api/generated/instance.ts';
import type { Profile } from '../../api/generated/profile.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { expandWithExistingProfiles } from '../../api/instance/expand-instance.ts';
import { keyInNamespaceOf, keyOf } from '../../api/resource.ts';
import type { ItemToBackUp } from '../list-items-to-back-up.ts';

/** Instances and volumes of one namespace and one member, which are captured at one moment. */
export type ConsistencyGroup = readonly ItemToBackUp[];

interface Objects {
  readonly instances: readonly Instance[];
  readonly volumes: readonly StorageVolume[];
  readonly profiles: readonly Profile[];
}

/** The uids of an instance and of a volume that it can write. */
type Attachment = readonly [instance: string, volume: string];

// The size of a group is limited, because all its instances stay frozen until its last disk is copied.
const maxInstances = 8;

/**
 * Groups the instances and volumes that must be snapshotted together; images are left out. An instance is grouped with the
 * writable volumes on its member, and through them with their other writers. If such a group has too many instances, the
 * volumes that they share are snapshotted separately.
 */
export function groupSubjects(
  wanted: readonly ItemToBackUp[],
  objects: Objects,
): readonly ConsistencyGroup[] {
  const subjects = wanted.filter(({ kind }) => kind !== 'Image');
  const uids = new Set(subjects.map(({ uid }) => uid));
  const attachments = listAttachments(objects).filter((pair) => pair.every((uid) => uids.has(uid)));
  const exclusive = [...Map.groupBy(attachments, ([, volume]) => volume).values()]
    .filter((writers) => writers.length === 1)
    .flat();
  return connect(subjects, attachments).flatMap((group) =>
    group.filter(({ kind }) => kind === 'Instance').length > maxInstances
      ? connect(group, exclusive)
      : [group],
  );
}

/** Takes one group from each namespace in turn, so that no namespace's disks wait for all those of another. */
export function interleaveByNamespace(groups: readonly ConsistencyGroup[]): readonly ConsistencyGroup[] {
  return [...Map.groupBy(groups, ([first]) => first?.namespace).values()]
    .flatMap((own) => own.map((group, round) => ({ group, round })))
    .toSorted((a, b) => a.round - b.round)
    .map(({ group }) => group);
}

function listAttachments({ instances, volumes, profiles }: Objects): readonly Attachment[] {
  const volumesByKey = new Map(volumes.map((one) => [keyOf(one), one]));
  const profilesByKey = new Map(profiles.map((one) => [keyOf(one), one]));
  return instances.flatMap((instance) => {
    const { devices } = expandWithExistingProfiles(instance, (name) =>
      profilesByKey.get(keyInNamespaceOf(instance, name)),
    );
    const written = [...devices.values()].flatMap(({ disk }) =>
      disk?.volume === undefined || disk.readOnly === true
        ? []
        : (volumesByKey.get(keyInNamespaceOf(instance, disk.volume)) ?? []),
    );
    return [...new Set(written)]
      .filter(({ status }) => status?.member === instance.status?.member)
      .map(({ metadata }): Attachment => [instance.metadata.uid ?? '', metadata.uid ?? '']);
  });
}

/** Returns the connected components, in the order of the subjects. */
function connect(
  subjects: ConsistencyGroup,
  attachments: readonly Attachment[],
): readonly ConsistencyGroup[] {
  const parents = new Map<string, string>();
  const findRoot = (uid: string): string => {
    let root = uid;
    for (let parent = parents.get(root); parent !== undefined; parent = parents.get(root)) root = parent;
    return root;
  };
  for (const [instance, volume] of attachments) {
    const from = findRoot(instance);
    const to = findRoot(volume);
    if (from !== to) parents.set(from, to);
  }
  return [...Map.groupBy(subjects, ({ uid }) => findRoot(uid)).values()];
}
