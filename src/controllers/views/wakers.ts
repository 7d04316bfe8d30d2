import type { Instance } from '../../api/generated/instance.ts';
import type { Member } from '../../api/generated/member.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { keyOf, type Resource } from '../../api/resource.ts';
import type { Clock } from '../../base/clock.ts';
import { isDeleting } from '../../reconcilers/finalizers.ts';
import { unavailability } from '../../reconcilers/member/availability.ts';
import type { Informer, InformerChange } from '../../runtime/informer.ts';
import { burstKeys, mergeKeys, relatedKeys, type KeyStream } from '../../runtime/key-stream.ts';
import { isOtherSpec } from '../../runtime/what-changed.ts';
import type { ControllerInformers } from '../informers.ts';
import type { World } from './world.ts';

// Long enough to merge what one `kubectl apply` or one lost member changes, too short to be felt.
export const quietMs = 50;
const manyUsers = 4;
const recountMs = 2_000;

/** Keys of `targets` whenever a member becomes available, ceases to be, or joins; all of them unless something is said. */
export function onAvailability<T extends KubernetesObject>(
  { members }: ControllerInformers,
  targets: Informer<T>,
  clock: Clock,
  concerns?: (target: T, change: InformerChange<Member>) => boolean,
): KeyStream {
  const verdict = (member: Member | undefined): string | undefined =>
    member === undefined ? 'is not there' : unavailability(member);
  return onChange(members, targets, clock, {
    when: ({ before, after }) => verdict(before) !== verdict(after),
    ...(concerns === undefined ? {} : { concerns }),
  });
}

export interface Concern<S extends KubernetesObject, T extends KubernetesObject> {
  /** Called once per change, to skip irrelevant changes cheaply. */
  readonly when?: (change: InformerChange<S>) => boolean;
  /** Called for each target. */
  readonly concerns?: (target: T, change: InformerChange<S>) => boolean;
}

/** Keys of the targets that a change of another kind concerns; all of them unless something is said. */
export function onChange<S extends KubernetesObject, T extends KubernetesObject>(
  source: Informer<S>,
  targets: Informer<T>,
  clock: Clock,
  { when = () => true, concerns = () => true }: Concern<S, T> = {},
): KeyStream {
  const toKeys = (change: InformerChange<S>): readonly string[] =>
    when(change)
      ? targets
          .list()
          .filter((target) => concerns(target, change))
          .map(keyOf)
      : [];
  return relatedKeys(source, toKeys, { quietMs, clock });
}

/** Keys of the objects of a kind that an instance refers to, or did until now. Of some there is one for each instance. */
export function onReference<T extends KubernetesObject>(
  { informers: { instances }, ledger, references }: Pick<World, 'informers' | 'ledger' | 'references'>,
  resource: Resource<T>,
  clock: Clock,
): KeyStream {
  const toKeys = (change: InformerChange<Instance>): readonly string[] =>
    isReferenceChange(change)
      ? [change.before, change.after].flatMap((instance) =>
          instance === undefined ? [] : references.keysNamedBy(instance, resource),
        )
      : [];
  return relatedKeys(instances, toKeys, { quietMs: () => tallyQuietMs(ledger), clock });
}

/**
 * How long changes of instances are gathered before somebody counts them again. Counting takes the longer the more there
 * are, so it waits the longer: 5 s at 50,000. Its share of the leader's time then stays the same.
 */
export function tallyQuietMs({ instanceCount }: World['ledger']): number {
  return quietMs + Math.floor(instanceCount / 10);
}

/**
 * Keys of the objects that gained or lost a user, for kinds that only count their users. What thousands of instances
 * share is recounted every few seconds: each count reads them all, and is one more write.
 */
export function onUserCount<T extends KubernetesObject>(
  { informers: { instances }, references }: Pick<World, 'informers' | 'references'>,
  resource: Resource<T>,
  clock: Clock,
): KeyStream {
  const namedBy = (instance: Instance | undefined): readonly string[] =>
    instance === undefined ? [] : references.keysNamedBy(instance, resource);
  const toKeys = (change: InformerChange<Instance>): readonly string[] => {
    if (!isOtherSpec(change)) return [];
    const [before, after] = [namedBy(change.before), namedBy(change.after)];
    return [...before, ...after].filter((key) => before.includes(key) !== after.includes(key));
  };
  const [shared, others] = relatedKeys(instances, toKeys).split(
    (key) => references.countUsers(resource, key) > manyUsers,
  );
  return mergeKeys(shared.inWindows(recountMs, clock), others.inWindows(quietMs, clock));
}

export interface Relief<S extends KubernetesObject, T extends KubernetesObject> {
  readonly when: (change: InformerChange<S>) => boolean;
  readonly waits: (target: T) => boolean;
}

/** Keys of the targets that wait, whenever something may have let them go on: looked for once for a burst of changes. */
export function onRelief<S extends KubernetesObject, T extends KubernetesObject>(
  source: Informer<S>,
  targets: Informer<T>,
  clock: Clock,
  { when, waits }: Relief<S, T>,
): KeyStream {
  return burstKeys(source, when, () => targets.list().filter(waits).map(keyOf), { quietMs, clock });
}

/** Whether a change is one in the namespace of the target. */
export function isBeside({ metadata }: KubernetesObject, { key }: { readonly key: string }): boolean {
  return key.startsWith(`${metadata.namespace ?? ''}/`);
}

/** What an instance refers to, or where it is, changed: not merely what its host reports. */
export function isReferenceChange({ before, after }: InformerChange<Instance>): boolean {
  if (before === undefined || after === undefined) return true;
  return (
    before.metadata.generation !== after.metadata.generation ||
    before.status?.member !== after.status?.member ||
    isDeleting(before.metadata) !== isDeleting(after.metadata)
  );
}
