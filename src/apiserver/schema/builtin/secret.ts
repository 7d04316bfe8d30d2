import type { ObjectMeta } from '../../../api/meta.ts';
import { fieldCause } from '../field-cause.ts';
import { type JsonObject, asObject, isJsonObject, listEntries } from '../../../base/json-object.ts';
import { builtInKind } from './built-in-kind.ts';
import { checkDataKeys, checkImmutableData } from './key-value-data.ts';
import { field, resourceSchema } from './schema-parts.ts';

/** A Secret of this type requests a token for the ServiceAccount that its annotation names. */
export const tokenSecret = {
  type: 'kubernetes.io/service-account-token',
  accountName: 'kubernetes.io/service-account.name',
  accountUid: 'kubernetes.io/service-account.uid',
} as const;

export const secretKind = builtInKind({
  kind: 'Secret',
  selectableFields: ['type'],
  schema: resourceSchema('Sensitive data, such as passwords, tokens and keys.', {
    data: field.map('The values, in base64.', { type: 'string', format: 'byte' }),
    stringData: field.textMap('Values as text; written into data, and never shown.'),
    type: { ...field.text('The type of the data; defaults to Opaque.'), default: 'Opaque' },
    immutable: field.flag('Whether the data is immutable.'),
  }),
  prepare: mergeStringData,
  *validateMore(object, stored) {
    const { type, data } = object;
    yield* checkDataKeys(object, ['data']);
    if (stored !== undefined && stored['type'] !== type) {
      yield fieldCause.invalid('type', type, 'field is immutable');
    }
    yield* checkImmutableData(object, stored, ['data']);
    for (const key of requiredKeys.get(type) ?? []) {
      if (!Object.hasOwn(asObject(data), key)) yield fieldCause.required(`data[${key}]`);
    }
    if (accountNameOf(object) === '') {
      yield fieldCause.required(`metadata.annotations[${tokenSecret.accountName}]`);
    }
  },
});

const requiredKeys: ReadonlyMap<unknown, readonly string[]> = new Map([
  ['kubernetes.io/tls', ['tls.crt', 'tls.key']],
  ['kubernetes.io/dockerconfigjson', ['.dockerconfigjson']],
  ['kubernetes.io/ssh-auth', ['ssh-privatekey']],
]);

/** `stringData` is a write-only convenience. Only `data` is stored and returned. */
function mergeStringData(object: JsonObject): JsonObject {
  const { stringData, ...rest } = object;
  if (!isJsonObject(stringData)) return stringData === null ? rest : object;
  const encoded = listEntries(stringData).map(([key, value]) => [
    key,
    typeof value === 'string' ? Buffer.from(value).toString('base64') : value,
  ]);
  return { ...rest, data: { ...asObject(object['data']), ...Object.fromEntries(encoded) } };
}

/** Returns the ServiceAccount whose token the Secret requests, or undefined for a Secret of another type. */
export function accountNameOf({ type, metadata }: JsonObject): string | undefined {
  const { annotations } = metadata as ObjectMeta; // validated by the schema
  return type === tokenSecret.type ? (annotations?.[tokenSecret.accountName] ?? '') : undefined;
}
