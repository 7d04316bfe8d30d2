import { isDeepStrictEqual } from 'node:util';
import type { StatusCause } from '../../../api/api-error.ts';
import { fieldCause } from '../field-cause.ts';
import { type JsonObject, asObject, valueAt } from '../../../base/json-object.ts';
import { checkDnsLabel, checkDnsSubdomain } from '../name-syntax.ts';
import { checkVersion } from './check-version.ts';
import type { DefinitionSpec } from './definition-spec.ts';

const apiApproved = 'api-approved.kubernetes.io';

/** Checks that a CustomResourceDefinition can be served. It has already been validated against its kind's schema. */
export function* checkDefinition(object: JsonObject, stored: JsonObject | undefined): Generator<StatusCause> {
  const spec = object['spec'] as DefinitionSpec; // checked by the schema of the kind
  yield* checkName(asObject(object['metadata']), spec);
  yield* checkNames(spec);
  yield* checkVersions(spec, stored);
  if (stored !== undefined) yield* checkFixed(spec, stored['spec'] as DefinitionSpec); // the stored CRD was validated when written
}

function* checkName(metadata: JsonObject, { group, names }: DefinitionSpec): Generator<StatusCause> {
  const { name = '', annotations } = metadata;
  if (name !== `${names.plural}.${group}`) {
    yield fieldCause.invalid('metadata.name', name, 'must be spec.names.plural+"."+spec.group');
  }
  const isReserved = /(?:^|\.)(?:k8s|kubernetes)\.io$/u.test(group);
  if (isReserved && asObject(annotations)[apiApproved] === undefined) {
    const detail = `protected groups must have approval annotation "${apiApproved}"`;
    yield fieldCause.required(`metadata.annotations[${apiApproved}]`, detail);
  }
}

function* checkNames({ group, names, preserveUnknownFields }: DefinitionSpec): Generator<StatusCause> {
  for (const problem of checkDnsSubdomain(group)) yield fieldCause.invalid('spec.group', group, problem);
  if (!group.includes('.')) {
    yield fieldCause.invalid('spec.group', group, 'should be a domain with at least one dot');
  }
  const labels = [
    ['plural', names.plural],
    ['singular', names.singular ?? ''],
    ['kind', names.kind.toLowerCase()],
    ['listKind', (names.listKind ?? '').toLowerCase()],
    ...(names.shortNames ?? []).map((name, index) => [`shortNames[${index}]`, name] as const),
    ...(names.categories ?? []).map((name, index) => [`categories[${index}]`, name] as const),
  ] as const;
  for (const [key, value] of labels) {
    const problems = value === '' ? [] : checkDnsLabel(value);
    for (const problem of problems) yield fieldCause.invalid(`spec.names.${key}`, value, problem);
  }
  if (names.kind === names.listKind) {
    yield fieldCause.invalid('spec.names.listKind', names.kind, 'kind and listKind may not be the same');
  }
  if (preserveUnknownFields === true) {
    const detail =
      'cannot set to true, set x-kubernetes-preserve-unknown-fields to true in spec.versions[*].schema instead';
    yield fieldCause.invalid('spec.preserveUnknownFields', true, detail);
  }
}

function* checkVersions(
  { versions, conversion }: DefinitionSpec,
  stored: JsonObject | undefined,
): Generator<StatusCause> {
  const names = versions.map(({ name }) => name);
  if (versions.filter(({ storage }) => storage).length !== 1) {
    const detail = 'must have exactly one version marked as storage version';
    yield fieldCause.invalid('spec.versions', names.join(','), detail);
  }
  for (const [index, version] of versions.entries()) {
    const path = `spec.versions[${index}]`;
    if (names.indexOf(version.name) < index) {
      yield fieldCause.invalid(`${path}.name`, version.name, 'must be unique');
    }
    yield* checkVersion(version, path);
  }
  if (conversion?.strategy === 'Webhook') {
    yield fieldCause.notServed('spec.conversion.strategy', 'Webhook', ['None']);
  }
  // Objects may still be stored in any version that was once the storage version.
  const before = valueAt(stored, ['status', 'storedVersions']);
  for (const [index, name] of (Array.isArray(before) ? before : []).entries()) {
    if (names.includes(String(name))) continue;
    const detail = 'missing from spec.versions; was this version previously stored?';
    yield fieldCause.invalid(`status.storedVersions[${index}]`, name, detail);
  }
}

/** These fields are immutable, because store keys and object URLs are built from them. */
function* checkFixed(spec: DefinitionSpec, before: DefinitionSpec): Generator<StatusCause> {
  const pairs = [
    ['spec.group', before.group, spec.group],
    ['spec.scope', before.scope, spec.scope],
    ['spec.names.plural', before.names.plural, spec.names.plural],
    ['spec.names.kind', before.names.kind, spec.names.kind],
  ] as const;
  for (const [path, old, now] of pairs) {
    if (!isDeepStrictEqual(old, now)) yield fieldCause.invalid(path, now, 'field is immutable');
  }
}
