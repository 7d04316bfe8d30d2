import type { Instance } from '../../api/generated/instance.ts';
import type { Snapshot } from '../../api/generated/snapshot.ts';
import { findActiveMove } from '../../api/instance/claim.ts';
import { findOwningSet } from '../../api/instance/instance-set.ts';
import { isAddressRefused } from '../../api/instance/is-address-refused.ts';
import { instanceSetLabel } from '../../api/instance/set-marks.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { keyInNamespaceOf, keyOf } from '../../api/resource.ts';
import { standbyLabel } from '../../api/storage/snapshot-names.ts';
import type { Informer } from '../../runtime/informer.ts';
import type { ControllerInformers } from '../informers.ts';
import { confineError } from '../../base/confine-error.ts';

export type Indexes = ReturnType<typeof createIndexes>;

/** An incrementally maintained index of a cache's objects, by group. */
interface ObjectIndex<T> {
  readonly of: (group: string) => readonly T[];
  /** Returns the objects that are in any group. */
  readonly list: () => readonly T[];
  readonly close: () => void;
}

export function createIndexes({
  acls,
  instances,
  disruptionBudgets,
  fenceDevices,
  networkPorts,
  snapshots,
}: ControllerInformers) {
  return {
    instancesBySet: createObjectIndex(instances, keyOfSet),
    orphansBySet: createObjectIndex(instances, (one) => {
      const name = findOwningSet(one) === undefined ? one.metadata.labels?.[instanceSetLabel] : undefined;
      return name && keyInNamespaceOf(one, name);
    }),
    instancesByHome: createObjectIndex(instances, ({ status }) => status?.evacuation?.from),
    movingByReason: createObjectIndex(instances, (instance) => findActiveMove(instance)?.reason),
    instancesByNamespace: createObjectIndex(instances, ({ metadata }) => metadata.namespace),
    addressRefused: createObjectIndex(instances, (one) => (isAddressRefused(one) ? '' : undefined)),
    instancesByAssignedAddress: createObjectIndex(instances, ({ status }) =>
      status?.assignedAddresses?.map(({ address }) => address),
    ),
    aclsByNamespace: createObjectIndex(acls, ({ metadata }) => metadata.namespace),
    budgetsByNamespace: createObjectIndex(disruptionBudgets, ({ metadata }) => metadata.namespace),
    fenceDevicesByMember: createObjectIndex(fenceDevices, ({ spec }) => spec.member),
    portsByInstance: createObjectIndex(networkPorts, (port) => keyInNamespaceOf(port, port.spec.instance)),
    snapshotsByStandby: createObjectIndex(snapshots, keyOfStandby),
    /** An instance and a volume with the same name have the same key in this index. */
    snapshotsBySource: createObjectIndex(snapshots, (snapshot) =>
      keyInNamespaceOf(snapshot, snapshot.spec.of.name),
    ),
  };
}

export function keyOfSet(instance: Instance): string | undefined {
  const owner = findOwningSet(instance);
  return owner && keyInNamespaceOf(instance, owner.name);
}

/** Returns the key of the instance whose standby copy the snapshot is for. A rename changes `spec.of`, but not the label. */
export function keyOfStandby(snapshot: Snapshot): string | undefined {
  const { of } = snapshot.spec;
  const name = snapshot.metadata.labels?.[standbyLabel];
  return name && keyInNamespaceOf(snapshot, of.kind === 'Instance' ? of.name : name);
}

/** `groupOf` returns an object's group or groups, or undefined if it is in none. */
function createObjectIndex<T extends KubernetesObject>(
  informer: Informer<T>,
  groupOf: (object: T) => readonly string[] | string | undefined,
): ObjectIndex<T> {
  const groups = new Map<string, Map<string, T>>();
  const listGroups = (object: T): readonly string[] => {
    const found = confineError(object, () => groupOf(object)) ?? [];
    return typeof found === 'string' ? [found] : found;
  };
  const add = (object: T): void => {
    for (const group of listGroups(object))
      groups.set(group, (groups.get(group) ?? new Map<string, T>()).set(keyOf(object), object));
  };
  const remove = (object: T): void => {
    for (const group of listGroups(object)) {
      groups.get(group)?.delete(keyOf(object));
      if (groups.get(group)?.size === 0) groups.delete(group);
    }
  };
  for (const object of informer.list()) add(object);
  return {
    of: (group) => [...(groups.get(group)?.values() ?? [])],
    list: () => [...groups.values()].flatMap((group) => [...group.values()]),
    close: informer.subscribe(({ before, after }) => {
      if (before !== undefined) remove(before);
      if (after !== undefined) add(after);
    }),
  };
}
