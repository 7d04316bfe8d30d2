import { namespaces } from '../../api/builtin.ts';
import {
  clusterGroups,
  images,
  instances,
  networkACLs,
  networks,
  profiles,
  storagePools,
  storageVolumes,
} from '../../api/generated/resources.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import type { Resource } from '../../api/resource.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import type { NamedKind } from '../../lxd/map-name.ts';
import { UsageError } from '../../base/usage-error.ts';
import { oldNameAnnotation, sourceLabel } from './marks.ts';
import { createNameMapper } from './names.ts';
import { defaultProject, type Inventory } from './read-inventory.ts';

/** Projects come first, because other objects are trusted only in their project's namespace. */
const madeKinds = [
  ['project', namespaces],
  ['group', clusterGroups],
  ['pool', storagePools],
  ['network', networks],
  ['acl', networkACLs],
  ['image', images],
  ['instance', instances],
  ['profile', profiles],
  ['volume', storageVolumes],
] as readonly (readonly [NamedKind, Resource<KubernetesObject>])[]; // only their metadata is read

/**
 * Recovers the names of adopted objects from their annotations, so that `--map` is needed only once. Tenants can forge those
 * annotations, so an object counts only in its own project's namespace.
 */
export async function recoverAdoptedNames(
  { clusterApi, signal }: Pick<ClusterConnection, 'clusterApi' | 'signal'>,
  inventory: Inventory,
  asked: ReadonlyMap<string, string>,
): Promise<Map<string, string>> {
  const chosen = new Map(asked);
  const nameOf = createNameMapper(inventory, chosen, false);
  for (const [kind, resource] of madeKinds) {
    const { items } = await clusterApi.list(
      resource,
      { labelSelector: `${sourceLabel}=${inventory.server.id}` },
      signal,
    );
    for (const { annotations, name, namespace } of items.map(({ metadata }) => metadata)) {
      const old = annotations?.[oldNameAnnotation] ?? '';
      const [said, first = '', second] = old.split('/');
      const project = second === undefined ? defaultProject : first;
      const isAtHome = namespace === undefined || namespace === nameOf({ kind: 'project', name: project });
      if (said !== kind || !isAtHome) continue;
      if ((chosen.get(old) ?? name) !== name)
        throw new UsageError(
          `${old} was already adopted as ${resource.kind} ${name}, and cannot also be ${chosen.get(old) ?? ''}`,
        );
      chosen.set(old, name);
    }
  }
  return chosen;
}
