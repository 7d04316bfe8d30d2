import type { InstanceDeviceNic, InstanceSpec } from '../generated/instance.ts';

/** Returns the spec without its one-shot requests and its expiry, which apply to one disk and mean nothing for another instance. */
export function withoutOneShotRequests(spec: InstanceSpec): InstanceSpec {
  const {
    from: _from,
    renamedFrom: _renamedFrom,
    restore: _restore,
    rebuild: _rebuild,
    moveToPool: _moveToPool,
    hold: _hold,
    live: _live,
    expiresAt: _expiresAt,
    ...kept
  } = spec;
  return kept;
}

/** Drops the MAC and reserved IP addresses, for a copy that exists beside its original. Two NICs cannot share them. */
export function withoutMacAndIpAddresses(spec: InstanceSpec): InstanceSpec {
  return withoutAddresses(withoutOneShotRequests(spec), () => true);
}

/** Drops the addresses of an imported NIC if one of `others`, such as the original instance, already has any of them. */
export function withoutTakenAddresses(spec: InstanceSpec, others: readonly InstanceSpec[]): InstanceSpec {
  const taken = new Set(others.flatMap(listNics).flatMap(listClaims));
  return withoutAddresses(spec, (nic) => listClaims(nic).some((claim) => taken.has(claim)));
}

export function withoutAddresses<T extends Pick<InstanceSpec, 'devices'>>(
  spec: T,
  isDropped: (nic: InstanceDeviceNic) => boolean,
): T {
  const copy = structuredClone(spec);
  for (const nic of listNics(copy).filter(isDropped)) {
    delete nic.hwaddr;
    delete nic.ipv4Address;
    delete nic.ipv6Address;
  }
  return copy;
}

function listNics({ devices = {} }: Pick<InstanceSpec, 'devices'>): readonly InstanceDeviceNic[] {
  return Object.values(devices).flatMap(({ nic }) => nic ?? []);
}

function listClaims({ network, hwaddr, ipv4Address, ipv6Address }: InstanceDeviceNic): readonly string[] {
  return [hwaddr, ipv4Address, ipv6Address]
    .filter((address) => address !== undefined)
    .map((address) => `${network} ${address.toLowerCase()}`);
}
