import type { Instance } from '../../api/generated/instance.ts';
import type { Profile } from '../../api/generated/profile.ts';
import { storageVolumes } from '../../api/generated/resources.ts';
import { nameInPool } from '../../api/storage/name-in-pool.ts';
import { valueAt } from '../../base/json-object.ts';
import type { Site } from '../../lxd/forms/lxd-form.ts';
import { flag } from '../../lxd/key-tables.ts';
import type { LxdDevices, Values } from '../../lxd/lxd-objects.ts';
import type { Call } from '../call.ts';
import { listIfAllowed } from '../objects.ts';
import { LxdError } from '../reply.ts';

/** Returns a function that checks a changed device, and replaces a disk's `source` with the name of its volume's object. */
export async function readDeviceResolver(
  call: Call,
  object: Instance | Profile,
  devices: LxdDevices,
  site: Site,
): Promise<(device: Values) => Values> {
  const hasVolume = Object.values(devices).some(({ pool, source }) => pool && source);
  const volumes = (hasVolume && (await listIfAllowed(call, storageVolumes))) || [];
  const member = valueAt(object, ['status', 'member']) ?? valueAt(object, ['spec', 'placement', 'member']);
  return (device) => {
    requireStatefulDhcp(device, site);
    const named = volumes.filter(
      (one) => one.spec.pool === device['pool'] && nameInPool(one) === device['source'],
    );
    const found = named.length === 1 ? named[0] : named.find(({ status }) => status?.member === member);
    if (found === undefined && named.length > 1)
      throw new LxdError(
        400,
        'Several members have a volume of that name: attach it to an instance on one of them',
      );
    return found === undefined ? device : { ...device, source: found.metadata.name };
  };
}

/** Rejects an `ipv6.address` without stateful DHCP, because the guest would not get it. Muster's own API allows that. */
function requireStatefulDhcp(device: Values, site: Site): void {
  const name = device['network'] ?? device['parent'] ?? '';
  const { type, ipv6 } = site.networks?.get(name) ?? {};
  const isFiltered = flag().read(device['security.ipv6_filtering'] ?? '') === true;
  if (device['ipv6.address'] && !isFiltered && type === 'bridge' && ipv6?.dhcpStateful !== true)
    throw new LxdError(400, `A NIC's ipv6.address needs ipv6.dhcp.stateful=true on network "${name}"`);
}
