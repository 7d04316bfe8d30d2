import { isApiError } from '../api/api-error.ts';
import type { Image } from '../api/generated/image.ts';
import type { Profile } from '../api/generated/profile.ts';
import { images, profiles } from '../api/generated/resources.ts';
import { defaultNamespace } from '../api/names.ts';
import type { Resource } from '../api/resource.ts';
import { isImage, isSharing, originalOfSharedCopy, type SharedKind } from '../api/sharing.ts';
import { asObject } from '../base/json-object.ts';
import { planSharedCopies, type CopyChange } from '../operations/plan-shared-copies.ts';
import type { ClusterWriter } from '../runtime/cluster-api.ts';
import { mergeDiff } from '../runtime/commit.ts';
import type { Informer, InformerChange } from '../runtime/informer.ts';
import { mergeKeys, ownKeys, relatedKeys } from '../runtime/key-stream.ts';
import type { Controller, ControllerTools } from './controller.ts';
import { createKeyedController } from './keyed-controller.ts';
import type { ControllerInformers } from './informers.ts';

type Writer = Pick<ClusterWriter, 'create' | 'delete' | 'mergePatch'>;

/** The delay before a rejected copy is retried. The quota or Restriction that rejected it may have changed by then. */
const retryMs = 30_000;

/** Keeps a copy of each Image or Profile of the namespace `default` in the namespaces that share them. */
export function createSharingController(
  kind: SharedKind,
  informers: ControllerInformers,
  clusterApi: Writer,
  tools: ControllerTools,
): Controller {
  const { events } = tools;
  const name = `shared-${kind}`;
  const objects: Informer<Image | Profile> = informers[kind];
  const listIn = (namespace: string) =>
    objects.list().filter(({ metadata }) => metadata.namespace === namespace);
  const listSharing = (): string[] =>
    informers.namespaces.list().flatMap((one) => (isSharing(one, kind) ? [one.metadata.name] : []));
  const namespacesOf = (object: Image | Profile): readonly string[] => {
    const { namespace = '' } = object.metadata;
    if (namespace === defaultNamespace) return listSharing();
    return originalOfSharedCopy(object) !== undefined || isSharing(informers.namespaces.get(namespace), kind)
      ? [namespace]
      : [];
  };
  const ofChange = ({ before, after }: InformerChange<Image | Profile>): readonly string[] =>
    [before, after].flatMap((one) => (one === undefined ? [] : namespacesOf(one)));
  const keys = mergeKeys(ownKeys(informers.namespaces), relatedKeys(objects, ofChange));
  return createKeyedController(tools, {
    name,
    workers: 2,
    keys,
    async handle(key, signal) {
      const namespace = informers.namespaces.get(key);
      if (namespace === undefined || namespace.metadata.deletionTimestamp !== undefined) return undefined;
      const originals = isSharing(namespace, kind) ? listIn(defaultNamespace) : [];
      let isRefused = false;
      for (const change of planSharedCopies(key, originals, listIn(key))) {
        try {
          await write(clusterApi, change, signal);
        } catch (error) {
          // The cache is stale. The namespace is requeued when the cache catches up.
          if (isApiError(error, 'AlreadyExists', 'Conflict', 'NotFound')) continue;
          if (!isApiError(error, 'Forbidden', 'Invalid')) throw error;
          events.record(change.stored ?? change.wanted, 'Warning', 'NotShared', error.message);
          isRefused = true;
        }
      }
      return isRefused ? { recheckMs: retryMs } : undefined;
    },
  });
}

async function write(clusterApi: Writer, { stored, wanted }: CopyChange, signal: AbortSignal): Promise<void> {
  const object = stored ?? wanted;
  const resource: Resource<Image | Profile> = isImage(object) ? images : profiles;
  const { uid = '', resourceVersion = '' } = object.metadata;
  if (stored === undefined) await clusterApi.create(resource, wanted, signal);
  else if (wanted === undefined)
    await clusterApi.delete(resource, stored.metadata, { uid, resourceVersion }, signal);
  else {
    const diff = asObject(mergeDiff(stored, wanted));
    const patch = { ...diff, metadata: { ...asObject(diff['metadata']), resourceVersion } };
    await clusterApi.mergePatch(resource, stored.metadata, patch, {}, signal);
  }
}
