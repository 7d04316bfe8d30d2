import type { Network } from '../../api/generated/network.ts';
import { defaultNamespace } from '../../api/names.ts';
import { sha256Hex } from '../../base/sha256-hex.ts';
import { UsageError } from '../usage-error.ts';
import { integer } from '../lxd/key-tables.ts';
import type { Preseed, PreseedProfile } from './preseed.ts';

type Values = Readonly<Record<string, string>>;
type Spec = Network['spec'];

const types: ReadonlyMap<string, Spec['type']> = new Map([
  ['bridged', 'host-bridge'],
  ['ipvlan', 'ipvlan'],
  ['macvlan', 'macvlan'],
  ['physical', 'physical'],
  ['routed', 'routed'],
] as const);

/** In LXD a NIC names an interface of the host by itself. Here a Network does, and is made for each such NIC of the profiles. */
export function extractNetworks({ networks, profiles }: Preseed): {
  readonly profiles: readonly PreseedProfile[];
  readonly specs: ReadonlyMap<string, Spec>;
} {
  const specs = new Map<string, Spec>();
  function extract(device: Values, where: string): Values {
    const { nictype, parent, vlan, ...rest } = device;
    if (device['type'] !== 'nic' || nictype === undefined) return device;
    if (nictype === 'bridged' && networks.some(({ name }) => name === parent))
      return { ...rest, network: parent ?? '', ...(vlan === undefined ? {} : { vlan }) };
    const spec = describeParentNetwork(device, defaultNamespace, where);
    const name = nameOf([nictype, parent, vlan].filter((word) => word !== undefined).join('-'));
    const grants = [...(specs.get(name)?.grants ?? []), ...(spec.grants ?? [])];
    specs.set(name, { ...specs.get(name), ...spec, ...(grants.length === 0 ? {} : { grants }) });
    return { ...rest, network: name };
  }
  const changed = profiles.map((profile) => ({
    ...profile,
    devices: Object.fromEntries(
      Object.entries(profile.devices).map(([name, device]) => [
        name,
        extract(device, `preseed: profiles: ${profile.name}: devices.${name}`),
      ]),
    ),
  }));
  return { profiles: changed, specs };
}

/** With what the NIC needs of it: who writes the preseed may write Networks. */
export function describeParentNetwork(device: Values, namespace: string, where: string): Spec {
  const { nictype = '', parent, vlan } = device;
  const type = types.get(nictype);
  if (type === undefined)
    throw new UsageError(
      `${where}: the nictype "${nictype}" is not supported by this release; use one of ${[...types.keys()].join(', ')}`,
    );
  if (parent === undefined && type !== 'routed') throw new UsageError(`${where}: parent is missing`);
  if (vlan !== undefined && integer().read(vlan) === undefined)
    throw new UsageError(`${where}: vlan: "${vlan}" is not an integer`);
  return {
    type,
    ...(parent === undefined ? {} : { parent }),
    ...(vlan === undefined ? {} : { vlan: Number(vlan) }),
    ...grantTo(device, type, [`${namespace}/*`]),
  };
}

function grantTo(device: Values, type: Spec['type'], instances: string[]): Partial<Spec> {
  const listOf = (...keys: readonly string[]): string[] =>
    keys.flatMap((key) => device[key]?.match(/[^\s,]+/g) ?? []);
  const routes = (
    type === 'routed' ? listOf('ipv4.address', 'ipv6.address', 'ipv4.routes', 'ipv6.routes') : []
  ).map((one) => (one.includes('/') ? one : `${one}/${one.includes(':') ? 128 : 32}`));
  const vlans = listOf('vlan.tagged');
  return {
    ...(type === 'ipvlan' || type === 'physical' || vlans.length > 0
      ? { unfilteredInstances: instances }
      : {}),
    ...(routes.length + vlans.length === 0 ? {} : { grants: [{ instances, routes, vlans }] }),
  };
}

function nameOf(words: string): string {
  if (/^[a-z][a-z0-9.-]{0,13}[a-z0-9]$/.test(words)) return words;
  return `${words.replace(/-.*/, '')}-${sha256Hex(words).slice(0, 6)}`;
}
