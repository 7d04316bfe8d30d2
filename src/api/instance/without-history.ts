import type { InstanceSpec } from '../generated/instance.ts';

/** The spec without what was done once to one disk, and means nothing for another instance. */
export function withoutHistory(spec: InstanceSpec): InstanceSpec {
  const {
    from: _from,
    renamedFrom: _renamedFrom,
    restore: _restore,
    rebuild: _rebuild,
    hold: _hold,
    live: _live,
    ...kept
  } = spec;
  return kept;
}

/** For a copy beside the original: two cards cannot have one MAC address, and what is reserved along with it. */
export function withoutIdentity(spec: InstanceSpec): InstanceSpec {
  const copy = structuredClone(withoutHistory(spec));
  for (const { nic } of Object.values(copy.devices ?? {})) {
    if (nic?.hwaddr === undefined) continue;
    delete nic.hwaddr;
    delete nic.ipv4Address;
    delete nic.ipv6Address;
  }
  return copy;
}
