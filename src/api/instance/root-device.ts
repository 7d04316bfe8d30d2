import type { Instance, InstanceDevice } from '../generated/instance.ts';
import type { Profile } from '../generated/profile.ts';
import { expandWithExistingProfiles } from './expand-instance.ts';

type GetProfile = (name: string) => Profile | undefined;

export interface RootDevice {
  readonly name: string;
  readonly disk: InstanceDevice['disk'];
}

/** Returns the root disk's device, which may come from a profile. */
export function findRootDevice(instance: Instance, getProfile: GetProfile): RootDevice {
  const { devices } = expandWithExistingProfiles(instance, getProfile);
  const [name = 'root', root] = [...devices].find(([, { disk }]) => disk?.path === '/') ?? [];
  return { name, disk: root?.disk };
}

/** Returns the entry of `spec.devices` that puts the root disk into the pool. The disk keeps its other settings. */
export function buildRootOnPool({ name, disk }: RootDevice, pool: string): Record<string, InstanceDevice> {
  return { [name]: { type: 'disk', disk: { ...disk, path: '/', pool } } };
}

/** Returns the instance with the request to move its root disk into the pool. */
export function withPoolMove(instance: Instance, getProfile: GetProfile, pool: string): Instance {
  const { spec } = instance;
  const devices = { ...spec.devices, ...buildRootOnPool(findRootDevice(instance, getProfile), pool) };
  return { ...instance, spec: { ...spec, devices, moveToPool: pool } };
}
