import { apiError } from '../../api/api-error.ts';
import { metadataOf, withMetadata } from '../registry/metadata-of.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import { namespacePrefix } from '../registry/storage-key.ts';
import type { JsonObject } from '../../base/json-object.ts';
import type { AdmissionRequest, AdmissionRule, AdmissionResult } from './admission-rule.ts';
import { decodeEntryCached } from './store-view.ts';

export const immortalNamespaces: readonly string[] = ['default', 'kube-system', 'muster-system'];

/** Objects can be created only in namespaces that exist and are not terminating. A few namespaces cannot be deleted. */
export const admitNamespaceLifecycle: AdmissionRule = (request, { store }) => {
  const { operation, kind, place } = request;
  if (kind.prefix === namespacePrefix) {
    if (operation === 'delete') refuseImmortal(request);
    return completeNamespace(request);
  }
  if (operation !== 'create' || !kind.served.namespaced || place.namespace === undefined) return undefined;
  const entry = store.get(namespacePrefix + place.namespace);
  if (entry === undefined) {
    const message = `namespaces "${place.namespace}" not found`;
    throw apiError('NotFound', message, { name: place.namespace, kind: 'namespaces' });
  }
  const namespace = decodeEntryCached(entry) as JsonObject;
  if (metadataOf(namespace).deletionTimestamp !== undefined) throw terminating(request, place.namespace);
  // The precondition keeps a concurrently deleted namespace from leaving the new object behind.
  return { conditions: [{ key: entry.key, revision: entry.revision }] };
};

const ownFinalizer = 'kubernetes';
const nameLabel = 'kubernetes.io/metadata.name';

/** Adds the name label, by which selectors find a namespace, and the finalizer, which keeps it until it is empty. */
function completeNamespace(request: AdmissionRequest): AdmissionResult | undefined {
  const { operation, place, object, subresource } = request;
  if (subresource === 'finalize') refuseEarlyEnd(request);
  if (object === undefined || subresource !== undefined) return undefined;
  const metadata = metadataOf(object);
  const labelled = withMetadata(object, {
    ...metadata,
    labels: { ...metadata.labels, [nameLabel]: place.name },
  });
  if (operation !== 'create') return { object: labelled };
  return { object: { ...labelled, spec: { finalizers: [ownFinalizer] }, status: { phase: 'Active' } } };
}

/**
 * Only the cluster removes its own finalizer, once the namespace is empty. Removing it earlier would leave Secrets and
 * permissions behind for the next namespace of that name.
 */
function refuseEarlyEnd({ kind, place, object }: AdmissionRequest): void {
  const { finalizers = [] } = (object?.['spec'] ?? {}) as { readonly finalizers?: readonly string[] }; // the schema has checked it
  if (finalizers.includes(ownFinalizer)) return;
  const problem =
    `the finalizer "${ownFinalizer}" is removed automatically when the namespace is deleted and ` +
    'empty; its status lists what is left';
  throw forbiddenWrite(kind, place.name, problem);
}

function refuseImmortal({ kind, place }: AdmissionRequest): void {
  if (!immortalNamespaces.includes(place.name)) return;
  throw forbiddenWrite(kind, place.name, 'this namespace may not be deleted');
}

function terminating({ kind, place }: AdmissionRequest, namespace: string): Error {
  const problem = `unable to create new content in namespace ${namespace} because it is being terminated`;
  return forbiddenWrite(kind, place.name, problem, {
    reason: 'NamespaceTerminating',
    message: `namespace ${namespace} is being terminated`,
    field: 'metadata.namespace',
  });
}
