// Reads the references that the schemas declare.
import { configMaps, namespaces, secrets, serviceAccounts } from '../builtin.ts';
import type { InstanceSet } from '../generated/instance-set.ts';
import { referenceFields } from '../generated/references.ts';
import * as ours from '../generated/resources.ts';
import type { KubernetesObject } from '../meta.ts';
import { type ObjectName, parseKey, type Resource } from '../resource.ts';
import type { ReferenceField } from './reference-field.ts';

/** An object that is referred to. */
export interface ReferenceTarget extends ObjectName {
  readonly kind: string;
}

/** One value of a reference field. */
export interface FoundReference {
  readonly field: ReferenceField;
  /** The field's path, with the keys and indexes of this value in place of `*`. */
  readonly path: readonly string[];
  /** It names whichever of these exists. */
  readonly targets: readonly ReferenceTarget[];
  readonly isOptional: boolean;
}

export type Referrer = Pick<KubernetesObject, 'kind'> & { readonly metadata: Pick<ObjectName, 'namespace'> };
export type FieldFilter = (field: ReferenceField) => boolean;
type Holder = Readonly<Record<string, unknown>>;

const resources = new Map<string, Resource<KubernetesObject>>(
  [...Object.values(ours), configMaps, namespaces, secrets, serviceAccounts].map((one) => [one.kind, one]),
);

export function resourceOfKind(kind: string): Resource<KubernetesObject> {
  const resource = resources.get(kind);
  if (resource === undefined) throw new Error(`no reference names a ${kind}`);
  return resource;
}

export function listFields(kind: string, isChosen: FieldFilter): readonly ReferenceField[] {
  return referenceFields[kind]?.filter(isChosen) ?? [];
}

/** Returns the kinds that have such a reference to this kind. */
export function listReferringKinds(
  kind: string,
  isChosen: FieldFilter,
): readonly Resource<KubernetesObject>[] {
  return Object.keys(referenceFields)
    .filter((from) => listFields(from, isChosen).some(({ kinds }) => kinds.includes(kind)))
    .map(resourceOfKind);
}

/** Whether a user has written the reference, and its object needs the target. */
export function isDependency({ deletion, path }: ReferenceField): boolean {
  return deletion !== undefined && path[0] === 'spec';
}

export function findReferences(object: Referrer, isChosen: FieldFilter): readonly FoundReference[] {
  const found: FoundReference[] = [];
  mapReferences(object, isChosen, (reference, value) => {
    found.push(reference);
    return value;
  });
  return found;
}

export function refersTo({ targets }: FoundReference, { kind, name, namespace }: ReferenceTarget): boolean {
  return targets.some((one) => one.kind === kind && one.name === name && one.namespace === namespace);
}

/** Replaces each value by the result of `change`, or removes it for undefined. Returns the same object if nothing changes. */
export function mapReferences<T extends Referrer>(
  object: T,
  isChosen: FieldFilter,
  change: (reference: FoundReference, value: string) => string | undefined,
): T {
  return listFields(object.kind, isChosen).reduce(
    (before, field) =>
      mapStringsAtPath(before, field.path, (value, holder, path) => {
        if (isVolumeClaim(object, field, value)) return value;
        const targets = resolve(field, value, holder, object.metadata.namespace);
        return change({ field, path, targets, isOptional: holder['optional'] === true }, value);
      }) as T, // only texts have changed
    object,
  );
}

/** Changes the texts at a path. A list does not get a text twice. */
export function mapStringsAtPath(
  value: unknown,
  [first, ...rest]: readonly string[],
  change: (text: string, holder: Holder, path: readonly string[]) => string | undefined,
  holder: Holder = {},
  path: readonly string[] = [],
): unknown {
  if (first === undefined) return typeof value === 'string' ? change(value, holder, path) : value;
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) {
    const items = value.map((item, index) =>
      mapStringsAtPath(item, rest, change, {}, [...path, String(index)]),
    );
    const isSame = items.every((item, index) => item === value[index]);
    return isSame ? (value as unknown) : [...new Set(items)].filter((item) => item !== undefined);
  }
  const own = value as Holder; // neither null nor a list
  // A device that is turned off may still have its former settings.
  if (own['type'] === 'none') return value;
  let result = own;
  for (const key of first === '*' ? Object.keys(own) : [first]) {
    const after = mapStringsAtPath(own[key], rest, change, own, [...path, key]);
    if (after === own[key]) continue;
    const { [key]: _removed, ...others } = result;
    result = after === undefined ? others : { ...result, [key]: after };
  }
  return result;
}

function resolve(
  field: ReferenceField,
  name: string,
  holder: Holder,
  home = 'default',
): readonly ReferenceTarget[] {
  return field.kinds
    .filter((kind) => field.form !== 'withKind' || kind === holder['kind'])
    .map((kind) => {
      if (field.form === 'key') return { kind, ...parseKey(name) };
      return resourceOfKind(kind).namespaced
        ? { kind, name, namespace: field.namespace ?? home }
        : { kind, name };
    });
}

/** In a set's template, the name of a claim stands for each replica's own volume. */
function isVolumeClaim(object: Referrer, { kinds }: ReferenceField, name: string): boolean {
  if (object.kind !== 'InstanceSet' || kinds[0] !== 'StorageVolume') return false;
  const { spec } = object as InstanceSet; // its kind was checked
  return spec.volumeClaimTemplates?.some(({ metadata }) => metadata.name === name) === true;
}
