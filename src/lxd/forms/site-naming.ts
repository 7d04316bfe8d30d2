import { describeParentNetwork, findParentNetwork, nameParentNetwork } from '../describe-parent-network.ts';
import type { LxdConfigMap } from '../lxd-objects.ts';
import { mapName, type NamedKind } from '../map-name.ts';
import type { NameMapper } from '../translate-devices.ts';
import type { TranslationContext } from './lxd-form.ts';

/** Maps a name with invalid characters to a valid one, and notes the change. The API checks the rest. */
export function sanitizeName(kind: NamedKind, name: string, note: TranslationContext['note']): string {
  if (/^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$/.test(name)) return name;
  const mapped = mapName(kind, name);
  note(`the ${kind} "${name}" is named "${mapped}": names consist of lower-case letters, digits and dashes`);
  return mapped;
}

export function createNameMapper(site: TranslationContext): NameMapper {
  return {
    nameOf: (kind, name) => sanitizeName(kind, name, site.note),
    volumeOf: (_pool, name) => sanitizeName('volume', name, site.note),
    networkOf: (nic) => findNetwork(nic, site),
  };
}

/** Returns the managed network that a bridged NIC names as its parent, as LXD 3 did. */
export function findManagedParent(
  { nictype, parent = '' }: LxdConfigMap,
  { networks }: Pick<TranslationContext, 'networks'>,
): string | undefined {
  if (nictype !== 'bridged') return undefined;
  return [parent, mapName('network', parent)].find((name) => networks?.has(name) === true);
}

function findNetwork(nic: LxdConfigMap, site: TranslationContext): string | undefined {
  const { network, nictype, parent = '', vlan } = nic;
  if (nictype === undefined)
    return network === undefined ? undefined : sanitizeName('network', network, site.note);
  const wanted = describeParentNetwork(nic, '', 'the NIC');
  const found = findParentNetwork(wanted, site.networks ?? new Map());
  if (found !== undefined) return found;
  return nictype === 'bridged' && vlan === undefined
    ? sanitizeName('network', parent, site.note)
    : nameParentNetwork(nic);
}
