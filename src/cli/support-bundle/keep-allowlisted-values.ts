import { isJsonObject } from '../../base/json-object.ts';

/** The subset of OpenAPI that distinguishes Muster's fields from user-defined keys. */
export interface Schema {
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly additionalProperties?: Schema | boolean;
  readonly items?: Schema;
  readonly enum?: readonly unknown[];
  readonly format?: string;
}

/** Collects the strings that were examined. */
export interface ExaminedStrings {
  readonly kept: string[];
  readonly withheld: string[];
}

/** An allowlist of fields that hold a name, a size or an address. Any other field is withheld, including new ones. */
const plainFields: ReadonlySet<string> = new Set([
  ...[
    'apiVersion',
    'kind',
    'name',
    'namespace',
    'uid',
    'id',
    'type',
    'reason',
    'finalizers',
    'component',
    'host',
  ],
  ...[
    'member',
    'members',
    'leader',
    'keeper',
    'importer',
    'wantedMembers',
    'formerMembers',
    'from',
    'done',
    'roles',
    'groups',
  ],
  ...[
    'image',
    'profiles',
    'pool',
    'sharedPool',
    'volume',
    'network',
    'parent',
    'interface',
    'instance',
    'snapshot',
    'cluster',
  ],
  ...[
    'placementGroup',
    'clusterGroup',
    'failureDomain',
    'remote',
    'alias',
    'digest',
    'imageDigest',
    'backup',
    'schedule',
  ],
  ...['address', 'addresses', 'clientAddresses', 'ipv4Address', 'ipv6Address', 'hwaddr', 'size', 'memory'],
  ...['version', 'kernel', 'architecture'],
]);

/** Messages written by Muster. They may quote user input, so they still have to be scrubbed. */
const sentenceFields: ReadonlySet<string> = new Set(['message']);

const withheld = '(withheld)';
const text: Schema = {};
const time: Schema = { format: 'date-time' };
const reference: Schema = { properties: { kind: text, name: text, namespace: text, uid: text } };

/** Omits labels and annotations, because one annotation repeats the whole manifest. */
export const metadataSchema: Schema = {
  properties: {
    name: text,
    namespace: text,
    uid: text,
    generation: {},
    creationTimestamp: time,
    deletionTimestamp: time,
    finalizers: { items: text },
    ownerReferences: { items: reference },
  },
};

export const eventSchema: Schema = {
  properties: {
    involvedObject: reference,
    type: text,
    reason: text,
    message: text,
    count: {},
    firstTimestamp: time,
    lastTimestamp: time,
    source: { properties: { component: text, host: text } },
  },
};

/**
 * Returns the parts of a value that may be shown: numbers, booleans and known-harmless strings, and only in fields of the
 * schema.
 */
export function keepAllowlistedValues(
  value: unknown,
  schema: Schema | undefined,
  tally: ExaminedStrings,
  field = '',
): unknown {
  if (schema === undefined) return withhold(value, tally);
  if (Array.isArray(value))
    return value.map((item) => keepAllowlistedValues(item, schema.items, tally, field));
  if (isJsonObject(value)) return keepFields(value, schema, tally);
  if (typeof value !== 'string' || sentenceFields.has(field)) return value;
  if (schema.enum === undefined && schema.format !== 'date-time' && !plainFields.has(field))
    return withhold(value, tally);
  tally.kept.push(value);
  return value;
}

function keepFields(
  value: Readonly<Record<string, unknown>>,
  { properties, additionalProperties: each }: Schema,
  tally: ExaminedStrings,
): unknown {
  // In a map of objects, such as devices, the keys are names. In a map of strings, both keys and values are user data.
  const ofEach = typeof each === 'object' && each.properties !== undefined ? each : undefined;
  if (properties === undefined && ofEach === undefined) return withhold(value, tally);
  const entries = Object.entries(value).flatMap(([key, child]) => {
    const schema = properties !== undefined && Object.hasOwn(properties, key) ? properties[key] : ofEach;
    const kept = keepAllowlistedValues(child, schema, tally, key);
    return schema === undefined ? [] : [[key, kept] as const];
  });
  return Object.fromEntries(entries);
}

function withhold(value: unknown, tally: ExaminedStrings): string {
  if (typeof value === 'string') tally.withheld.push(value);
  else if (typeof value === 'object' && value !== null)
    for (const child of Object.values(value)) withhold(child, tally);
  return withheld;
}
