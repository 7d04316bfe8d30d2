import { scaleSchema } from '../subresources/scale-object.ts';
import {
  type SubresourceDocument,
  certificateDocument,
  scaleDocument,
  tokenDocument,
  evictionDocument,
} from '../subresources/stored-subresources.ts';
import { objectMetaSchema } from '../schema/builtin/object-meta-schema.ts';
import { field, resourceSchema, typeMeta } from '../schema/builtin/schema-parts.ts';
import type { OpenApiSchema } from '../schema/open-api-schema.ts';
import { groupVersionKind, metaTypes } from './schema-names.ts';

const listMeta = field.object('Metadata of a list.', {
  resourceVersion: field.text('The resource version of the list; a watch can resume from it.'),
  continue: field.text('Token to fetch the next page, if there is one.'),
  remainingItemCount: field.integer('Number of remaining items.', 'int64'),
  selfLink: field.text('No longer set.'),
});

const cause = field.object('One cause of a failed request.', {
  reason: field.text('Machine-readable cause.'),
  message: field.text('Human-readable cause.'),
  field: field.text('The field that caused the error.'),
});

const status = field.object('The response to a request that returns no object.', {
  ...typeMeta,
  metadata: listMeta,
  status: field.text('Success or Failure.'),
  message: field.text('Human-readable description.'),
  reason: field.text('Machine-readable reason.'),
  code: field.integer('The HTTP status.'),
  details: field.object('The object that the response is about.', {
    name: field.text('Name of the object.'),
    group: field.text('Group of the object.'),
    kind: field.text('Kind of the object, or its plural.'),
    uid: field.text('UID of the object.'),
    retryAfterSeconds: field.integer('Seconds to wait before a retry.'),
    causes: field.list('The individual causes.', cause),
  }),
});

const deleteOptions = field.object('Options for a deletion.', {
  ...typeMeta,
  dryRun: field.texts('"All": validate the request, but delete nothing.'),
  gracePeriodSeconds: field.integer('Seconds that the object has to terminate gracefully.', 'int64'),
  orphanDependents: field.flag('Deprecated form of propagationPolicy Orphan.'),
  preconditions: field.object('Conditions that the object must meet to be deleted.', {
    uid: field.text('The UID that the object must have.'),
    resourceVersion: field.text('The version that the object must have.'),
  }),
  propagationPolicy: field.text('Background, Foreground or Orphan: how dependent objects are handled.'),
});

const eviction = resourceSchema('Evicts an instance from its cordoned member.', {
  deleteOptions: field.any('Only dryRun and preconditions are used.'),
});

const tokenRequest = resourceSchema('Requests a token for a ServiceAccount.', {
  spec: field.object('The request.', {
    audiences: field.texts('Audiences of the token; defaults to the API server.'),
    expirationSeconds: field.integer('Lifetime in seconds, at least 600; default 3600.', 'int64'),
    boundObjectRef: field.object('The token is valid only while this object exists.', {
      kind: field.text('Secret.'),
      apiVersion: field.text('v1.'),
      name: field.text('Name of the object.'),
      uid: field.text('UID of the object.'),
    }),
  }),
  status: field.object('The answer.', {
    token: field.text('The token.'),
    expirationTimestamp: field.time('Expiry time.'),
  }),
});
const certificateRequest = resourceSchema('Requests a client certificate for an Identity.', {
  spec: field.object('The request.', {
    publicKey: field.text('The public key, in PEM. The private key stays with the client.'),
    expirationSeconds: field.integer('Lifetime in seconds; the default is one year.', 'int64'),
  }),
  status: field.object('The answer.', {
    certificate: field.text('The certificate, in PEM.'),
    expirationTimestamp: field.time('Expiry time.'),
  }),
});

/** The shared types, under the names by which schemas point to them. */
export const metaSchemas: Readonly<Record<string, OpenApiSchema>> = {
  [metaTypes.deleteOptions]: deleteOptions,
  [metaTypes.listMeta]: listMeta,
  [metaTypes.objectMeta]: objectMetaSchema,
  [metaTypes.patch]: field.object('A patch, in one of the supported formats.', {}),
  [metaTypes.scale]: withKind(scaleSchema, scaleDocument),
  [metaTypes.eviction]: withKind(eviction, evictionDocument),
  [metaTypes.tokenRequest]: withKind(tokenRequest, tokenDocument),
  [metaTypes.certificateRequest]: withKind(certificateRequest, certificateDocument),
  [metaTypes.status]: withKind(status, { group: '', version: 'v1', kind: 'Status' }),
};

function withKind(schema: OpenApiSchema, document: Omit<SubresourceDocument, 'schemaName'>): OpenApiSchema {
  return { ...schema, 'x-kubernetes-group-version-kind': [groupVersionKind(document, document.kind)] };
}
