import { customResourceDefinitions, namespaces } from '../../api/builtin.ts';
import type { Member } from '../../api/generated/member.ts';
import {
  images,
  instances,
  instanceSets,
  members,
  snapshots,
  storageVolumes,
} from '../../api/generated/resources.ts';
import { isForceRemoved } from '../../api/healing/is-given-up.ts';
import type { KubernetesObject, OwnerReference } from '../../api/meta.ts';
import { findRemovalRule } from '../../api/removal/find-removal-rule.ts';
import type { Resource } from '../../api/resource.ts';
import { snapshotSources } from '../../api/storage/snapshot-source.ts';
import { findOwnerState } from '../../apiserver/builtin-controllers/garbage-collector.ts';
import { storedBytesInclude } from '../../apiserver/builtin-controllers/ownership-index.ts';
import { storedKinds, type KindRegistry } from '../../apiserver/registry/kind-registry.ts';
import { prefixOf } from '../../apiserver/registry/storage-key.ts';
import { decodeStoredJson } from '../../apiserver/schema/decode-json.ts';
import { valueAt } from '../../base/json-object.ts';
import { isDeleting } from '../../reconcilers/finalizers.ts';
import { Dependents } from '../prune/dependents.ts';
import type { Scenario } from '../scenario.ts';

type AnyResource = Resource<KubernetesObject>;
type Found = readonly (readonly [AnyResource, KubernetesObject])[];

/** The kinds that hold data, or that own objects which do. A plan lists no other dependents of a deleted object. */
const dataKinds: readonly AnyResource[] = [instanceSets, instances, storageVolumes, snapshots, images];

/** Follows each deletion to the objects that are deleted with it, and records the data that is lost. */
export function forecastCascadingDeletions(scenario: Scenario, registry: KindRegistry): void {
  for (const resource of dataKinds) collectOwnerless(scenario, registry, resource);
  const pending = scenario
    .listTransitions()
    .flatMap(({ before, after }) => (before !== undefined && after === undefined ? before : []));
  const listIndirect = createIndirectSearch(scenario, registry, pending);
  for (const deleted of pending) {
    recordDataErasure(scenario, deleted);
    for (const [resource, dependent] of listDependents(scenario, deleted, listIndirect)) {
      if (isDeleting(dependent.metadata)) continue;
      scenario.remove(resource, dependent.metadata);
      scenario.note(dependent, { type: 'Delete', message: 'deleted' }, deleted);
      pending.push(dependent);
    }
  }
  for (const { before, after } of scenario.listTransitions(members)) {
    const isLeaving = after === undefined || after.spec.evacuation?.remove === true;
    if (before !== undefined && isLeaving)
      followForcedRemoval(scenario, scenario.viewAfter().get(members, before.metadata) ?? before);
  }
}

/** The garbage collector deletes an object whose owners do not exist, as after an apply of a manifest from another cluster. */
function collectOwnerless(scenario: Scenario, registry: KindRegistry, resource: AnyResource): void {
  for (const { after } of scenario.listTransitions(resource)) {
    const { namespace, ownerReferences: owners = [] } = after?.metadata ?? {};
    const isGone = (owner: OwnerReference): boolean =>
      findOwnerState({ registry, store: scenario.store }, owner, namespace) === 'gone';
    if (after === undefined || owners.length === 0 || !owners.every(isGone)) continue;
    scenario.remove(resource, after.metadata);
    scenario.note(after, { type: 'Delete', message: 'deleted, because none of its owners exists' });
  }
}

export function recordDataErasure(
  scenario: Scenario,
  deleted: KubernetesObject,
  cause?: KubernetesObject,
): void {
  const message = describeErasure(deleted);
  if (message === undefined) return;
  if (deleted.kind in snapshotSources) scenario.noteErasure(deleted, message, cause);
  else scenario.note(deleted, { type: 'Erase', message }, cause);
}

function describeErasure(deleted: KubernetesObject): string | undefined {
  const has = (...path: readonly string[]): boolean => valueAt(deleted, path) !== undefined;
  if (deleted.apiVersion !== instances.apiVersion) return undefined;
  switch (deleted.kind) {
    case instances.kind:
      // The disk of a renamed instance belongs to its successor.
      return has('status', 'member') && !has('status', 'renamedTo')
        ? 'the root disk and its snapshots are erased'
        : undefined;
    case storageVolumes.kind:
      return 'the volume and its snapshots are erased once no instance uses it';
    case snapshots.kind:
      return 'the snapshot is erased';
    case images.kind:
      return has('spec', 'source', 'snapshot') ? 'the published image is erased' : undefined;
    default:
      return undefined;
  }
}

/** A user's own kinds may own each other, so the search for their data passes through the objects of every kind. */
function createIndirectSearch(
  scenario: Scenario,
  registry: KindRegistry,
  requested: readonly KubernetesObject[],
): (deleted: KubernetesObject) => Found {
  let dependents: Dependents | undefined;
  const uids = new Set(requested.map(({ metadata }) => metadata.uid));
  return (deleted) => {
    dependents ??= new Dependents(
      scenario.store,
      [...storedKinds(registry)].map(({ apiVersion, served }) => ({ ...served, apiVersion })),
    );
    return dependents
      .listAll(deleted, (uid) => uids.has(uid))
      .flatMap((one) =>
        dataKinds
          .filter(({ apiVersion, kind }) => kind === one.kind && apiVersion === one.apiVersion)
          // As elsewhere, snapshots are part of the effect of their instance or volume.
          .filter(
            (resource) =>
              resource !== snapshots ||
              one.metadata.ownerReferences?.every(({ kind }) => !(kind in snapshotSources)),
          )
          .map((resource) => [resource, one] as const),
      );
  };
}

function listDependents(
  scenario: Scenario,
  deleted: KubernetesObject,
  listIndirect: (deleted: KubernetesObject) => Found,
): Found {
  const { name, namespace, uid = '' } = deleted.metadata;
  const view = scenario.viewAfter();
  const listAll = (resources: readonly AnyResource[], within?: string): Found =>
    resources.flatMap((resource) => view.list(resource, within).map((one) => [resource, one] as const));
  if (deleted.kind === namespaces.kind) return listAll(dataKinds, name);
  if (deleted.kind === customResourceDefinitions.kind && name.endsWith('.muster.dev'))
    return listAll(dataKinds.filter(({ plural }) => name === `${plural}.muster.dev`));
  if (deleted.kind === customResourceDefinitions.kind || findRemovalRule(deleted) === undefined)
    return isOrphaning(scenario, deleted) ? [] : listIndirect(deleted);
  // The snapshots of an instance or volume are part of its own effect, and instances are too many to search for each one.
  if (deleted.kind === snapshots.kind || deleted.kind === storageVolumes.kind) return [];
  const resources = deleted.kind === instances.kind ? [storageVolumes] : dataKinds;
  return resources.flatMap((resource) =>
    scenario.store
      .range(prefixOf(resource) + (namespace === undefined ? '' : `${namespace}/`))
      .entries.filter((entry) => storedBytesInclude(entry, uid))
      .map(({ value }) => decodeStoredJson(value) as KubernetesObject) // validated when written
      .filter(({ metadata }) => metadata.ownerReferences?.some((owner) => owner.uid === uid))
      .filter(() => !isOrphaning(scenario, deleted))
      .map((one) => [resource, one] as const),
  );
}

/** `kubectl delete --cascade=orphan` leaves this finalizer on the object. */
function isOrphaning({ store }: Scenario, { metadata: { uid = '' } }: KubernetesObject): boolean {
  return store.entries
    .values()
    .some((entry) => storedBytesInclude(entry, '"orphan"') && storedBytesInclude(entry, `"uid":"${uid}"`));
}

function followForcedRemoval(scenario: Scenario, member: Member): void {
  if (!isForceRemoved(member.metadata)) return;
  for (const instance of scenario.viewAfter().list(instances)) {
    if (instance.status?.member !== member.metadata.name) continue;
    scenario.remove(instances, instance.metadata);
    scenario.note(instance, { type: 'Delete', message: 'its member is removed by force' }, member);
    const message = describeErasure(instance);
    if (message !== undefined) scenario.note(instance, { type: 'Erase', message });
  }
}
