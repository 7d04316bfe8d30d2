import { findCondition } from '../../api/conditions.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { storageVolumes } from '../../api/generated/resources.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { buildReplica, buildVolumes, nameReplica } from '../../api/instance/instance-set.ts';
import { instanceSetLabel } from '../../api/instance/set-marks.ts';
import { instanceFinalizer } from '../../api/names.ts';
import { keyInNamespaceOf, keyOf } from '../../api/resource.ts';
import { compareText } from '../../base/compare-text.ts';
import { isDeleting } from '../../reconcilers/finalizers.ts';
import type { StrandedVolume } from '../../reconcilers/maintenance/plan.ts';
import { findSharedPool } from './shared-storage.ts';
import type { ClusterView } from './cluster-view.ts';

type Sources = Pick<ClusterView, 'informers' | 'references'>;

/** Returns the first volume by name of each instance that has no member and needs volumes on this one. */
export function listStrandedVolumes(sources: Sources, member: string): readonly StrandedVolume[] {
  const { informers } = sources;
  const all = informers.storageVolumes
    .list()
    .filter(({ status }) => status?.member === member && status.path !== undefined)
    .filter(
      ({ metadata, spec }) => !isDeleting(metadata) && findSharedPool(informers, spec.pool) === undefined,
    )
    .toSorted((a, b) => compareText(keyOf(a), keyOf(b)))
    .flatMap((volume) => {
      const user = findUnplacedUser(sources, volume);
      return user === undefined ? [] : { volume, user };
    });
  return [...Map.groupBy(all, ({ user }) => keyOf(user)).values()].flatMap(([first]) => first ?? []);
}

function findUnplacedUser(sources: Sources, volume: StorageVolume): Instance | undefined {
  const [user, ...others] = sources.references.instancesOf(storageVolumes, volume.metadata);
  if (others.length > 0) return undefined;
  if (user === undefined || isDeleting(user.metadata)) return findComingReplica(sources, volume);
  return user.status?.member === undefined ? user : undefined;
}

/**
 * Returns the replica that a set is about to create. An evacuation would otherwise end in the gap between a replica and
 * its successor.
 */
function findComingReplica({ informers }: Sources, volume: StorageVolume): Instance | undefined {
  const set = informers.instanceSets.get(
    keyInNamespaceOf(volume, volume.metadata.labels?.[instanceSetLabel] ?? ''),
  );
  if (set === undefined || isDeleting(set.metadata)) return undefined;
  if (findCondition(set.status, 'Ready')?.reason === 'Refused') return undefined;
  const ordinal = Number(/\d+$/.exec(volume.metadata.name)?.[0]);
  const name = nameReplica(set, ordinal);
  const isClaimed = buildVolumes(set, name).some(({ metadata }) => metadata.name === volume.metadata.name);
  // Another finalizer may keep the predecessor forever, and must not hold up the evacuation.
  const former = informers.instances.get(keyInNamespaceOf(volume, name))?.metadata;
  const isFree =
    former === undefined || (isDeleting(former) && former.finalizers?.join() === instanceFinalizer);
  return isClaimed && isFree && ordinal < set.spec.replicas ? buildReplica(set, name) : undefined;
}
