import type { OpenApiSchema } from '../open-api-schema.ts';
import { asAtomic, field } from './schema-parts.ts';

const ownerReference = asAtomic(
  field.object('A reference to an owner. The object is garbage collected with its owners.', {
    'apiVersion!': field.text('Group and version of the owner.'),
    'kind!': field.text('Kind of the owner.'),
    'name!': field.text('Name of the owner.'),
    'uid!': field.text('UID of the owner, which distinguishes it from a later object with the same name.'),
    controller: field.flag('Whether the owner is the one that manages this object.'),
    blockOwnerDeletion: field.flag('Whether a foreground deletion of the owner waits for this object.'),
  }),
);
const managedFieldsEntry = field.object('The fields that one manager has set.', {
  manager: field.text('Who set the fields.'),
  operation: field.text('Apply for server-side apply, Update for any other write.'),
  apiVersion: field.text('The version in which the fields are written.'),
  time: field.time('When the entry last changed.'),
  fieldsType: field.text('Form of the field list; always FieldsV1.'),
  fieldsV1: { ...field.any('The tree of fields.'), type: 'object' },
  subresource: field.text('The sub-resource through which the fields were set, if any.'),
});

/** Metadata that every object carries. */
export const objectMetaSchema: OpenApiSchema = field.object('Standard metadata of the object.', {
  name: field.text('Name of the object, unique for its kind and namespace; it cannot be changed.'),
  generateName: field.text('Prefix from which the server generates a name, if no name is given.'),
  namespace: field.text('Namespace that the object is in; empty for cluster-scoped kinds.'),
  selfLink: field.text('No longer set.'),
  uid: field.text('Unique identifier of the object, set by the server.'),
  resourceVersion: field.text('Version of the stored object, for optimistic locking and watches.'),
  generation: field.integer('Incremented by the server on each change of the desired state.', 'int64'),
  creationTimestamp: field.time('When the object was created; set by the server.'),
  deletionTimestamp: field.time(
    'When deletion was requested; the object is removed once it has no finalizers.',
  ),
  deletionGracePeriodSeconds: field.integer(
    'Seconds that the object has to terminate gracefully after deletion.',
    'int64',
  ),
  labels: field.textMap('Key-value pairs by which objects can be selected.'),
  annotations: field.textMap('Key-value pairs for tools and users; selectors do not match them.'),
  ownerReferences: field.keyedList(
    'The owners of this object. It is deleted when all of them are gone.',
    ownerReference,
    'uid',
  ),
  finalizers: {
    ...field.texts(
      'Cleanup that must finish before the object is removed; each controller removes its own entry.',
    ),
    'x-kubernetes-list-type': 'set',
  },
  managedFields: {
    ...field.list('Which manager set which fields; maintained by the server.', managedFieldsEntry),
    'x-kubernetes-list-type': 'atomic',
  },
});
