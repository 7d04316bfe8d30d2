import { isApiError } from '../../api/api-error.ts';
import { configMaps } from '../../api/builtin.ts';
import {
  backupSchedules,
  cephClusters,
  cephDisks,
  clusters,
  fenceDevices,
  images,
  instances,
  members,
  networks,
  networkZones,
  placementGroups,
  snapshots,
  storagePools,
  storageVolumes,
  trashItems,
} from '../../api/generated/resources.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { systemNamespace } from '../../api/names.ts';
import { keyOf, type Resource } from '../../api/resource.ts';
import type { Logger } from '../../base/logger.ts';
import type { PeerDirectory } from '../../consensus/membership/membership.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import { commit } from '../../runtime/commit.ts';

/** The fields of each kind that hold a member's name. `[]` stands for every entry of a list. */
const places: readonly (readonly [Resource<KubernetesObject>, ...string[]])[] = [
  [
    instances,
    'spec.placement.member',
    'status.member',
    'status.evacuation.from',
    'status.evacuation.evictedFrom.[]',
    'status.move.from',
    'status.move.to',
    'status.spareDisk.member',
    'spec.standby.member',
    'status.standby.member',
    'status.standby.former.member',
  ],
  [images, 'spec.source.member', 'status.importer', 'status.wantedMembers.[]', 'status.members.[].name'],
  [storagePools, 'spec.members.[].name', 'status.keeper', 'status.members.[].name'],
  [networks, 'spec.members.[].name', 'status.members.[].name', 'status.nodes.[].name'],
  [networkZones, 'status.members.[].name'],
  [fenceDevices, 'spec.member'],
  [cephClusters, 'status.keeper', 'status.monitors.[].member'],
  [cephDisks, 'spec.member'],
  [snapshots, 'status.member'],
  [trashItems, 'spec.member'],
  [
    storageVolumes,
    'spec.member',
    'status.member',
    'status.move.to',
    'status.requestedMember',
    'status.formerMembers.[]',
  ],
  [placementGroups, 'status.memberCounts.[].member'],
  [backupSchedules, 'spec.member'],
  [
    clusters,
    'spec.upgradeHold.finish.withoutMembers.[]',
    'status.leader',
    'status.upgrade.member',
    'status.upgrade.done.[]',
  ],
];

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

export const fieldManager = 'muster-rename';
// This many concurrent writes keep the store busy without starving other writers.
const maxAtOnce = 16;

/**
 * Replaces a member's old name in every object, with ordinary updates, and then releases the old name. It may be
 * interrupted at any point, because the next call finds what is left. Does nothing if the member has no former name.
 */
export async function renameReferences(deps: RenamingDeps, id: string, signal: AbortSignal): Promise<void> {
  const { clusterApi, peers } = deps;
  for (;;) {
    const { name: to = '', formerName: from } = peers.findById(id) ?? {};
    if (from === undefined) return;
    // Once the old name has been released, a listed object may refer to another member that has taken it.
    const isOver = (): boolean => peers.findById(id)?.formerName !== from;
    let changes = 0;
    for (const [resource] of places) {
      const { items } = await clusterApi.list(resource, {}, signal);
      const named = items.filter((item) => renameMemberIn(item, { from, to }) !== item);
      while (named.length > 0 && !isOver()) {
        const some = named.splice(0, maxAtOnce);
        const rename = (object: KubernetesObject): Promise<boolean> =>
          renameOne(deps, { resource, object, name: { from, to } }, signal);
        changes += (await Promise.all(some.map(rename))).filter(Boolean).length;
      }
    }
    changes += await moveInventories(deps, { from, to }, isOver, signal);
    if (changes > 0 || isOver()) continue;
    const options = { subresource: 'peer', fieldManager } as const;
    await clusterApi.mergePatch(members, { name: to }, { formerName: null }, options, signal);
  }
}

/** Renames the member in the fields under `part`. Returns the same object if none of them has the old name. */
export function renameMemberIn<T extends KubernetesObject>(object: T, name: NewName, part = ''): T {
  const [, ...paths] = places.find(([{ kind }]) => kind === object.kind) ?? [];
  const own = paths.filter((path) => path.startsWith(part));
  return own.reduce((before, path) => replaceAt(before, path.split('.'), name) as T, object);
}

/** Returns the same value if nothing in it changes. */
function replaceAt(value: unknown, [first, ...rest]: readonly string[], name: NewName): unknown {
  if (first === undefined) return value === name.from ? name.to : value;
  if (Array.isArray(value)) {
    const items = value.map((item) => replaceAt(item, rest, name));
    return items.some((item, index) => item !== value[index]) ? items : (value as unknown);
  }
  if (typeof value !== 'object' || value === null) return value;
  const before = (value as Readonly<Record<string, unknown>>)[first];
  const after = replaceAt(before, rest, name);
  return after === before ? value : { ...value, [first]: after };
}

interface Reference {
  readonly resource: Resource<KubernetesObject>;
  readonly object: KubernetesObject;
  readonly name: NewName;
}

/** Updates the spec and then the status, which needs a separate request. Returns whether another pass may be needed. */
async function renameOne(
  { clusterApi, logger }: RenamingDeps,
  { resource, object, name }: Reference,
  signal: AbortSignal,
): Promise<boolean> {
  try {
    let stored = object;
    for (const part of ['spec.', 'status.']) {
      const draft = renameMemberIn(stored, name, part);
      stored = await commit(clusterApi, { resource, stored, draft, fieldManager }, signal);
    }
    return true;
  } catch (error) {
    // The object was changed or deleted concurrently. The next pass lists it again.
    if (isApiError(error, 'Conflict', 'NotFound')) return true;
    if (!isApiError(error, 'BadRequest', 'Forbidden', 'Invalid')) throw error;
    const fields = { kind: resource.kind, object: keyOf(object), reason: error.message };
    logger.error(fields, "cannot update a member's old name in an object");
    return false;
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
