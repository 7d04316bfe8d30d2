// What an object needs: the references that its schema declares, and those that no text field spells out.
import {
  clusterRoleBindings,
  clusterRoles,
  roleBindings,
  roles,
  secrets,
  type RoleBinding,
} from '../../api/builtin.ts';
import type * as types from '../../api/generated/kinds.ts';
import { referenceFields } from '../../api/generated/references.ts';
import * as kinds from '../../api/generated/resources.ts';
import { isForceRemoved } from '../../api/healing/is-given-up.ts';
import { registrySecret } from '../../api/instance/application.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { systemNamespace } from '../../api/names.ts';
import { bgpPasswordsSecret } from '../../api/network/bgp.ts';
import { ovnAuthoritySecret, ovnClientSecret } from '../../api/network/ovn.ts';
import { zoneKeysSecret } from '../../api/network/zone-records.ts';
import { keyOfNetworkAcl } from '../../api/policy/compile-policy.ts';
import {
  findReferences,
  isDependency,
  listFields,
  resourceOfKind,
} from '../../api/references/find-references.ts';
import { parseKey, type ObjectName, type Resource } from '../../api/resource.ts';
import { cephKeysSecret, cephName, usesManagedCeph } from '../../api/storage/ceph.ts';
import type { StoreView } from '../../apiserver/admission/store-view.ts';
import { formatRef, refOf } from '../../manifests/object-ref.ts';
import { isRenameSource } from '../../api/placement/is-renamed-from.ts';
import { isBlocking, withDefaultReferences } from '../../api/references/list-held.ts';

type AnyResource = Resource<KubernetesObject>;

export interface Need {
  /** The needed object, from `formatRef`. */
  readonly key: string;
  /** A finalizer keeps the needed object until this one is gone. */
  readonly isBlocking: boolean;
  readonly isOptional?: boolean;
}

function uses({ apiVersion, kind }: AnyResource, { name, namespace }: ObjectName): Need {
  const metadata = namespace === undefined ? { name } : { name, namespace };
  return { key: formatRef(refOf({ apiVersion, kind, metadata })), isBlocking: false };
}

function blocks(resource: AnyResource, name: ObjectName): Need {
  return { ...uses(resource, name), isBlocking: true };
}

function usesSecret(name: string): Need {
  return uses(secrets, { name, namespace: systemNamespace });
}

function listRole({ metadata, roleRef: { kind, name } }: RoleBinding): readonly Need[] {
  return [kind === roles.kind ? uses(roles, { ...metadata, name }) : uses(clusterRoles, { name })];
}

function listHost({ status }: types.Instance | types.StorageVolume, view: StoreView): readonly Need[] {
  const member = view.get(kinds.members, { name: status?.member ?? '' });
  return member === undefined || isForceRemoved(member.metadata)
    ? []
    : [blocks(kinds.members, member.metadata)];
}

/** A rename takes over the disk of the former instance, and then deletes that itself. */
function listFormer(successor: types.Instance, view: StoreView): readonly Need[] {
  const { metadata, spec, status } = successor;
  const former = view.get(kinds.instances, { ...metadata, name: spec.renamedFrom ?? '' });
  const isPending = status?.imageDigest === undefined || former?.status?.renamedTo?.uid === metadata.uid;
  return former !== undefined && isPending && isRenameSource(successor, former)
    ? [uses(kinds.instances, former.metadata)]
    : [];
}

const ceph = blocks(kinds.cephClusters, { name: cephName });

const implied = new Map<AnyResource, (object: never, view: StoreView) => readonly (Need | false)[]>([
  [roleBindings, listRole],
  [clusterRoleBindings, listRole],
  [kinds.cephClusters, () => [usesSecret(cephKeysSecret)]],
  [kinds.cephDisks, () => [ceph]],
  [
    kinds.clusterLinks,
    ({ spec, status }: types.ClusterLink) => [
      spec.tokenSecret !== undefined && status?.fingerprint === undefined && usesSecret(spec.tokenSecret),
      spec.preSharedKeySecret !== undefined &&
        status?.fingerprint === undefined &&
        usesSecret(spec.preSharedKeySecret),
    ],
  ],
  [
    kinds.clusters,
    ({ spec }: types.Cluster) =>
      spec?.ovn === undefined ? [] : [usesSecret(ovnClientSecret), usesSecret(ovnAuthoritySecret)],
  ],
  [
    kinds.images,
    ({ metadata, spec: { source } }: types.Image, view) => [
      view.get(kinds.imageRemotes, { name: source.remote ?? '' })?.spec.protocol === 'oci' &&
        uses(secrets, { ...metadata, name: registrySecret }),
    ],
  ],
  [
    kinds.instances,
    (instance: types.Instance, view) => [...listHost(instance, view), ...listFormer(instance, view)],
  ],
  [
    kinds.members,
    ({ spec, status }: types.Member) => [
      spec.preSharedKeySecret !== undefined &&
        status?.id === undefined &&
        usesSecret(spec.preSharedKeySecret),
    ],
  ],
  [
    kinds.networkZones,
    ({ spec }: types.NetworkZone) => [
      spec.peers.some(({ signed }) => signed === true) && usesSecret(zoneKeysSecret),
    ],
  ],
  [
    kinds.networks,
    ({ spec: { acls = [], bgp } }: types.Network) => [
      ...acls.map((entry) => uses(kinds.networkACLs, parseKey(keyOfNetworkAcl(entry)))),
      bgp?.peers.some(({ passwordKey }) => passwordKey !== undefined) === true &&
        usesSecret(bgpPasswordsSecret),
    ],
  ],
  [kinds.storagePools, (pool: types.StoragePool) => [usesManagedCeph(pool) && ceph]],
  [kinds.storageVolumes, listHost],
]);

/** Returns the objects that need each object, by its key. Without `namespaces`, searches all of them. */
export function indexNeeds(
  view: StoreView,
  namespaces?: ReadonlySet<string>,
): ReadonlyMap<string, readonly (Need & { readonly user: KubernetesObject })[]> {
  const declaring = Object.keys(referenceFields).filter((kind) => listFields(kind, isDependency).length > 0);
  const all = [...new Set([...implied.keys(), ...declaring.map(resourceOfKind)])].flatMap((resource) =>
    (resource.namespaced && namespaces ? [...namespaces] : [undefined])
      .flatMap((namespace) => view.list(resource, namespace))
      .flatMap((user) => listNeeds(resource, user, view).map((need) => ({ ...need, user }))),
  );
  return Map.groupBy(all, ({ key }) => key);
}

function listNeeds(resource: AnyResource, object: KubernetesObject, view: StoreView): readonly Need[] {
  const declared = findReferences(withDefaultReferences(object), isDependency).flatMap(
    ({ field, targets, isOptional }) =>
      targets.map((target) => ({
        ...uses(resourceOfKind(target.kind), target),
        isBlocking: isBlocking(field),
        isOptional,
      })),
  );
  // The function is chosen by the object's kind.
  const others = implied.get(resource)?.(object as never, view) ?? [];
  return [...declared, ...others.filter((need) => need !== false)];
}
