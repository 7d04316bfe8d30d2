import type { Instance } from '../../api/generated/instance.ts';
import type { Member } from '../../api/generated/member.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { listHeld } from '../../api/references/list-held.ts';
import { formatKey, type Resource } from '../../api/resource.ts';
import type { Clock } from '../../base/clock.ts';
import { isDeleting } from '../../reconcilers/finalizers.ts';
import { findUnschedulableReason } from '../../reconcilers/member/availability.ts';
import type { Informer, InformerChange } from '../../runtime/informer.ts';
import {
  listKeysWhere,
  debouncedKeys,
  mergeKeys,
  relatedKeys,
  type KeyStream,
} from '../../runtime/key-stream.ts';
import { hasSpecChanged } from '../../runtime/what-changed.ts';
import type { ControllerInformers } from '../informers.ts';
import type { ClusterView } from './cluster-view.ts';
import { listUserCaches } from './references.ts';
import { confineError } from '../../base/confine-error.ts';

// The debounce delay: long enough to merge the changes of one `kubectl apply` or one lost member, and too short to be
// noticed.
export const debounceMs = 50;
const manyUsers = 4;
const recountMs = 2_000;

/** Keys of `targets` whenever a member joins or its availability changes. Without `concerns`, all targets are included. */
export function enqueueOnMemberAvailability<T extends KubernetesObject>(
  { members }: ControllerInformers,
  targets: Informer<T>,
  clock: Clock,
  concerns?: (target: T, change: InformerChange<Member>) => boolean,
): KeyStream {
  const verdict = (member: Member | undefined): string | undefined =>
    member === undefined ? 'is not there' : findUnschedulableReason(member);
  return enqueueOnChange(members, targets, clock, {
    when: ({ before, after }) => verdict(before) !== verdict(after),
    ...(concerns === undefined ? {} : { concerns }),
  });
}

export interface ChangeFilter<S extends KubernetesObject, T extends KubernetesObject> {
  /** Whether a change is relevant at all. Called once per change, so it should be cheap. */
  readonly when?: (change: InformerChange<S>) => boolean;
  /** Whether the change concerns this target. Called for each target. */
  readonly concerns?: (target: T, change: InformerChange<S>) => boolean;
}

/** Keys of the targets that a change of another kind concerns. By default, every change concerns all targets. */
export function enqueueOnChange<S extends KubernetesObject, T extends KubernetesObject>(
  source: Informer<S>,
  targets: Informer<T>,
  clock: Clock,
  { when = () => true, concerns = () => true }: ChangeFilter<S, T> = {},
): KeyStream {
  const toKeys = (change: InformerChange<S>): readonly string[] =>
    (confineError(change.key, () => when(change)) ?? true)
      ? listKeysWhere(targets, (target) => concerns(target, change))
      : [];
  return relatedKeys(source, toKeys, { quietMs: debounceMs, clock });
}

/** Keys of the objects of a kind that a changed instance refers to, or did before. Some kinds have one object per instance. */
export function enqueueReferencedObjects<T extends KubernetesObject>(
  { informers: { instances }, ledger, references }: Pick<ClusterView, 'informers' | 'ledger' | 'references'>,
  resource: Resource<T>,
  clock: Clock,
): KeyStream {
  const toKeys = (change: InformerChange<Instance>): readonly string[] =>
    isReferenceChange(change)
      ? [change.before, change.after].flatMap((instance) =>
          instance === undefined ? [] : references.keysNamedBy(instance, resource),
        )
      : [];
  return relatedKeys(instances, toKeys, { quietMs: () => recountDebounceMs(ledger), clock });
}

/**
 * Returns how long instance changes are batched before a recount. Counting takes longer with more instances, so the window
 * grows too, to 5 s at 50,000. That keeps its share of the leader's time constant.
 */
export function recountDebounceMs({ instanceCount }: ClusterView['ledger']): number {
  return debounceMs + Math.floor(instanceCount / 10);
}

/**
 * Keys of the objects that gained or lost a user, for kinds that only count their users. An object that thousands of
 * instances share is recounted only every few seconds, because each count reads all of them and causes a write.
 */
export function enqueueOnUsedByChange<T extends KubernetesObject>(
  { informers: { instances }, references }: Pick<ClusterView, 'informers' | 'references'>,
  resource: Resource<T>,
  clock: Clock,
): KeyStream {
  const namedBy = (instance: Instance | undefined): readonly string[] =>
    instance === undefined ? [] : references.keysNamedBy(instance, resource);
  const toKeys = (change: InformerChange<Instance>): readonly string[] => {
    if (!hasSpecChanged(change)) return [];
    const before = namedBy(change.before);
    const after = namedBy(change.after);
    return [...before, ...after].filter((key) => before.includes(key) !== after.includes(key));
  };
  const [shared, others] = relatedKeys(instances, toKeys).split(
    (key) => references.countUsers(resource, key) > manyUsers,
  );
  return mergeKeys(shared.inWindows(recountMs, clock), others.inWindows(debounceMs, clock));
}

/** Keys of the objects that gained or lost a user other than an instance. Every kind with the in-use finalizer needs them. */
export function enqueueOnOtherUserChange<T extends KubernetesObject>(
  { informers }: Pick<ClusterView, 'informers'>,
  resource: Resource<T>,
  clock: Clock,
): KeyStream {
  const heldBy = (user: KubernetesObject | undefined): readonly string[] =>
    (user === undefined ? [] : listHeld(user)).filter(({ kind }) => kind === resource.kind).map(formatKey);
  const toKeys = (change: InformerChange<KubernetesObject>): readonly string[] =>
    hasSpecChanged(change)
      ? [...new Set(heldBy(change.before)).symmetricDifference(new Set(heldBy(change.after)))]
      : [];
  return mergeKeys(
    ...listUserCaches(informers, resource).map((cache) =>
      relatedKeys(cache, toKeys, { quietMs: debounceMs, clock }),
    ),
  );
}

export interface UnblockingChange<S extends KubernetesObject, T extends KubernetesObject> {
  readonly when: (change: InformerChange<S>) => boolean;
  readonly waits: (target: T) => boolean;
}

/** Keys of the waiting targets, whenever a change may have unblocked them. They are listed once per burst of changes. */
export function enqueueWhenUnblocked<S extends KubernetesObject, T extends KubernetesObject>(
  source: Informer<S>,
  targets: Informer<T>,
  clock: Clock,
  { when, waits }: UnblockingChange<S, T>,
): KeyStream {
  return debouncedKeys(source, when, () => listKeysWhere(targets, waits), {
    quietMs: debounceMs,
    clock,
  });
}

/** Whether the changed object is in the target's namespace. */
export function isInSameNamespace(
  { metadata }: KubernetesObject,
  { key }: { readonly key: string },
): boolean {
  return key.startsWith(`${metadata.namespace ?? ''}/`);
}

/** Whether an instance's references or member may have changed, rather than only its host's reports. */
export function isReferenceChange({ before, after }: InformerChange<Instance>): boolean {
  if (before === undefined || after === undefined) return true;
  return (
    before.metadata.generation !== after.metadata.generation ||
    before.status?.member !== after.status?.member ||
    isDeleting(before.metadata) !== isDeleting(after.metadata)
  );
}
