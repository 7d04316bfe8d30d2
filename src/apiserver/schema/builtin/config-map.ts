import type { StatusCause } from '../../../api/api-error.ts';
import { fieldCause } from '../field-cause.ts';
import { type JsonObject, asObject } from '../../../base/json-object.ts';
import { builtInKind } from './built-in-kind.ts';
import { checkDataKeys, checkUnchanged } from './key-value-data.ts';
import { field, resourceSchema } from './schema-parts.ts';

export const configMapKind = builtInKind({
  kind: 'ConfigMap',
  shortNames: ['cm'],
  schema: resourceSchema('Settings as keys and values.', {
    data: field.textMap('Values that are text.'),
    binaryData: field.map('Values that are bytes, in base64. No key may stand in data as well.', {
      type: 'string',
      format: 'byte',
    }),
    immutable: field.flag('Whether the data can never be changed again.'),
  }),
  *validateMore(object, stored) {
    yield* checkDataKeys(object, ['data', 'binaryData']);
    yield* findKeysInBoth(object);
    yield* checkUnchanged(object, stored, ['data', 'binaryData']);
  },
});

function findKeysInBoth({ data, binaryData }: JsonObject): StatusCause[] {
  return Object.keys(asObject(data))
    .filter((key) => Object.hasOwn(asObject(binaryData), key))
    .map((key) => fieldCause.invalid(`data[${key}]`, key, 'duplicate of key present in binaryData'));
}
