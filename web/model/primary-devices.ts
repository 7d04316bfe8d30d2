// The root disk and the first NIC, which the instance form shows as plain fields. The YAML beside it can hold anything.
import { valueAt, asObject } from '../../src/base/json-object.ts';
import { isSame, withValue, type Path } from './changes.ts';

const roles = {
  disk: {
    name: 'root',
    blank: { type: 'disk', disk: { path: '/' } },
    marker: ['disk', 'path'],
    required: 'pool',
  },
  nic: { name: 'eth0', blank: { type: 'nic', nic: {} }, marker: ['type'], required: 'network' },
} as const;

export interface PrimaryDevice {
  readonly type: keyof typeof roles;
  readonly name: string;
  /** The device of this name in the instance, and in the last profile that has one. */
  readonly own: unknown;
  readonly inherited: unknown;
}

export function findPrimaryDevice(
  type: PrimaryDevice['type'],
  instance: unknown,
  profiles: readonly unknown[],
): PrimaryDevice {
  const { name: usual, blank, marker } = roles[type];
  const devicesOf = (object: unknown) => Object.entries(asObject(valueAt(object, ['spec', 'devices'])));
  const own = new Map(devicesOf(instance));
  const inherited = new Map(profiles.flatMap(devicesOf));
  const all = new Map([...inherited, ...own]);
  const found = [...all.keys()]
    .sort()
    .find((one) => valueAt(all.get(one), marker) === valueAt(blank, marker));
  let name = found ?? usual;
  for (let number = 1; found === undefined && all.has(name); number += 1) name = `${type}${number}`;
  return { type, name, own: own.get(name), inherited: inherited.get(name) };
}

/**
 * Returns the instance's own device with one field changed, or undefined if it no longer needs one. An own device
 * replaces the profile's as a whole, so it starts as a copy of that.
 */
export function withDeviceField(
  { type, own, inherited }: PrimaryDevice,
  key: string,
  value: unknown,
): unknown {
  const path: Path = [type, key];
  const base = inherited ?? roles[type].blank;
  const changed = withValue(own ?? base, path, value);
  if (value !== undefined) return changed;
  const reverted = withValue(changed, path, valueAt(base, path));
  if (isSame(reverted, base)) return undefined;
  return key === roles[type].required ? reverted : changed;
}
