import type { KubernetesObject } from '../api/meta.ts';
import { compareText } from '../base/compare-text.ts';

/** Identifies an object of any kind. Also the stored form in an inventory. */
export interface ObjectRef {
  readonly apiVersion: string;
  readonly kind: string;
  readonly namespace?: string;
  readonly name: string;
}

export function refOf({ apiVersion, kind, metadata: { name, namespace } }: KubernetesObject): ObjectRef {
  return { apiVersion, kind, ...(namespace === undefined ? {} : { namespace }), name };
}

/** The version is left out, because all versions of a kind show the same object. */
export function formatRef({ apiVersion, kind, namespace, name }: ObjectRef): string {
  const group = apiVersion.includes('/') ? apiVersion.slice(0, apiVersion.indexOf('/')) : '';
  return `${kind}.${group}/${namespace ?? ''}/${name}`;
}

export function keyOfObject(object: KubernetesObject): string {
  return formatRef(refOf(object));
}

/** Returns a display name, such as `Instance default/web`. */
export function describeRef({ kind, namespace, name }: ObjectRef): string {
  return `${kind} ${namespace === undefined ? '' : `${namespace}/`}${name}`;
}

// Dependencies come first. Unlisted kinds sort at the empty entry, between the settings and the instances.
const order = [
  'Namespace',
  'CustomResourceDefinition',
  'ServiceAccount',
  'ClusterRole',
  'ClusterRoleBinding',
  'Role',
  'RoleBinding',
  'Cluster',
  'ResourceQuota',
  'LimitRange',
  'Secret',
  'ConfigMap',
  'ValidatingAdmissionPolicy',
  'ValidatingAdmissionPolicyBinding',
  'ClusterGroup',
  'StoragePool',
  'StorageVolume',
  'NetworkAddressSet',
  'NetworkACL',
  'Network',
  'Profile',
  'PlacementGroup',
  'ImageRemote',
  'Image',
  '',
  'Instance',
  'Snapshot',
];

/** Sorts dependencies before their users, and otherwise by name. */
export function compareByDependency(left: ObjectRef, right: ObjectRef): number {
  return rankOf(left) - rankOf(right) || compareText(formatRef(left), formatRef(right));
}

function rankOf({ kind }: ObjectRef): number {
  const rank = order.indexOf(kind);
  return rank < 0 ? order.indexOf('') : rank;
}
