import { describeParentNetwork, findParentNetwork, nameParentNetwork } from '../describe-parent-network.ts';
import type { Values } from '../lxd-objects.ts';
import { mapName, type NamedKind } from '../map-name.ts';
import type { Naming } from '../translate-devices.ts';
import type { Site } from './lxd-form.ts';

/** Maps a name with invalid characters to a valid one, and notes the change. The API checks the rest. */
export function fitName(kind: NamedKind, name: string, note: Site['note']): string {
  if (/^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$/.test(name)) return name;
  const mapped = mapName(kind, name);
  note(`the ${kind} "${name}" is named "${mapped}": names consist of lower-case letters, digits and dashes`);
  return mapped;
}

export function createNaming(site: Site): Naming {
  return {
    nameOf: (kind, name) => fitName(kind, name, site.note),
    volumeOf: (_pool, name) => fitName('volume', name, site.note),
    networkOf: (nic) => findNetwork(nic, site),
  };
}

/** Returns the managed network that a bridged NIC names as its parent, as LXD 3 did. */
export function findManagedParent(
  { nictype, parent = '' }: Values,
  { networks }: Pick<Site, 'networks'>,
): string | undefined {
  if (nictype !== 'bridged') return undefined;
  return [parent, mapName('network', parent)].find((name) => networks?.has(name) === true);
}

function findNetwork(nic: Values, site: Site): string | undefined {
  const { network, nictype, parent = '', vlan } = nic;
  if (nictype === undefined)
    return network === undefined ? undefined : fitName('network', network, site.note);
  const wanted = describeParentNetwork(nic, '', 'the NIC');
  const found = findParentNetwork(wanted, site.networks ?? new Map());
  if (found !== undefined) return found;
  return nictype === 'bridged' && vlan === undefined
    ? fitName('network', parent, site.note)
    : nameParentNetwork(nic);
}
