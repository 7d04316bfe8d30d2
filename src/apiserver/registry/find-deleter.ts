import { instances, instanceSets } from '../../api/generated/resources.ts';
import { deletedByAnnotation } from '../../api/storage/trash.ts';
import { valueAt, type JsonObject } from '../../base/json-object.ts';
import { metadataOf } from './metadata-of.ts';

/** Returns the user who deleted a set or an instance. On other kinds, a user could have written these fields. */
export function findDeleter(object: JsonObject): string | undefined {
  if (object['kind'] === instanceSets.kind) return metadataOf(object).annotations?.[deletedByAnnotation];
  const by = object['kind'] === instances.kind ? valueAt(object, ['status', 'deletion', 'by']) : undefined;
  return typeof by === 'string' ? by : undefined;
}
