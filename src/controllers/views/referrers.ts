import type { Instance } from '../../api/generated/instance.ts';
import { profiles as profileResource } from '../../api/generated/resources.ts';
import type { KubernetesObject, ObjectMeta } from '../../api/meta.ts';
import type { Resource } from '../../api/resource.ts';
import { hasSpecChanged } from '../../runtime/what-changed.ts';
import type { ControllerInformers } from '../informers.ts';
import { followObjects } from '../../runtime/follow-objects.ts';

/** An incrementally maintained index of the instances that refer to something. */
export interface Referrers {
  /** Returns instance keys. */
  of(reference: string): ReadonlySet<string>;
  close(): void;
}

/** Returns the string that identifies an object in references. */
export function referenceKeyOf<T extends KubernetesObject>(
  { kind }: Pick<Resource<T>, 'kind'>,
  { name, namespace }: Pick<ObjectMeta, 'name' | 'namespace'>,
): string {
  return namespace === undefined ? `${kind} ${name}` : `${kind} ${namespace}/${name}`;
}

/** `listReferences` must not throw. It includes the references of profiles, so a profile's change reindexes the instances that use it. */
export function createReferrers(
  { instances, profiles }: Pick<ControllerInformers, 'instances' | 'profiles'>,
  listReferences: (instance: Instance) => readonly string[],
): Referrers {
  const known = new Map<string, readonly string[]>();
  const referrers = new Map<string, Set<string>>();
  const of = (reference: string): ReadonlySet<string> => referrers.get(reference) ?? new Set();

  const put = (key: string, instance: Instance | undefined): void => {
    for (const reference of known.get(key) ?? []) forget(referrers, reference, key);
    known.delete(key);
    if (instance === undefined) return;
    const references = listReferences(instance);
    known.set(key, references);
    for (const reference of references) {
      const others = referrers.get(reference) ?? new Set();
      referrers.set(reference, others.add(key));
    }
  };
  const stops = [
    followObjects(instances, (change) => {
      // A host's status reports do not change references.
      if (hasSpecChanged(change)) put(change.key, change.after);
    }),
    profiles.subscribe((change) => {
      const { before, after = before } = change;
      if (after === undefined || !hasSpecChanged(change)) return;
      for (const key of [...of(referenceKeyOf(profileResource, after.metadata))])
        put(key, instances.get(key));
    }),
  ];
  return {
    of,
    close() {
      for (const stop of stops) stop();
    },
  };
}

function forget(all: Map<string, Set<string>>, reference: string, key: string): void {
  const referrers = all.get(reference);
  referrers?.delete(key);
  if (referrers?.size === 0) all.delete(reference);
}
