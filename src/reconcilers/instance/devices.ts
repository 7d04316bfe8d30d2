import { canonicalIp } from '../../base/net/canonical-ip.ts';
import type { InstanceDevice } from '../../api/generated/instance.ts';
import { nicHwaddr } from '../../api/instance/device-names.ts';

export type Devices = ReadonlyMap<string, InstanceDevice>;

/** Returns an error message if two disks have the same path, because one of them would be hidden or ignored. */
export function describeDuplicatePath(devices: Devices): string | undefined {
  const names = new Map<string, string>();
  for (const [name, { disk: { path } = {} }] of devices) {
    if (path === undefined) continue;
    const other = names.get(path);
    if (other !== undefined)
      return `the disks ${other} and ${name} both have the path "${path}": remove one, or give both one name so that the later replaces the earlier`;
    names.set(path, name);
  }
  return undefined;
}

export function poolsOf(devices: Devices): readonly string[] {
  return unique([...devices.values()].map(({ type, disk }) => (type === 'disk' ? disk?.pool : undefined)));
}

/** Returns the volumes' names, which are in the namespace of the object that has the devices. */
export function volumesOf(devices: Devices): readonly string[] {
  return unique([...devices.values()].map(({ type, disk }) => (type === 'disk' ? disk?.volume : undefined)));
}

export function networksOf(devices: Devices): readonly string[] {
  return unique([...devices.values()].map(({ type, nic }) => (type === 'nic' ? nic?.network : undefined)));
}

/** An address that an instance reserves on a network. */
export interface Reservation {
  readonly network: string;
  /** A MAC, IPv4 or IPv6 address, normalized. */
  readonly address: string;
}

export function reservationsOf(devices: Devices): readonly Reservation[] {
  return [...devices.values()].flatMap(({ type, nic }) => {
    if (type !== 'nic' || nic === undefined) return [];
    const { network, hwaddr, ipv4Address, ipv6Address } = nic;
    const addresses = [hwaddr, ipv4Address, ipv6Address].filter((address) => address !== undefined);
    return addresses.map((address) => ({ network, address: canonicalIp(address).toLowerCase() }));
  });
}

/**
 * The derived MAC addresses of the NICs that set none. They are the same on every member, so no other instance may reserve
 * one.
 */
export function defaultHwaddrsOf(uid: string, devices: Devices): readonly Reservation[] {
  return [...devices].flatMap(([name, { nic }]) =>
    nic === undefined || nic.hwaddr !== undefined
      ? []
      : [{ network: nic.network, address: nicHwaddr(uid, name) }],
  );
}

function unique(names: readonly (string | undefined)[]): readonly string[] {
  return [...new Set(names.filter((name) => name !== undefined))];
}
