import { instanceProfiles } from '../../src/api/defaults.ts';
import type { Instance, InstanceDevice } from '../../src/api/generated/instance.ts';
import type { Profile } from '../../src/api/generated/profile.ts';
import * as kinds from '../../src/api/generated/resources.ts';
import { expandPresent } from '../../src/api/instance/expand-instance.ts';
import { musterApiVersion, type KubernetesObject } from '../../src/api/meta.ts';
import { isJsonObject, valueAt } from '../../src/base/json-object.ts';
import { findKnownResource, identify, refer, type AnyResource, type Reference } from './kinds.ts';

type Named = readonly [AnyResource, unknown];

/** By kind: which fields name another object. */
const namingFields = new Map<string, readonly (readonly [AnyResource, string])[]>([
  ['CephDisk', [[kinds.members, 'spec.member']]],
  ['FenceDevice', [[kinds.members, 'spec.member']]],
  [
    'Image',
    [
      [kinds.imageRemotes, 'spec.source.remote'],
      [kinds.snapshots, 'spec.source.snapshot'],
    ],
  ],
  [
    'Instance',
    [
      [kinds.members, 'status.member'],
      [kinds.images, 'spec.image'],
      [kinds.placementGroups, 'spec.placement.placementGroup'],
      [kinds.clusterGroups, 'spec.placement.clusterGroup'],
    ],
  ],
  ['Network', [[kinds.networks, 'spec.ovn.uplink']]],
  ['NetworkForward', [[kinds.networks, 'spec.network']]],
  ['NetworkPort', [[kinds.networks, 'spec.network']]],
  ['Replicator', [[kinds.clusterLinks, 'spec.cluster']]],
  ['Snapshot', [[kinds.members, 'status.member']]],
  [
    'StorageVolume',
    [
      [kinds.storagePools, 'spec.pool'],
      [kinds.members, 'status.member'],
    ],
  ],
]);

/** Returns an object's dependencies, including its owners, without duplicates. */
export function listNeeds(
  object: KubernetesObject,
  getProfile: (name: string) => Profile | undefined,
): readonly Reference[] {
  const { kind, apiVersion, metadata } = object;
  const owners = (metadata.ownerReferences ?? []).flatMap((owner): readonly Named[] => {
    const resource = findKnownResource(owner);
    return resource === undefined ? [] : [[resource, owner.name]];
  });
  const own: readonly Named[] =
    apiVersion === musterApiVersion
      ? [
          ...(namingFields.get(kind) ?? []).map(([to, path]): Named => [
            to,
            valueAt(object, path.split('.')),
          ]),
          ...(kind === 'Instance' ? listOfInstance(object as Instance, getProfile) : []), // `kind` was checked
          ...(kind === 'Profile' ? listOfDevices(Object.values((object as Profile).spec.devices ?? {})) : []), // `kind` was checked
          ...listLateMembers(object),
        ]
      : [];
  const references = [...own, ...owners].flatMap(([resource, name]) =>
    typeof name === 'string' && name !== '' ? [refer(resource, name, metadata.namespace)] : [],
  );
  return [...new Map(references.map((one) => [identify(one), one])).values()];
}

function listOfInstance(
  instance: Instance,
  getProfile: (name: string) => Profile | undefined,
): readonly Named[] {
  return [
    ...instanceProfiles(instance.spec).map((name): Named => [kinds.profiles, name]),
    ...listOfDevices([...expandPresent(instance, getProfile).devices.values()]),
  ];
}

function listOfDevices(devices: readonly InstanceDevice[]): readonly Named[] {
  return devices.flatMap(({ disk, nic }): readonly Named[] => [
    [kinds.storagePools, disk?.pool],
    [kinds.storageVolumes, disk?.volume],
    [kinds.networks, nic?.network],
    ...(nic?.acls ?? []).map((name): Named => [kinds.networkACLs, name]),
  ]);
}

/** An image, a pool or a network depends on the members where it is not ready yet. */
function listLateMembers(object: KubernetesObject): readonly Named[] {
  const parts = object.kind === 'ClusterLink' ? [] : valueAt(object, ['status', 'members']);
  return (Array.isArray(parts) ? parts : [])
    .filter(isJsonObject)
    .filter(({ state }) => state !== 'Ready' && state !== 'Created')
    .map(({ name }) => [kinds.members, name]);
}
