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

/** The page's field manager is `web:NAME`, so that the timeline can show which user made a change. */
export const pageManagerPrefix = 'web:';

/** Returns the managers of the user-editable fields. Hosts and controllers write through `status`, and are left out. */
export function listOwners(object: KubernetesObject | undefined): readonly FieldOwner[] {
  const entries = (object?.metadata.managedFields ?? []) as readonly FieldOwner[]; // the API server wrote them
  return entries.filter(({ subresource }) => subresource !== 'status');
}

/** Returns the programs that own this field, a part of it or a parent, and so may set it again. */
export function findManagers(owners: readonly FieldOwner[], path: Path): readonly string[] {
  const names = owners.filter(({ fieldsV1 }) => owns(fieldsV1, path)).map(({ manager = '' }) => manager);
  return [...new Set(names)].filter((name) => !name.startsWith(pageManagerPrefix));
}

function owns(fields: unknown, [key, ...rest]: Path): boolean {
  if (!isJsonObject(fields)) return false;
  return key === undefined || owns(ownProperty(fields, `f:${key}`), rest);
}

/** Returns paths such as `spec.image` and `spec.resources`. Two levels are enough. */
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
