import type { StatusCause } from '../../api/api-error.ts';
import { fieldCause } from './field-cause.ts';
import { type JsonObject, asTexts, isJsonObject, ownProperty, listEntries } from '../../base/json-object.ts';
import {
  checkDnsLabel,
  checkDnsSubdomain,
  checkLabelValue,
  checkPathSegment,
  checkQualifiedName,
} from './name-syntax.ts';
import { checkOwnerReferences } from './owner-references.ts';
import type { NameRule } from './served-kind.ts';

export interface ObjectMetaRules {
  readonly nameRule: NameRule;
  readonly namespaced: boolean;
}

const maxAnnotationsBytes = 262_144;
const nameChecks: Record<NameRule, (name: string) => string[]> = {
  label: checkDnsLabel,
  subdomain: checkDnsSubdomain,
  'path-segment': checkPathSegment,
};

/** Validates the metadata of an object that is about to be stored. The types of its fields have already been checked. */
export function validateObjectMeta(metadata: JsonObject, rules: ObjectMetaRules): StatusCause[] {
  return [...checkName(metadata, rules), ...checkNamespace(metadata, rules), ...validateMetaMaps(metadata)];
}

/** The checks that also apply to an embedded resource, whose name may be set later when it is created. */
export function validateMetaMaps(metadata: JsonObject, path = 'metadata'): StatusCause[] {
  return [
    ...checkLabels(ownProperty(metadata, 'labels'), `${path}.labels`),
    ...checkAnnotations(ownProperty(metadata, 'annotations'), `${path}.annotations`),
    ...checkFinalizers(ownProperty(metadata, 'finalizers'), `${path}.finalizers`),
    ...checkOwnerReferences(ownProperty(metadata, 'ownerReferences'), `${path}.ownerReferences`),
  ];
}

/** Returns the metadata changes that an update may not make. */
export function validateObjectMetaUpdate(metadata: JsonObject, stored: JsonObject): StatusCause[] {
  const fixed = ['name', 'namespace', 'uid'].filter((key) => {
    const before = ownProperty(stored, key);
    const after = ownProperty(metadata, key);
    return before !== undefined && after !== before;
  });
  return [
    ...fixed.map((key) => fieldCause.invalid(`metadata.${key}`, metadata[key], 'field is immutable')),
    ...checkAddedFinalizers(metadata, stored),
  ];
}

/** Returns a warning for each finalizer whose name is not domain-qualified. */
export function warnAboutFinalizers(metadata: JsonObject): string[] {
  return asTexts(ownProperty(metadata, 'finalizers'))
    .filter((name) => !name.includes('/') && !['foregroundDeletion', 'orphan'].includes(name))
    .map(
      (name) =>
        `metadata.finalizers: "${name}": prefer a domain-qualified finalizer name including a path (/) ` +
        'to avoid accidental conflicts with other finalizer writers',
    );
}

function checkName(metadata: JsonObject, { nameRule }: ObjectMetaRules): StatusCause[] {
  const check = nameChecks[nameRule];
  const generateName = ownProperty(metadata, 'generateName');
  // `generateName` may end in a dash, because five random characters are appended to it.
  const inPrefix =
    typeof generateName === 'string' && generateName !== ''
      ? check(generateName.replace(/-$/u, 'a').slice(0, 58)).map((problem) =>
          fieldCause.invalid('metadata.generateName', generateName, problem),
        )
      : [];
  const name = ownProperty(metadata, 'name');
  if (typeof name !== 'string' || name === '') {
    return [...inPrefix, fieldCause.required('metadata.name', 'name or generateName is required')];
  }
  return [...inPrefix, ...check(name).map((problem) => fieldCause.invalid('metadata.name', name, problem))];
}

function checkNamespace(metadata: JsonObject, { namespaced }: ObjectMetaRules): StatusCause[] {
  const namespace = ownProperty(metadata, 'namespace');
  if (namespaced) {
    if (typeof namespace !== 'string' || namespace === '') return [fieldCause.required('metadata.namespace')];
    return checkDnsLabel(namespace).map((problem) =>
      fieldCause.invalid('metadata.namespace', namespace, problem),
    );
  }
  if (namespace === undefined || namespace === '') return [];
  return [fieldCause.forbidden('metadata.namespace', 'not allowed on this type')];
}

function checkLabels(labels: unknown, path: string): StatusCause[] {
  if (!isJsonObject(labels)) return [];
  return listEntries(labels).flatMap(([key, value]) => [
    ...checkQualifiedName(key).map((problem) => fieldCause.invalid(path, key, problem)),
    ...(typeof value === 'string' ? checkLabelValue(value) : []).map((problem) =>
      fieldCause.invalid(path, value, problem),
    ),
  ]);
}

function checkAnnotations(annotations: unknown, path: string): StatusCause[] {
  if (!isJsonObject(annotations)) return [];
  let bytes = 0;
  const causes: StatusCause[] = [];
  for (const [key, value] of listEntries(annotations)) {
    bytes += Buffer.byteLength(key) + (typeof value === 'string' ? Buffer.byteLength(value) : 0);
    // Upper case is allowed in annotation keys, unlike in the prefix of a label key.
    causes.push(
      ...checkQualifiedName(key.toLowerCase()).map((problem) => fieldCause.invalid(path, key, problem)),
    );
  }
  return bytes > maxAnnotationsBytes ? [...causes, fieldCause.tooLong(path, maxAnnotationsBytes)] : causes;
}

function checkFinalizers(finalizers: unknown, path: string): StatusCause[] {
  const names = asTexts(finalizers);
  const malformed = names.flatMap((name) =>
    checkQualifiedName(name).map((problem) => fieldCause.invalid(path, name, problem)),
  );
  if (!names.includes('orphan') || !names.includes('foregroundDeletion')) return malformed;
  const clash = 'finalizer orphan and foregroundDeletion cannot be both set';
  return [...malformed, fieldCause.invalid(path, names, clash)];
}

function checkAddedFinalizers(metadata: JsonObject, stored: JsonObject): StatusCause[] {
  if (ownProperty(stored, 'deletionTimestamp') === undefined) return [];
  const before = new Set(asTexts(ownProperty(stored, 'finalizers')));
  const added = asTexts(ownProperty(metadata, 'finalizers')).filter((name) => !before.has(name));
  if (added.length === 0) return [];
  const names = added.map((name) => JSON.stringify(name)).join(', ');
  const detail =
    'no new finalizers can be added if the object is being deleted, ' +
    `found new finalizers []string{${names}}`;
  return [fieldCause.forbidden('metadata.finalizers', detail)];
}
