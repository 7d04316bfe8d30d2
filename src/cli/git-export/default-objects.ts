import { isDeepStrictEqual } from 'node:util';
import { namespaces, serviceAccounts } from '../../api/builtin.ts';
import { formatFieldPath, type FieldPath } from '../../api/declared/field-path.ts';
import { clusters, members, profiles } from '../../api/generated/resources.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import {
  clusterName,
  defaultNamespace,
  defaultProfile,
  systemNamespace,
  unsetAnnotation,
} from '../../api/names.ts';
import { defaultRetentionHours } from '../../api/storage/trash.ts';
import { isJsonObject, valueAt } from '../../base/json-object.ts';
import { isKind } from './kind-rules.ts';

const builtInNamespaces = [defaultNamespace, systemNamespace, 'kube-system'];

/** Returns what a new cluster creates by itself, given the release's default manifests and the exported objects. */
export function listInitialObjects(
  defaults: readonly KubernetesObject[],
  objects: readonly KubernetesObject[],
): readonly KubernetesObject[] {
  const named = <T extends KubernetesObject>(resource: Pick<T, 'apiVersion' | 'kind'>, more: object) =>
    ({ apiVersion: resource.apiVersion, kind: resource.kind, ...more }) as T; // each caller gives the metadata
  const devices = defaults.find((one) => isKind(one, profiles))?.spec.devices;
  const spaces = objects.filter((one) => isKind(one, namespaces)).map(({ metadata }) => metadata.name);
  return [
    ...defaults,
    named(clusters, {
      metadata: { name: clusterName },
      spec: { trash: { retentionHours: defaultRetentionHours } },
    }),
    ...objects
      .filter((one) => isKind(one, members))
      .map(({ metadata: { name } }) => named(members, { metadata: { name }, spec: {} })),
    ...builtInNamespaces.map((name) => named(namespaces, { metadata: { name } })),
    ...spaces.map((namespace) => named(serviceAccounts, { metadata: { name: 'default', namespace } })),
    ...spaces
      .filter((namespace) => !builtInNamespaces.includes(namespace))
      .map((namespace) =>
        named(profiles, { metadata: { name: defaultProfile, namespace }, spec: { devices } }),
      ),
  ];
}

export function isSameObject(left: KubernetesObject, right: KubernetesObject | undefined): boolean {
  // Parsed YAML and parsed JSON may differ in their prototypes.
  return isDeepStrictEqual(structuredClone(left), structuredClone(right));
}

/** Adds the annotation that removes the initial fields that the object no longer has. An apply would keep them. */
export function withUnsetDefaults(
  object: KubernetesObject,
  initial: KubernetesObject | undefined,
): KubernetesObject {
  const listMissing = (path: FieldPath): readonly FieldPath[] => {
    const value = valueAt(initial, path);
    if (value === undefined) return [];
    if (path.length > 1 && valueAt(object, path) === undefined) return [path];
    return isJsonObject(value) ? Object.keys(value).flatMap((key) => listMissing([...path, key])) : [];
  };
  const fields = listMissing(['spec']).map(formatFieldPath).toSorted().join(',');
  if (fields === '') return object;
  const annotations = { ...object.metadata.annotations, [unsetAnnotation]: fields };
  return { ...object, metadata: { ...object.metadata, annotations } };
}
