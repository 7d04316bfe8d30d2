import type { Network } from '../../api/generated/network.ts';
import { defaultNamespace } from '../../api/names.ts';
import { sha256Hex } from '../../base/sha256-hex.ts';
import { describeParentNetwork } from '../../lxd/describe-parent-network.ts';
import type { Values } from '../../lxd/lxd-objects.ts';
import type { Preseed, PreseedProfile } from './preseed.ts';

type Spec = Network['spec'];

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

function nameOf(words: string): string {
  if (/^[a-z][a-z0-9.-]{0,13}[a-z0-9]$/.test(words)) return words;
  return `${words.replace(/-.*/, '')}-${sha256Hex(words).slice(0, 6)}`;
}
