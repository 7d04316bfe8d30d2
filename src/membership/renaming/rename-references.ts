import { configMaps } from '../../api/builtin.ts';
import { members } from '../../api/generated/resources.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { systemNamespace } from '../../api/names.ts';
import { keyOf } from '../../api/resource.ts';
import type { Logger } from '../../base/logger.ts';
import type { PeerDirectory } from '../../consensus/membership/membership.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import { propagateRenameOnce, fieldManager } from '../../workflows/propagate-rename.ts';

export interface RenamingDeps {
  /** Authenticates as a controller. */
  readonly clusterApi: Pick<ClusterApi, 'apply' | 'delete' | 'list' | 'mergePatch'>;
  readonly peers: Pick<PeerDirectory, 'findById'>;
  readonly logger: Logger;
}

interface NewName {
  readonly from: string;
  readonly to: string;
}

/**
 * Replaces a member's old name in every object, with ordinary updates, and then releases the old name. It may be
 * interrupted at any point, because the next call finds what is left. Does nothing if the member has no former name.
 */
export async function renameReferences(deps: RenamingDeps, id: string, signal: AbortSignal): Promise<void> {
  const { clusterApi, logger, peers } = deps;
  const onRefused = (object: KubernetesObject, { message: reason }: Error): void =>
    logger.error(
      { kind: object.kind, object: keyOf(object), reason },
      "cannot update a member's old name in an object",
    );
  for (;;) {
    const { name: to = '', formerName: from } = peers.findById(id) ?? {};
    if (from === undefined) return;
    // Once the old name has been released, a listed object may refer to another member that has taken it.
    const isOver = (): boolean => peers.findById(id)?.formerName !== from;
    const rename = { from: { kind: members.kind, name: from }, to };
    let changes = await propagateRenameOnce(clusterApi, rename, signal, { isOver, onRefused });
    changes += await moveInventories(deps, { from, to }, isOver, signal);
    if (changes > 0 || isOver()) continue;
    const options = { subresource: 'peer', fieldManager } as const;
    await clusterApi.mergePatch(members, { name: to }, { formerName: null }, options, signal);
  }
}

/** Renames the inventories of the member's own manifests, whose names contain the member's name. Returns their number. */
async function moveInventories(
  { clusterApi }: RenamingDeps,
  { from, to }: NewName,
  isOver: () => boolean,
  signal: AbortSignal,
): Promise<number> {
  const { items } = await clusterApi.list(configMaps, { namespace: systemNamespace }, signal);
  const form = new RegExp(`^manifests-${from}(?=-[0-9a-f]+$)`);
  const own = items.filter(({ metadata }) => form.test(metadata.name) && !isOver());
  for (const { metadata, ...noted } of own) {
    const { labels = {}, annotations = {}, namespace = systemNamespace } = metadata;
    const name = metadata.name.replace(form, `manifests-${to}`);
    const moved = { ...noted, metadata: { name, namespace, labels, annotations } };
    // Force the write, because a removed member with the same name may have left its inventory behind.
    await clusterApi.apply(configMaps, moved, { fieldManager: 'muster-manifests', isForced: true }, signal);
    await clusterApi.delete(configMaps, metadata, {}, signal);
  }
  return own.length;
}
