import type { KubernetesObject } from '../../src/api/meta.ts';
import { isJsonObject, ownProperty, asObject } from '../../src/base/json-object.ts';
import type { Path } from './changes.ts';

/** One entry of `managedFields`. */
export interface FieldOwner {
  readonly manager?: string;
  readonly time?: string;
  readonly subresource?: string;
  readonly fieldsV1?: unknown;
}

/** The page writes as `web:NAME`, so that the time line can say who it was. */
export const pageManagerPrefix = 'web:';

/** Those who have written what people write; hosts and controllers report through `status`. */
export function listOwners(object: KubernetesObject | undefined): readonly FieldOwner[] {
  const entries = (object?.metadata.managedFields ?? []) as readonly FieldOwner[]; // the API server wrote them
  return entries.filter(({ subresource }) => subresource !== 'status');
}

/** The programs that have set this field, a part of it or all that it lies in, and may set it again. */
export function findManagers(owners: readonly FieldOwner[], path: Path): readonly string[] {
  const names = owners.filter(({ fieldsV1 }) => owns(fieldsV1, path)).map(({ manager = '' }) => manager);
  return [...new Set(names)].filter((name) => !name.startsWith(pageManagerPrefix));
}

function owns(fields: unknown, [key, ...rest]: Path): boolean {
  if (!isJsonObject(fields)) return false;
  return key === undefined || owns(ownProperty(fields, `f:${key}`), rest);
}

/** `spec.image`, `spec.resources`: two levels say enough. */
export function listOwnedFields({ fieldsV1 }: FieldOwner): readonly string[] {
  const below = (fields: unknown): readonly (readonly [string, unknown])[] =>
    Object.entries(asObject(fields)).flatMap(([key, inner]) =>
      key.startsWith('f:') ? [[key.slice(2), inner] as const] : [],
    );
  return below(fieldsV1).flatMap(([top, inner]) => {
    const keys = below(inner).map(([key]) => `${top}.${key}`);
    return keys.length === 0 ? [top] : keys;
  });
}
