import { instances, instanceSets } from '../../api/generated/resources.ts';
import { deletedByAnnotation } from '../../api/storage/trash.ts';
import { valueAt, type JsonObject } from '../../base/json-object.ts';
import { metadataOf } from './metadata-of.ts';

/** Returns the user who deleted an InstanceSet or Instance. Other kinds are ignored: users could forge the field there. */
export function findDeleter(object: JsonObject): string | undefined {
  if (object['kind'] === instanceSets.kind) return metadataOf(object).annotations?.[deletedByAnnotation];
  const by = object['kind'] === instances.kind ? valueAt(object, ['status', 'deletion', 'by']) : undefined;
  return typeof by === 'string' ? by : undefined;
}
