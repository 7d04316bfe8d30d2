import { apiError } from '../../../api/api-error.ts';
import { restoreAnnotation } from '../../../api/names.ts';
import type { WriteDeps } from '../../admission/admission-rule.ts';
import { requirePermission } from '../../authz/authorizer.ts';
import { metadataOf, withMetadata } from '../../registry/metadata-of.ts';
import { qualifiedResource, resourceDetails } from '../../registry/refusals.ts';
import type { NamespacedName } from '../../registry/storage-key.ts';
import type { JsonObject } from '../../../base/json-object.ts';
import type { ResourceContext } from '../resource-context.ts';

const uidForm = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;

/**
 * Recreates a lost object with its original uid, by which hosts recognize their data, and its previous status. An ordinary
 * create may not do that, so this requires the verb `restore` cluster-wide.
 */
export function restoreObject(
  { authorizer }: WriteDeps,
  { kind, user }: ResourceContext,
  place: NamespacedName,
  { input, created }: { readonly input: JsonObject; readonly created: JsonObject },
): JsonObject {
  const { annotations = {}, ...metadata } = metadataOf(created);
  const { [restoreAnnotation]: desired, ...kept } = annotations;
  if (desired !== 'true') return created;
  const { group, plural } = kind.served;
  requirePermission(authorizer, user, { verb: 'restore', group, resource: plural, name: place.name });
  const { uid } = metadataOf(input);
  if (uid === undefined || !uidForm.test(uid)) {
    const problem = 'cannot be restored: metadata.uid must be its original uid';
    const message = `${qualifiedResource(kind.served)} "${place.name}" ${problem}`;
    throw apiError('BadRequest', message, resourceDetails(kind.served, place.name));
  }
  const { status } = kind.schema.prune(input).object;
  return {
    ...withMetadata(created, { ...metadata, uid, annotations: kept }),
    ...(status === undefined ? {} : { status }),
  };
}
