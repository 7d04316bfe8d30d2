import { ownProperty, valueAt } from '../../src/base/json-object.ts';
import { isSame, withValue, type Path } from './changes.ts';

/** The parts of an OpenAPI schema that forms and completion use. */
export interface Schema {
  readonly type?: string;
  readonly description?: string;
  readonly default?: unknown;
  readonly enum?: readonly unknown[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly additionalProperties?: Schema | boolean;
  readonly items?: Schema;
  readonly required?: readonly string[];
  /** The values of `enum` that the API supports. */
  readonly 'x-muster-served'?: readonly unknown[];
  readonly maxLength?: number;
  readonly 'x-kubernetes-int-or-string'?: boolean;
  readonly 'x-kubernetes-group-version-kind'?: readonly { readonly kind: string }[];
}

const texts = (description: string): Schema => ({
  type: 'object',
  description,
  additionalProperties: { type: 'string' },
});

/** The user-editable fields of `metadata`. */
export const metadataFields = {
  name: { type: 'string', description: 'Lowercase letters, digits and hyphens.' },
  namespace: { type: 'string' },
  labels: texts('Key-value pairs for filtering, grouping and selectors.'),
  annotations: texts('Key-value metadata for users and tools.'),
} as const satisfies Record<string, Schema>;

/** Returns the user-editable part of a kind's schema. */
export function toEditable(schema: Schema): Schema {
  const { status: _status, ...properties } = schema.properties ?? {};
  return {
    ...schema,
    properties: { ...properties, metadata: { type: 'object', properties: metadataFields } },
  };
}

export function schemaAt(schema: Schema | undefined, [key, ...rest]: Path): Schema | undefined {
  if (schema === undefined || key === undefined) return schema;
  const named = ownProperty(schema.properties ?? {}, key) as Schema | undefined; // of `properties`
  const other = typeof schema.additionalProperties === 'object' ? schema.additionalProperties : undefined;
  return schemaAt(schema.items ?? named ?? other, rest);
}

/**
 * Returns the fields that a form shows. Unsupported and program-set fields are hidden, unless set, so that they can be
 * cleared.
 */
export function listOffered(
  schema: Schema,
  path: Path,
  value: unknown,
): readonly (readonly [string, Schema])[] {
  const fields = Object.entries(schema.properties ?? {});
  const type = valueAt(value, ['type']);
  // A device has its settings under the name of its type.
  const own = typeof type === 'string' ? type.replace(/^unix-.*/, 'unixDevice') : undefined;
  const isDevice = path[0] === 'spec' && path.at(-2) === 'devices' && schemaAt(schema, ['nic']) !== undefined;
  // A pool has its settings under the name of its driver.
  const otherDrivers =
    schemaAt(schema, ['driver'])?.enum?.filter((one) => one !== valueAt(value, ['driver'])) ?? [];
  const isLeftOut = (key: string, { type: shape, description = '' }: Schema): boolean =>
    /^(?:Not served|Not supported|Set by)\b/.test(description) ||
    otherDrivers.includes(key) ||
    (isDevice && shape === 'object' && key !== own);
  return fields.filter(([key, inner]) => valueAt(value, [key]) !== undefined || !isLeftOut(key, inner));
}

/** Returns the minimal value for a schema: only the required fields, each as empty as possible. */
export function buildBlank(schema: Schema | undefined): unknown {
  if (schema?.enum !== undefined) return schema.enum[0];
  switch (schema?.type) {
    case 'object':
      return Object.fromEntries(
        (schema.required ?? []).map((key) => [key, buildBlank(schemaAt(schema, [key]))]),
      );
    case 'array':
      return [];
    case 'boolean':
      return false;
    case 'integer':
    case 'number':
      return 0;
    default:
      return '';
  }
}

/** Parses a field path from an API validation error, such as `spec.devices[eth0].nic` or `spec.profiles[1]`. */
export function parseFieldPath(field: string): Path {
  return [...field.matchAll(/\[([^\]]*)\]|[^.[]+/g)].map(([whole, inner]) => inner ?? whole);
}

/** Sets or clears a field. Clearing also removes the objects that become empty, except `spec` and `metadata`. */
export function withSetting<T>(root: T, path: Path, value: unknown): T {
  const changed = withValue(root, path, value);
  const parent = path.slice(0, -1);
  return parent.length > 1 && isSame(valueAt(changed, parent), {})
    ? withSetting(changed, parent, undefined)
    : changed;
}
