import type { OpenApiSchema } from '../open-api-schema.ts';

/** Short forms for writing the schemas of built-in kinds; each field comes with its description. */
export const field = {
  text: (description: string): OpenApiSchema => ({ type: 'string', description }),
  time: (description: string): OpenApiSchema => ({ type: 'string', format: 'date-time', description }),
  integer: (description: string, format: 'int32' | 'int64' = 'int32'): OpenApiSchema => ({
    type: 'integer',
    format,
    description,
  }),
  flag: (description: string): OpenApiSchema => ({ type: 'boolean', description }),
  texts: (description: string): OpenApiSchema => ({
    type: 'array',
    description,
    items: { type: 'string' },
    'x-kubernetes-list-type': 'atomic',
  }),
  list: (description: string, items: OpenApiSchema): OpenApiSchema => ({ type: 'array', description, items }),
  /** A list whose items are identified by a key field, and owned individually. */
  keyedList: (description: string, items: OpenApiSchema, key: string): OpenApiSchema => ({
    type: 'array',
    description,
    items,
    'x-kubernetes-list-type': 'map',
    'x-kubernetes-list-map-keys': [key],
  }),
  map: (description: string, values: OpenApiSchema): OpenApiSchema => ({
    type: 'object',
    description,
    additionalProperties: values,
  }),
  textMap: (description: string): OpenApiSchema => field.map(description, { type: 'string' }),
  /** Any JSON value. */
  any: (description: string): OpenApiSchema => ({
    description,
    'x-kubernetes-preserve-unknown-fields': true,
  }),
  /** A key that ends in `!` is required. */
  object: (description: string, fields: Fields): OpenApiSchema => {
    const required = Object.keys(fields).filter((key) => key.endsWith('!'));
    const properties = Object.entries(fields).map(([key, schema]) => [key.replace(/!$/u, ''), schema]);
    return {
      type: 'object',
      description,
      properties: Object.fromEntries(properties) as Fields,
      ...(required.length === 0 ? {} : { required: required.map((key) => key.slice(0, -1)) }),
    };
  },
};

export type Fields = Readonly<Record<string, OpenApiSchema>>;

export const typeMeta = {
  apiVersion: field.text('Group and version of the schema that the object follows.'),
  kind: field.text('The kind of the object.'),
};

/** The schema of a whole kind: its own fields plus apiVersion, kind and metadata. */
export function resourceSchema(description: string, fields: Fields): OpenApiSchema {
  return field.object(description, {
    ...typeMeta,
    metadata: { type: 'object', description: 'Standard metadata of the object.' },
    ...fields,
  });
}

/** Marks an object as atomic, because merging parts of two values would change its meaning. */
export function asAtomic(schema: OpenApiSchema): OpenApiSchema {
  return { ...schema, 'x-kubernetes-map-type': 'atomic' };
}

export const labelSelectorSchema = asAtomic(
  field.object(
    'Selects objects by their labels; all requirements must match, and an empty selector matches everything.',
    {
      matchLabels: field.textMap('Labels that must have exactly these values.'),
      matchExpressions: field.list(
        'Further requirements.',
        field.object('A requirement on one label.', {
          'key!': field.text('The label.'),
          'operator!': field.text('In, NotIn, Exists or DoesNotExist.'),
          values: field.texts('The values for In and NotIn.'),
        }),
      ),
    },
  ),
);

/** One entry of `status.conditions`. */
export const conditionSchema = field.object('One finding.', {
  // These required fields default to '', because Kubernetes accepts a condition without them.
  'type!': { ...field.text('The type of the condition.'), default: '' },
  'status!': { ...field.text('True, False or Unknown.'), default: '' },
  lastTransitionTime: field.time('When the status last changed.'),
  reason: field.text('Machine-readable reason.'),
  message: field.text('Human-readable message.'),
});
