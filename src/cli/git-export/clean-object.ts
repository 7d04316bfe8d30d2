import { isDeepStrictEqual } from 'node:util';
import { customResourceDefinitions, secrets, type CustomResourceDefinition } from '../../api/builtin.ts';
import { findCondition } from '../../api/conditions.ts';
import { lastAppliedAnnotation } from '../../api/declared/declaring-managers.ts';
import { formatFieldPath, parseFieldPath, withValueAt } from '../../api/declared/field-path.ts';
import { clearedDefaults } from '../../api/generated/own-writes.ts';
import { images, instances, members, storageVolumes } from '../../api/generated/resources.ts';
import { musterApiVersion, musterGroup, type KubernetesObject } from '../../api/meta.ts';
import { defaultProfile } from '../../api/names.ts';
import { valueAt, type JsonObject } from '../../base/json-object.ts';
import { isKind } from './kind-rules.ts';
import type { ExportItem } from './read-objects.ts';

/** The labels and annotations under muster.dev/ that are settings. All others record a request or Muster's own work. */
export const exportedMarks: ReadonlySet<string> = new Set(
  [
    ...['aggregate-to', 'compose-network', 'contact', 'description', 'hwaddrs', 'maas-machine', 'prune'],
    ...['lxd-client', 'lxd-image', 'lxd-spellings', 'replica-cluster', 'replica-heir', 'replica-mode'],
    ...['out-of-service', 'shares-images', 'shares-profiles', 'skip-trash', 'unaccepted'],
  ].map((name) => `${musterGroup}/${name}`),
);

const serverMarks: ReadonlySet<string> = new Set([lastAppliedAnnotation, 'kubernetes.io/metadata.name']);

/** Returns the object as a manifest: without its status, and without what the server has added. */
export function cleanObject({ rule, object }: ExportItem): KubernetesObject {
  const { name, namespace, labels, annotations } = object.metadata;
  const metadata = {
    name,
    ...(namespace !== undefined && { namespace }),
    ...cleanMarks('labels', labels),
    ...cleanMarks('annotations', annotations),
  };
  const filled = Object.entries({ ...listDefaults(object), ...listClearedDefaults(object) })
    .filter(([field, value]) => isDeepStrictEqual(valueAt(object, parseFieldPath(field)), value))
    .map(([field]) => field);
  return withoutFields({ ...object, metadata }, [
    'status',
    ...rule.without,
    ...filled,
    ...listHostFacts(object),
  ]);
}

/**
 * In a new cluster, a Member's address would move the member of that name to the address of the former host. A Member
 * that is declared before its host joins needs it.
 */
function listHostFacts(object: KubernetesObject): readonly string[] {
  if (!isKind(object, members)) return [];
  const hasKey = valueAt(object, ['spec', 'preSharedKeySecret']) !== undefined;
  const isDeclared = hasKey || findCondition(object.status, 'Joined')?.reason === 'WaitingForHost';
  return isDeclared ? [] : ['spec.address', 'spec.clientAddresses'];
}

export function withoutFields<T extends KubernetesObject>(object: T, fields: readonly string[]): T {
  const present = fields.map(parseFieldPath).filter((path) => valueAt(object, path) !== undefined);
  const rest = present.reduce((left, path) => withValueAt(left, path, undefined), {
    ...object,
  } as JsonObject);
  return rest as T; // the same object with fewer fields
}

function cleanMarks(part: 'annotations' | 'labels', marks: Readonly<Record<string, string>> = {}): object {
  const kept = Object.entries(marks).filter(([key]) =>
    key.startsWith(`${musterGroup}/`) ? exportedMarks.has(key) : !serverMarks.has(key),
  );
  return kept.length === 0 ? {} : { [part]: Object.fromEntries(kept) };
}

function listClearedDefaults({ apiVersion, kind }: KubernetesObject): JsonObject {
  const cleared = apiVersion === musterApiVersion ? (clearedDefaults.get(kind) ?? []) : [];
  return Object.fromEntries(cleared.map(({ path, value }) => [formatFieldPath(path), value]));
}

/** The defaults that the API server or a command spells out. Most others are applied only when a value is read. */
function listDefaults(object: KubernetesObject): JsonObject {
  if (isKind(object, instances))
    return { 'spec.ephemeral': false, 'spec.profiles': [defaultProfile], 'spec.type': 'container' };
  if (isKind(object, images)) return { 'spec.type': 'container' };
  if (isKind(object, storageVolumes)) return { 'spec.contentType': 'filesystem' };
  if (isKind(object, secrets)) return { type: 'Opaque' };
  return isKind(object, customResourceDefinitions) ? listDefinitionDefaults(object) : {};
}

function listDefinitionDefaults({ spec: { names } }: CustomResourceDefinition): JsonObject {
  return {
    'spec.conversion': { strategy: 'None' },
    'spec.names.listKind': `${names.kind}List`,
    'spec.names.singular': names.kind.toLowerCase(),
  };
}
