import type { StatusCause } from '../../../api/api-error.ts';
import { fieldCause } from '../field-cause.ts';
import { type JsonObject, asObject } from '../../../base/json-object.ts';
import { builtInKind } from './built-in-kind.ts';
import { checkDataKeys, checkImmutableData } from './key-value-data.ts';
import { field, resourceSchema } from './schema-parts.ts';

export const configMapKind = builtInKind({
  kind: 'ConfigMap',
  shortNames: ['cm'],
  schema: resourceSchema('Configuration data as keys and values.', {
    data: field.textMap('Text values.'),
    binaryData: field.map('Binary values, in base64. A key must not also be in data.', {
      type: 'string',
      format: 'byte',
    }),
    immutable: field.flag('Whether the data is immutable.'),
  }),
  *validateMore(object, stored) {
    yield* checkDataKeys(object, ['data', 'binaryData']);
    yield* findKeysInBoth(object);
    yield* checkImmutableData(object, stored, ['data', 'binaryData']);
  },
});

function findKeysInBoth({ data, binaryData }: JsonObject): StatusCause[] {
  return Object.keys(asObject(data))
    .filter((key) => Object.hasOwn(asObject(binaryData), key))
    .map((key) => fieldCause.invalid(`data[${key}]`, key, 'duplicate of key present in binaryData'));
}
