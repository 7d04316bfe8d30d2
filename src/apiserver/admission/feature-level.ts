import { isDeepStrictEqual } from 'node:util';
import { namespaces, resourceQuotas } from '../../api/builtin.ts';
import {
  backupRestores,
  backupSchedules,
  cephClusters,
  cephDisks,
  clusterLinks,
  clusters,
  fenceDevices,
  instances,
  members,
  operations,
  profiles,
  replicators,
  restrictions,
  snapshots,
  storagePools,
  storageVolumes,
  transfers,
} from '../../api/generated/resources.ts';
import { heirAnnotation } from '../../api/link/failover.ts';
import { replicaModeLabel } from '../../api/link/replica.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { clusterName, imageBytesResource } from '../../api/names.ts';
import type { Resource } from '../../api/resource.ts';
import { valueAt } from '../../base/json-object.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import type { AdmissionRule } from './admission-rule.ts';
import { viewStore } from './store-view.ts';

/** Without a path: the kind as a whole. */
type Novelty = readonly [level: number, Resource<KubernetesObject>, ...path: string[]];

/** What a member of an earlier release would store and then ignore, at the cost of data or of a limit. */
const novelties: readonly Novelty[] = [
  [2, instances, 'spec', 'hold'],
  [2, instances, 'spec', 'application'],
  [2, instances, 'spec', 'rebuildOnImageUpdate'],
  [2, storageVolumes, 'spec', 'hold'],
  [2, snapshots, 'spec', 'from'],
  [2, namespaces, 'metadata', 'labels', replicaModeLabel],
  [2, namespaces, 'metadata', 'annotations', heirAnnotation],
  [2, clusterLinks, 'spec', 'failover'],
  [2, transfers],
  [2, replicators],
  [2, restrictions],
  [3, backupSchedules],
  [3, clusters, 'spec', 'upgrade'],
  [3, cephClusters],
  [3, cephDisks],
  [3, storagePools, 'spec', 'btrfs'],
  [3, storagePools, 'spec', 'ceph', 'managed'],
  [3, storagePools, 'spec', 'cephfs', 'managed'],
  [3, storagePools, 'spec', 'waitsForEntries'],
  [4, clusters, 'spec', 'oidc', 'clientSecretName'],
  [4, clusters, 'spec', 'proxy'],
  [4, backupRestores],
  [4, members, 'spec', 'evacuation', 'remove'],
  [4, instances, 'spec', 'security', 'idmapSize'],
  [4, profiles, 'spec', 'security', 'idmapSize'],
  [4, resourceQuotas, 'spec', 'hard', 'requests.storage'],
  [4, resourceQuotas, 'spec', 'hard', imageBytesResource],
  [4, resourceQuotas, 'spec', 'hard', 'muster.dev/addresses'],
  [4, fenceDevices, 'spec', 'group'],
  [4, instances, 'spec', 'moveToPool'],
  [4, snapshots, 'spec', 'from', 'namespace'],
  [4, transfers, 'spec', 'targetNamespace'],
  [4, operations],
];

/** Refuses what not all members understand yet. What is there already may stay, and be taken away. */
export const admitFeatureLevel: AdmissionRule = ({ kind, place, object, stored }, { store }) => {
  const { plural } = kind.served;
  const apiVersion = object?.['apiVersion'];
  for (const [level, resource, ...path] of novelties) {
    if (resource.plural !== plural || resource.apiVersion !== apiVersion || !isNew(stored, object, path))
      continue;
    // It never falls, so a stale one errs on the safe side. A cluster that has just been founded has none yet.
    const present = viewStore(store).get(clusters, { name: clusterName })?.status?.featureLevel ?? level;
    if (present >= level) continue;
    const what = path.length === 0 ? `a ${resource.kind}` : path.join('.');
    throw forbiddenWrite(
      kind,
      place.name,
      `${what} needs feature level ${level}, and the cluster's is ${present}: older members would ignore it; upgrade all members first`,
    );
  }
  return undefined;
};

function isNew(stored: unknown, object: unknown, path: readonly string[]): boolean {
  const [before, after] = [stored, object].map((one) => valueAt(one, path));
  return path.length === 0 ? before === undefined : after !== undefined && !isDeepStrictEqual(before, after);
}
