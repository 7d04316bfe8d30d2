import { restoreUserExtraKey } from '../../api/cluster/backup.ts';
import { instances, profiles, storagePools, storageVolumes } from '../../api/generated/resources.ts';
import { keyOf } from '../../api/resource.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import { prefixOf } from '../registry/storage-key.ts';
import type { AdmissionRule } from './admission-rule.ts';
import { findPool, isVolume, type Disk } from './disk-places.ts';
import { viewStore, type StoreView } from './store-view.ts';

const prefixes = new Set([instances, profiles, storageVolumes].map(prefixOf));

/** A storage quota counts sizes, so it has no effect in a pool that need not enforce them. Disks that are there may stay. */
export const admitEnforcedSize: AdmissionRule = (
  { kind, object, place, subresource, user },
  { quotas, store },
) => {
  if (!prefixes.has(kind.prefix) || object === undefined || subresource !== undefined) return undefined;
  const quota = quotas
    .of(place.namespace ?? '')
    .find(({ limits }) => limits.some(({ measure }) => measure.kind === 'storage'));
  if (quota === undefined || user.extra?.[restoreUserExtraKey] !== undefined) return undefined;
  const listDisks = (view: StoreView): readonly Disk[] =>
    kind.prefix === prefixOf(profiles)
      ? view.list(instances, place.namespace)
      : [
          view.get<Disk>(kind.prefix === prefixOf(instances) ? instances : storageVolumes, place) ?? [],
        ].flat();
  const before = viewStore(store);
  const after = viewStore(store, { prefix: kind.prefix, place, object });
  const former = new Map(listDisks(before).map((disk) => [keyOf(disk), findPool(before, disk)]));
  for (const disk of listDisks(after)) {
    const pool = findPool(after, disk) ?? '';
    const isRenamed = !isVolume(disk) && disk.spec.renamedFrom !== undefined && !former.has(keyOf(disk));
    if (isRenamed || former.get(keyOf(disk)) === pool) continue;
    if (after.get(storagePools, { name: pool })?.spec.dir?.optionalQuotas !== true) continue;
    const problem = `failed quota: ${quota.name}: pool ${pool} need not enforce sizes; use another pool, or remove its spec.dir.optionalQuotas`;
    throw forbiddenWrite(kind, place.name, problem);
  }
  return undefined;
};
