import { builtInKind } from './built-in-kind.ts';
import { conditionSchema, field, resourceSchema } from './schema-parts.ts';

export const namespaceKind = builtInKind({
  kind: 'Namespace',
  shortNames: ['ns'],
  namespaced: false,
  nameRule: 'label',
  statusSubresource: true,
  selectableFields: ['status.phase'],
  schema: resourceSchema('A scope for names; the equivalent of an LXD project.', {
    spec: field.object('The desired state of the namespace.', {
      finalizers: field.texts('Finalizers that must be removed before the namespace is deleted.'),
    }),
    status: field.object('The state of the namespace.', {
      phase: field.text('Active, or Terminating while its content is being deleted.'),
      conditions: field.keyedList('Conditions that block the deletion.', conditionSchema, 'type'),
    }),
  }),
  // `spec.finalizers` can be changed only through the `finalize` subresource.
  prepare: (object, stored) => (stored === undefined ? object : { ...object, spec: stored['spec'] ?? {} }),
});
