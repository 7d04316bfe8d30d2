import { checkDefinition } from '../definition/check-definition.ts';
import { applyCrdDefaults } from '../definition/prepare-definition.ts';
import { builtInKind } from './built-in-kind.ts';
import { conditionSchema, field, resourceSchema } from './schema-parts.ts';

const names = field.object('The names of the kind.', {
  'plural!': field.text('The lower-case name in URLs; the definition must be named plural.group.'),
  singular: field.text('The lower-case singular name; defaults to the kind in lower case.'),
  'kind!': field.text('The kind, in CamelCase.'),
  listKind: field.text('The kind of a list of these objects; defaults to the kind followed by "List".'),
  shortNames: field.texts('Short names for the command line.'),
  categories: field.texts('Categories that the kind belongs to, such as "all".'),
});
const column = field.object('One column that is shown when objects are listed.', {
  'name!': field.text('The column header.'),
  'type!': field.text('string, integer, number, boolean or date.'),
  format: field.text("OpenAPI format of the column's type."),
  description: field.text('What the column shows.'),
  priority: field.integer('0 is always shown; columns above 0 only with -o wide.'),
  'jsonPath!': field.text('JSONPath of the value in the object.'),
});
const subresources = field.object('The sub-resources of the kind.', {
  status: {
    ...field.any('Enables the status sub-resource.'),
    type: 'object',
    nullable: true,
  },
  scale: field.object('Enables the scale sub-resource.', {
    'specReplicasPath!': field.text('Path of the desired number of replicas.'),
    'statusReplicasPath!': field.text('Path of the current number of replicas.'),
    labelSelectorPath: field.text("Path of the replicas' label selector."),
  }),
});
const version = field.object('One version of the kind.', {
  'name!': field.text('The version, such as v1alpha1.'),
  'served!': field.flag('Whether the version can be used.'),
  'storage!': field.flag('Whether objects are stored in this version; true for exactly one.'),
  deprecated: field.flag('Whether clients are warned when they use the version.'),
  deprecationWarning: field.text('The warning.'),
  schema: field.object('The schema of this version.', {
    openAPIV3Schema: { ...field.any('A structural OpenAPI v3 schema.'), type: 'object' },
  }),
  subresources,
  additionalPrinterColumns: field.list('Additional columns in table output.', column),
  selectableFields: field.list(
    'Fields that field selectors may use.',
    field.object('One field.', { 'jsonPath!': field.text('JSONPath of the field.') }),
  ),
});

export const customResourceDefinitionKind = builtInKind({
  group: 'apiextensions.k8s.io',
  kind: 'CustomResourceDefinition',
  shortNames: ['crd', 'crds'],
  categories: ['api-extensions'],
  namespaced: false,
  hasGeneration: true,
  statusSubresource: true,
  schema: resourceSchema('Defines a custom resource kind for the API to serve.', {
    'spec!': field.object('The definition of the kind.', {
      'group!': field.text('The group of the kind, a domain.'),
      'names!': names,
      'scope!': { ...field.text('Whether objects live in namespaces.'), enum: ['Cluster', 'Namespaced'] },
      'versions!': { ...field.list('The versions of the kind.', version), minItems: 1 },
      conversion: field.object('How objects are converted between versions.', {
        'strategy!': field.text('None: only apiVersion is rewritten.'),
        webhook: field.any('Not supported.'),
      }),
      preserveUnknownFields: field.flag('Must be false.'),
    }),
    status: field.object('The observed state of the definition.', {
      conditions: field.keyedList('Conditions of the definition.', conditionSchema, 'type'),
      acceptedNames: { ...names, required: [], description: 'The names that are served.' },
      storedVersions: field.texts('Versions in which objects may be stored.'),
    }),
  }),
  prepare: applyCrdDefaults,
  validateMore: checkDefinition,
});
