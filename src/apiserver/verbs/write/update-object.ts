import { apiError } from '../../../api/api-error.ts';
import type { WriteDeps } from '../../admission/admission-rule.ts';
import { readObject } from '../../decode/decode-body.ts';
import { withFreshState } from '../../registry/fresh-state.ts';
import { metadataOf, withMetadata } from '../../registry/metadata-of.ts';
import { validateBeforeSchema } from '../../registry/prepare-object.ts';
import { qualifiedResource, resourceDetails } from '../../registry/refusals.ts';
import { storageKey } from '../../registry/storage-key.ts';
import type { JsonObject } from '../../../base/json-object.ts';
import type { ServedKind } from '../../schema/served-kind.ts';
import { checkMayCreate, insertObject } from './create-object.ts';
import {
  checkNameMatches,
  checkNamespaceMatches,
  requireStoredObject,
  namespacedNameOf,
} from '../object-place.ts';
import { replaceObject } from './replace-object.ts';
import type { ObjectResult, ResourceContext } from '../resource-context.ts';
import { trackUpdate } from './track-update.ts';
import { parseWriteOptions } from './write-options.ts';

// The per-kind rules follow Kubernetes. Custom resources need a resourceVersion, and cannot be created by a PUT.
const needRevision = new Set(['events', 'leases', 'customresourcedefinitions']);
const createdByUpdate = new Set(['clusterrolebindings', 'clusterroles', 'leases', 'rolebindings', 'roles']);

export async function updateObject(deps: WriteDeps, context: ResourceContext): Promise<ObjectResult> {
  const { exchange, kind } = context;
  const options = parseWriteOptions(exchange.url.searchParams, 'UpdateOptions');
  const place = namespacedNameOf(context);
  const { value, duplicateFields } = await readObject(exchange, kind.served.kind);
  const given = validateBeforeSchema(kind, value);
  checkNameMatches(place, given);
  checkNamespaceMatches(context, given);
  const input = inNamespace(given, place.namespace);
  const mayCreate = kind.served.builtIn && createdByUpdate.has(kind.served.plural);
  return withFreshState(deps.store, exchange.signal, () => {
    if (mayCreate && deps.store.get(storageKey(kind.prefix, place)) === undefined) {
      checkMayCreate(deps, context);
      return insertObject(deps, context, { input, duplicateFields, options });
    }
    const { entry } = requireStoredObject(deps, kind, place);
    checkRevisionGiven(kind.served, place.name, metadataOf(input).resourceVersion);
    const tracking = trackUpdate(context, { input, options });
    return replaceObject(deps, context, { place, entry, input, duplicateFields, options, tracking });
  });
}

/** The body may omit the namespace, because the path has it. */
function inNamespace(object: JsonObject, namespace: string | undefined): JsonObject {
  return namespace === undefined ? object : withMetadata(object, { ...metadataOf(object), namespace });
}

/** Built-in kinds other than those in `needRevision` allow unconditional updates. */
function checkRevisionGiven(served: ServedKind, name: string, revision = ''): void {
  if ((served.builtIn && !needRevision.has(served.plural)) || !['', '0'].includes(revision)) return;
  const problem = 'Invalid value: 0x0: must be specified for an update';
  const cause = { reason: 'FieldValueInvalid', message: problem, field: 'metadata.resourceVersion' };
  const message = `${qualifiedResource(served)} "${name}" is invalid: metadata.resourceVersion: ${problem}`;
  throw apiError('Invalid', message, { ...resourceDetails(served, name), causes: [cause] });
}
