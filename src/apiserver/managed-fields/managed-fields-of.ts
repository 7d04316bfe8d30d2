import { isJsonObject, type JsonObject, ownProperty } from '../../base/json-object.ts';

export function managedFieldsOf(object: JsonObject): unknown {
  const metadata = ownProperty(object, 'metadata');
  return isJsonObject(metadata) ? ownProperty(metadata, 'managedFields') : undefined;
}
