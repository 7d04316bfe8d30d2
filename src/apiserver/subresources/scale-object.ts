import type { StatusCause } from '../../api/api-error.ts';
import { metadataOf } from '../registry/metadata-of.ts';
import { field, resourceSchema } from '../schema/builtin/schema-parts.ts';
import { fieldCause } from '../schema/field-cause.ts';
import { type JsonObject, asObject, ownProperty, valueAt } from '../../base/json-object.ts';
import type { OpenApiSchema } from '../schema/open-api-schema.ts';
import type { ScaleSubresource } from '../schema/served-kind.ts';

export const scaleSchema: OpenApiSchema = resourceSchema('The desired and current number of replicas.', {
  spec: field.object('The request.', { replicas: field.integer('The desired number of replicas.') }),
  status: field.object('The observed state.', {
    replicas: field.integer('The current number of replicas.'),
    selector: field.text("The replicas' label selector, as a string."),
  }),
});

/** Returns the object's Scale, for tools that deal only with the number of replicas. */
export function toScale(object: JsonObject, paths: ScaleSubresource): JsonObject {
  const { name, namespace, uid, resourceVersion, creationTimestamp } = metadataOf(object);
  const selector =
    paths.labelSelectorPath === undefined ? undefined : valueAt(object, keysOf(paths.labelSelectorPath));
  return {
    kind: 'Scale',
    apiVersion: 'autoscaling/v1',
    metadata: {
      name,
      ...(namespace === undefined ? {} : { namespace }),
      uid,
      resourceVersion,
      creationTimestamp,
    },
    spec: { replicas: numberAt(object, paths.specReplicasPath) },
    status: {
      replicas: numberAt(object, paths.statusReplicasPath),
      ...(typeof selector === 'string' && selector !== '' ? { selector } : {}),
    },
  };
}

/** Returns the object with the given number of replicas. */
export function withReplicas(
  object: JsonObject,
  { specReplicasPath }: ScaleSubresource,
  replicas: unknown,
): JsonObject {
  return setAtPath(object, keysOf(specReplicasPath), replicas);
}

/** Rejects a replica count that a Scale could not represent, also in direct writes to the object. */
export function checkReplicas(object: JsonObject, paths: ScaleSubresource): StatusCause[] {
  return [paths.specReplicasPath, paths.statusReplicasPath].flatMap((path) => {
    const value = valueAt(object, keysOf(path));
    const field = path.replace(/^\./u, '');
    if (typeof value !== 'number' || (value >= 0 && value <= maxReplicas)) return [];
    const detail =
      value < 0 ? 'should be a non-negative integer' : `should be less than or equal to ${maxReplicas}`;
    return [fieldCause.invalid(field, value, detail)];
  });
}

const maxReplicas = 2 ** 31 - 1;

function numberAt(object: JsonObject, path: string): number {
  const value = valueAt(object, keysOf(path));
  return typeof value === 'number' ? value : 0;
}

function keysOf(path: string): string[] {
  return path.split('.').slice(1);
}

function setAtPath(object: JsonObject, [key = '', ...rest]: readonly string[], value: unknown): JsonObject {
  if (rest.length === 0) return { ...object, [key]: value };
  const child = ownProperty(object, key);
  return { ...object, [key]: setAtPath(asObject(child), rest, value) };
}
