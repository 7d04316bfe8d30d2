import { findRenameLoss } from '../../api/instance/build-renamed-instance.ts';
import { isStopStateful } from '../../api/placement/evacuation.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { instances, profiles } from '../../api/generated/resources.ts';
import { keepCloudInitId } from '../../api/instance/cloud-init-id.ts';
import { expandWithExistingProfiles } from '../../api/instance/expand-instance.ts';
import { controllersGroup } from '../../api/names.ts';
import { isRenamedFrom } from '../../api/placement/is-renamed-from.ts';
import { memoize } from '../../base/memoize.ts';
import type { StoredEntry } from '../../consensus/store/store.ts';
import { requirePermission } from '../authz/authorizer.ts';
import { storedBytesInclude } from '../builtin-controllers/ownership-index.ts';
import { instancePrefix, snapshotPrefix } from '../quota/prefixes.ts';
import type { Quota, Quotas } from '../quota/quotas.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import { decodeStoredJson } from '../schema/decode-json.ts';
import type { AdmissionRequest, AdmissionRule, WriteDeps } from './admission-rule.ts';
import { viewStore } from './store-view.ts';
import { isProtectedFromDeletion } from './protection.ts';

/**
 * A rename deletes the old instance, so it gets the same checks as a deletion. The old one stays until its disk is handed
 * over.
 */
export const admitRename: AdmissionRule = (request, deps) => {
  if (request.kind.prefix !== instancePrefix) return undefined;
  if (request.operation === 'create') return admitHeir(request, deps);
  if (request.subresource === 'status') checkPromise(request, deps);
  if (request.operation === 'delete' && !isCluster(request)) checkFormer(request, deps);
  return undefined;
};

/** The cluster itself may delete the old instance: to finish the rename, or together with its namespace or member. */
function isCluster({ user }: AdmissionRequest): boolean {
  return user.groups.includes(controllersGroup) || user.name === 'system:apiserver';
}

function admitHeir(
  { kind, object, place, user }: AdmissionRequest,
  deps: WriteDeps,
): ReturnType<AdmissionRule> {
  const heir = object as unknown as Instance; // validated before admission
  const name = heir.spec.renamedFrom;
  if (name === undefined) return undefined;
  const { namespace = '' } = place;
  requirePermission(deps.authorizer, user, {
    verb: 'delete',
    group: kind.served.group,
    resource: kind.served.plural,
    namespace,
    name,
  });
  const view = viewStore(deps.store);
  const former = view.get(instances, { namespace, name });
  if (former === undefined) return undefined;
  const problem = findObstacle(former, deps);
  if (problem !== undefined) throw forbiddenWrite(kind, place.name, problem);
  const { cloudInit } = expandWithExistingProfiles(former, (one) =>
    view.get(profiles, { namespace, name: one }),
  );
  const kept = keepCloudInitId(former, cloudInit);
  if (Object.keys(kept).length === 0) return undefined;
  const annotations = { ...heir.metadata.annotations, ...kept };
  return { object: { ...object, metadata: { ...heir.metadata, annotations } } };
}

/**
 * The new instance may be created long before the rename. So check again when the controller starts the rename by setting
 * `status.renamedTo`.
 */
function checkPromise({ kind, object, place, stored }: AdmissionRequest, deps: WriteDeps): void {
  const before = stored as unknown as Instance; // validated before admission
  const after = object as unknown as Instance; // validated before admission
  if (before.status?.renamedTo !== undefined || after.status?.renamedTo === undefined) return;
  const problem = findObstacle(before, deps) ?? findShrinking(before, after.status.renamedTo.name, deps);
  if (problem !== undefined) throw forbiddenWrite(kind, place.name, problem);
}

function findShrinking({ metadata }: Instance, successor: string, { quotas }: WriteDeps): string | undefined {
  const { name, namespace = '' } = metadata;
  const quota = quotas
    .of(namespace)
    .find(({ limits }) => limits.some(({ measure }) => measure.kind === 'storage'));
  if (quota === undefined) return undefined;
  const ledger = quotas.usage.computeOf(namespace);
  return ledger.storageOf(successor) < ledger.storageOf(name)
    ? `failed quota: ${quota.name}: a disk cannot shrink under requests.storage; give instance ${successor} a root disk as large as that of ${name}`
    : undefined;
}

function findObstacle(former: Instance, { quotas, store }: WriteDeps): string | undefined {
  const { name, namespace = '' } = former.metadata;
  const loss = findRenameLoss(former);
  if (loss !== undefined) return loss;
  const overrun = findOverrun(quotas, namespace);
  if (overrun !== undefined)
    return `a rename recreates the instance's snapshots, which would exceed quota ${overrun.name}; delete some first`;
  if (isProtectedFromDeletion(former, store))
    return `a rename would delete instance ${name}; set its spec.security.protectedFromDeletion to false first`;
  // An instance with saved memory state was not shut down, so the new instance would boot without its unflushed writes.
  return isStopStateful(former)
    ? `instance ${name} has saved memory state, which cannot be renamed; start it and unset its spec.statefulStop first`
    : undefined;
}

/**
 * The snapshots of a rename bypass quotas. A user who keeps the old ones with a finalizer could gain more with each rename.
 */
function findOverrun(quotas: Quotas, namespace: string): Quota | undefined {
  return quotas
    .of(namespace)
    .find(({ limits }) =>
      limits.some(
        ({ measure, hard }) =>
          measure.kind === 'count' &&
          measure.prefix === snapshotPrefix &&
          quotas.usage.countOf(snapshotPrefix, namespace) > hard,
      ),
    );
}

/** Memoized, because every deletion checks all instances of its namespace. */
const isRenamed = memoize((entry: StoredEntry) => storedBytesInclude(entry, '"renamedFrom":'));

/** Renaming an instance in a manifest applies the new one and prunes the old one at once, so the prune must be rejected. */
function checkFormer({ kind, place, stored }: AdmissionRequest, { store }: WriteDeps): void {
  const former = stored as unknown as Instance; // validated when written
  if (former.status?.imageDigest === undefined || former.metadata.deletionTimestamp !== undefined) return;
  const successor = store
    .range(`${instancePrefix}${place.namespace ?? ''}/`)
    .entries.filter((entry) => isRenamed(entry) && storedBytesInclude(entry, `"renamedFrom":"${place.name}"`))
    .map(decode)
    .find((other) => isRenamedFrom(other, former));
  if (successor === undefined) return;
  throw forbiddenWrite(
    kind,
    place.name,
    `instance ${successor.metadata.name} is taking over its disk; it is deleted automatically afterwards`,
  );
}

function decode({ value }: { readonly value: Uint8Array }): Instance {
  return decodeStoredJson(value) as Instance; // stored under the prefix of Instances, and validated when written
}
