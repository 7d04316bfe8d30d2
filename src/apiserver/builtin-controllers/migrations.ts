// Changes of stored objects that wait for a feature level. After a conflict, the next pass tries again.
import { hasFeature } from '../../api/cluster/features.ts';
import { listChosenServers } from '../../api/cluster/git-servers.ts';
import { withValueAt } from '../../api/declared/field-path.ts';
import { clusters } from '../../api/generated/resources.ts';
import { musterGroup, musterVersion } from '../../api/meta.ts';
import { clusterName } from '../../api/names.ts';
import { viewStore } from '../admission/store-view.ts';
import { listHidingWrites } from '../declared/tombstones.ts';
import { prefixOf, storageKey } from '../registry/storage-key.ts';
import type { ControllerContext } from './controller-context.ts';
import { updateStoredObject } from './update-stored-object.ts';

export async function hideTombstones(context: ControllerContext): Promise<void> {
  const { store, term, signal } = context;
  for (const { companions: operations, conditions } of listHidingWrites(context))
    await store.commit({ conditions, operations, term }, signal);
}

/** Removes the entries of `gitServers` that no longer count, once no member of 0.6.0 can need them. */
export async function removeSiteServer(context: ControllerContext): Promise<void> {
  const { registry, store } = context;
  const cluster = viewStore(store).get(clusters, { name: clusterName });
  const kept = listChosenServers(cluster);
  if (!hasFeature(cluster?.status, 'privateSite') || kept.length === (cluster?.spec?.gitServers ?? []).length)
    return;
  const kind = registry.find(musterGroup, musterVersion, clusters.plural);
  const entry = store.get(storageKey(prefixOf(clusters), { name: clusterName }));
  if (kind === undefined || entry === undefined) return;
  const edited = withValueAt(
    kind.codec.decode(entry),
    ['spec', 'gitServers'],
    kept.length === 0 ? undefined : kept,
  );
  await updateStoredObject(context, { kind, entry }, edited);
}
