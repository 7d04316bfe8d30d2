import type { Instance } from '../../api/generated/instance.ts';
import { expandWithExistingProfiles, type ExpandedInstance } from '../../api/instance/expand-instance.ts';
import { findOwningSet } from '../../api/instance/instance-set.ts';
import type { KubernetesObject, ObjectMeta } from '../../api/meta.ts';
import { defaultNamespace } from '../../api/names.ts';
import { listReferringKinds } from '../../api/references/find-references.ts';
import { isBlocking, listHeld } from '../../api/references/list-held.ts';
import { withInheritedReferences } from '../../api/references/with-inherited-references.ts';
import { keyInNamespaceOf, formatKey, keyOf, type Resource } from '../../api/resource.ts';
import {
  defaultHwaddrsOf,
  reservationsOf,
  type Devices,
  type Reservation,
} from '../../reconcilers/instance/devices.ts';
import type { ControllerInformers } from '../informers.ts';
import { createReferrers, referenceKeyOf } from './referrers.ts';
import { memoize } from '../../base/memoize.ts';
import type { Informer } from '../../runtime/informer.ts';
import { confineError } from '../../base/confine-error.ts';
import { instanceProfiles } from '../../api/defaults.ts';

/** Queries about references between objects, served from the caches. */
export interface References {
  /** Returns the instances that refer to the object, directly or through a profile. */
  instancesOf(resource: AnyResource, object: Named): readonly Instance[];
  /** Returns display names of the objects that its deletion waits for. A new replica is none: each would wait for the other. */
  listUsers(resource: AnyResource, object: Named): readonly string[];
  /** Returns the number of instances that refer to this key, in constant time. */
  countUsers(resource: AnyResource, key: string): number;
  /** Returns the keys of the objects of one kind that the instance refers to. */
  keysNamedBy(instance: Instance, resource: AnyResource): readonly string[];
  /** Returns the instances, in any namespace, that reserve this address. */
  instancesWithAddress(reservation: Reservation): readonly Instance[];
  /** Returns the instances, in any namespace, that have this MAC address without setting it. */
  instancesWithDefaultHwaddr(reservation: Reservation): readonly Instance[];
  devicesOf(instance: Instance): Devices;
  /** Applies the instance's profiles, skipping missing ones. */
  expand(instance: Instance): ExpandedInstance;
  /** Unsubscribes from the caches. */
  close(): void;
}

type AnyResource = Pick<Resource<KubernetesObject>, 'kind'>;
type UserCache = Informer<KubernetesObject>;
type Named = Pick<ObjectMeta, 'deletionTimestamp' | 'name' | 'namespace'>;

export function createReferences(informers: ControllerInformers): References {
  const { instances, profiles } = informers;
  const devicesOf = (instance: Instance): Devices => expand(instance).devices;

  function expand(instance: Instance): ExpandedInstance {
    const { namespace = defaultNamespace } = instance.metadata;
    return expandWithExistingProfiles(instance, (name) => profiles.get(formatKey({ namespace, name })));
  }

  const readReferences = (instance: Instance): readonly string[] => {
    const devices = devicesOf(instance);
    return [
      ...listHeldKeys(withInheritedReferences(instance, devices)),
      ...reservationsOf(devices).map(nameReservation),
      ...defaultHwaddrsOf(instance.metadata.uid ?? '', devices).map(nameDefaultHwaddr),
    ];
  };

  /** What an instance that cannot be read names must still count as in use, or it could be deleted. */
  const readDeclaredReferences = (instance: Instance): readonly string[] =>
    [
      instance,
      ...instanceProfiles(instance.spec).flatMap(
        (name) => profiles.get(keyInNamespaceOf(instance, name)) ?? [],
      ),
    ].flatMap(listHeldKeys);

  // Cached because seven controllers query both sides of each change, one after the other.
  let listed = new WeakMap<Instance, readonly string[]>();
  // Drop the cached references when a profile changes. Subscribes before the referrer indexes, which then query them again.
  const stopForgetting = profiles.subscribe(() => {
    listed = new WeakMap();
  });
  const listReferences = (instance: Instance): readonly string[] => {
    const references =
      listed.get(instance) ??
      confineError(
        instance,
        () => readReferences(instance),
        () => readDeclaredReferences(instance),
      );
    listed.set(instance, references);
    return references;
  };

  const referrers = createReferrers({ instances, profiles }, listReferences);
  const findReferrers = (reference: string): readonly Instance[] =>
    Array.from(referrers.of(reference), (key) => instances.get(key)).filter(
      (instance) => instance !== undefined,
    );

  const listUsingInstances = (resource: AnyResource, object: Named): readonly string[] => {
    const keys = [...referrers.of(referenceKeyOf(resource, object))];
    const holding =
      object.deletionTimestamp === undefined ? keys : keys.filter((key) => !isNewReplica(instances.get(key)));
    return holding.map((key) => `instance ${key}`);
  };

  return {
    instancesOf: (resource, object) => findReferrers(referenceKeyOf(resource, object)),
    listUsers(resource, object) {
      const reference = referenceKeyOf(resource, object);
      const others = listUserCaches(informers, resource).flatMap((cache) =>
        cache.list().filter((user) => listHeldKeys(user).includes(reference)),
      );
      return [...listUsingInstances(resource, object), ...others.map(nameUser)];
    },
    countUsers: (resource, key) => referrers.of(referenceKeyOf(resource, { name: key })).size,
    keysNamedBy(instance, resource) {
      const start = referenceKeyOf(resource, { name: '' });
      return listReferences(instance)
        .filter((reference) => reference.startsWith(start))
        .map((reference) => reference.slice(start.length));
    },
    instancesWithAddress: (reservation) => findReferrers(nameReservation(reservation)),
    instancesWithDefaultHwaddr: (reservation) => findReferrers(nameDefaultHwaddr(reservation)),
    devicesOf,
    expand,
    close: () => {
      stopForgetting();
      referrers.close();
    },
  };
}

function isNewReplica(instance: Instance | undefined): boolean {
  return (
    instance !== undefined && instance.status?.member === undefined && findOwningSet(instance) !== undefined
  );
}

/** Returns the caches of the kinds, other than Instance, that the deletion of this kind may wait for. */
export function listUserCaches(informers: ControllerInformers, { kind }: AnyResource): readonly UserCache[] {
  const caches: Readonly<Record<string, UserCache>> = {
    Member: informers.members,
    Network: informers.networks,
    Profile: informers.profiles,
    Restriction: informers.restrictions,
    StorageVolume: informers.storageVolumes,
  };
  return listReferringKinds(kind, isBlocking).flatMap((from) => caches[from.kind] ?? []);
}

// Memoized, because a pool asks each volume again in every pass.
const listHeldKeys = memoize((user: KubernetesObject): readonly string[] => [
  ...new Set(listHeld(user).map((target) => referenceKeyOf(target, target))),
]);

function nameUser(user: KubernetesObject): string {
  return `${user.kind === 'StorageVolume' ? 'volume' : user.kind.toLowerCase()} ${keyOf(user)}`;
}

function nameReservation({ network, address }: Reservation): string {
  return `address ${network} ${address}`;
}

function nameDefaultHwaddr(reservation: Reservation): string {
  return `default ${nameReservation(reservation)}`;
}
