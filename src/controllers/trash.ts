import { ignoreReasons } from '../api/api-error.ts';
import { namespaces } from '../api/builtin.ts';
import { trashItems as resource } from '../api/generated/resources.ts';
import type { TrashItem } from '../api/generated/trash-item.ts';
import type { KubernetesObject } from '../api/meta.ts';
import { systemNamespace } from '../api/names.ts';
import { keyOf } from '../api/resource.ts';
import { nameOrphanedItem, readTrashDiskName, trashFinalizer, isStrayItem } from '../api/storage/trash.ts';
import { isDeleting } from '../reconcilers/finalizers.ts';
import type { ClusterApi } from '../runtime/cluster-api.ts';
import { dropTrashItem } from '../workflows/drop-trash-item.ts';
import type { Informer } from '../runtime/informer.ts';
import { mergeKeys, ownKeys, relatedKeys, type KeyStream } from '../runtime/key-stream.ts';
import type { Controller, ControllerTools } from './controller.ts';
import { createKeyedController } from './keyed-controller.ts';
import type { ControllerInformers } from './informers.ts';

/** Handles the deletion of a TrashItem's namespace, pool or member, which the item's own member cannot do. */
export function createTrashController(
  { members, namespaces: allNamespaces, storagePools, trashItems }: ControllerInformers,
  clusterApi: ClusterApi,
  tools: ControllerTools,
): Controller {
  const { events } = tools;
  async function release({ metadata }: TrashItem, signal: AbortSignal): Promise<void> {
    const { resourceVersion, finalizers = [] } = metadata;
    const patch = {
      metadata: { resourceVersion, finalizers: finalizers.filter((one) => one !== trashFinalizer) },
    };
    await clusterApi.mergePatch(resource, metadata, patch, {}, signal).catch(ignoreReasons('NotFound'));
  }

  /** Moves the item to the administrators' namespace, because a later namespace with the same name must not see it. */
  async function passToAdministrators(item: TrashItem, signal: AbortSignal): Promise<void> {
    const { apiVersion, kind } = resource;
    const { namespace = '', name: former } = item.metadata;
    const metadata = {
      namespace: systemNamespace,
      name: nameOrphanedItem(namespace, former),
      finalizers: [trashFinalizer],
    };
    const spec = { ...item.spec, disk: readTrashDiskName(item) };
    await clusterApi
      .create(resource, { apiVersion, kind, metadata, spec }, signal)
      .catch(ignoreReasons('AlreadyExists'));
    await release(item, signal);
  }

  async function handle(key: string, signal: AbortSignal): Promise<undefined> {
    const item = trashItems.get(key);
    if (item === undefined) return;
    const { metadata, spec, status } = item;
    const pool = storagePools.get(spec.pool);
    const isMemberGone = spec.member !== undefined && members.get(spec.member) === undefined;
    const ending = isMemberGone
      ? `member ${spec.member}`
      : !isStrayItem(item) && pool === undefined
        ? `pool ${spec.pool}`
        : undefined;
    if (!isDeleting(metadata)) {
      if (ending !== undefined)
        await dropTrashItem({ clusterApi, events }, item, `${ending} is removed`, signal);
    } else if (isMemberGone || pool === undefined) await release(item, signal);
    else if (status?.nextDisk === undefined) {
      const home = await clusterApi.get(namespaces, { name: metadata.namespace ?? '' }, signal);
      if (home !== undefined && isDeleting(home.metadata)) await passToAdministrators(item, signal);
    }
  }

  const onEnd = <T extends KubernetesObject>(informer: Informer<T>): KeyStream =>
    relatedKeys(informer, ({ after }) =>
      after === undefined || isDeleting(after.metadata) ? trashItems.list().map(keyOf) : [],
    );
  const keys = mergeKeys(ownKeys(trashItems), onEnd(members), onEnd(storagePools), onEnd(allNamespaces));
  return createKeyedController(tools, { name: 'trash', workers: 2, keys, handle });
}
