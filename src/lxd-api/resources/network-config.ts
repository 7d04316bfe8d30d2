import { networkInterfaces } from 'node:os';
import { ignoreReasons } from '../../api/api-error.ts';
import { networkSettings } from '../../api/defaults.ts';
import { toObjectName } from '../../api/formats/lxd-name.ts';
import type { Network } from '../../api/generated/network.ts';
import { networkACLs } from '../../api/generated/resources.ts';
import { defaultNamespace, systemNamespace } from '../../api/names.ts';
import { networkForm } from '../../lxd/forms/network-forms.ts';
import type { LxdConfigMap } from '../../lxd/lxd-objects.ts';
import { formatSetting, networkRules, withLxdConfigKeys } from '../../lxd/network-settings.ts';
import { patchSpec } from '../../lxd/translate-config.ts';
import { annotateVerbatimConfig, toLxdConfig, writeConfig } from '../../lxd/views/config-view.ts';
import type { Call } from '../call.ts';
import { findObject } from '../objects.ts';
import { LxdError } from '../reply.ts';
import { splitConfig } from './pending.ts';

const memberKeys = ['bgp.ipv4.nexthop', 'bgp.ipv6.nexthop', 'bridge.external_interfaces', 'parent'];
export const memberSpecificNetworkKeys = new RegExp(`^(${memberKeys.join('|').replaceAll('.', '\\.')})$`);
const aclKey = 'security.acls';
const families = ['ipv4', 'ipv6'] as const;
const musterKeys = networkRules.musterOnly ?? /^$/;

/** LXD stores the subnet that it has chosen for `auto`, and NAT with it. Clients read them from `config`. */
function showChosen(network: Network): LxdConfigMap {
  if (!['bridge', 'ovn'].includes(network.spec.type)) return {};
  const settings = networkSettings(network);
  const entries = families.flatMap((family): [string, string][] => {
    const address = network.status?.[`${family}Address`] ?? settings[family].address;
    const isChosen = (network.spec[family]?.address ?? 'auto') === 'auto';
    const hasUsualNat =
      network.spec[family]?.nat === undefined &&
      address.includes('/') &&
      (family === 'ipv4' || /^f[cd]/i.test(address));
    return Object.entries({
      ...(isChosen && { [`${family}.address`]: address }),
      ...(hasUsualNat && { [`${family}.nat`]: 'true' }),
    });
  });
  return Object.fromEntries(entries);
}

/** As in LXD, a new bridge gets an IPv6 subnet unless the host has IPv6 turned off. */
export function withDefaultIPv6Subnet(type: string, config: LxdConfigMap): LxdConfigMap {
  const hasIPv6 = Object.values(networkInterfaces()).some((all) =>
    all?.some(({ family }) => family === 'IPv6'),
  );
  return type === 'bridge' && hasIPv6 && config['bridge.mode'] !== 'fan'
    ? { 'ipv6.address': 'auto', ...config }
    : config;
}

export function withChosenSubnets(network: Network): Network {
  const patches = families.map((family) => ({ [family]: { address: network.status?.[`${family}Address`] } }));
  const chosen = patches.filter((patch) => Object.values(patch)[0]?.address !== undefined);
  return { ...network, spec: chosen.reduce(patchSpec<Network['spec']>, network.spec) };
}

function showOwn({ spec }: Network, member: string | undefined): LxdConfigMap {
  const entries =
    member === undefined ? [] : memberKeys.map((key) => [key, formatSetting(spec, key, member)] as const);
  return Object.fromEntries(entries.filter(([, value]) => value !== ''));
}

export function toLxdNetworkConfig(network: Network, member: string | undefined): LxdConfigMap {
  const written = splitConfig(toLxdConfig(networkRules, network), musterKeys).shared;
  const acls = written[aclKey]?.replaceAll(`${defaultNamespace}/`, '');
  return { ...written, ...showChosen(network), ...showOwn(network, member), ...(acls && { [aclKey]: acls }) };
}

/** Turns the names in `security.acls` into entries of `spec.acls`. An already listed name keeps referring to the same ACL. */
export async function resolveAcls(
  call: Call,
  config: LxdConfigMap,
  { spec }: Network,
): Promise<LxdConfigMap> {
  let text = '';
  for (const part of (config[aclKey] ?? '').split(/([\s,]+)/)) {
    const name = toObjectName(part);
    const entries = [name, `${defaultNamespace}/${name}`];
    let entry = /^[\s,]*$/.test(part) ? part : entries.find((one) => spec.acls?.includes(one));
    for (const [index, namespace] of [systemNamespace, defaultNamespace].entries())
      entry ??=
        (await findObject({ ...call, namespace }, networkACLs, name).catch(ignoreReasons('Forbidden'))) &&
        entries[index];
    if (entry === undefined)
      throw new LxdError(400, `Network ACL "${name}" does not exist in the default project`);
    text += entry;
  }
  return { ...config, [aclKey]: text };
}

export function buildNetwork(
  blank: Network,
  shared: LxdConfigMap,
  configs: ReadonlyMap<string, LxdConfigMap>,
): Network {
  refuseMusterKeys(shared);
  const { type, description } = blank.spec;
  const spec = [...configs].reduce(
    (before, [member, own]) => setOwn(before, member, {}, own),
    networkForm.translate({ config: shared, description, type }, blank.spec, { note: () => undefined }),
  );
  return annotateVerbatimConfig(networkRules, { ...blank, spec }, shared);
}

export function writeNetworkConfig(
  stored: Network,
  config: LxdConfigMap,
  member: string | undefined,
): Network {
  refuseMusterKeys(config);
  const { own, shared } = splitConfig(config, memberSpecificNetworkKeys);
  const [ownKey] = Object.keys(own);
  if (member === undefined && ownKey !== undefined)
    throw new LxdError(400, `Config key "${ownKey}" is cluster member specific`);
  const written = toLxdConfig(networkRules, stored);
  const chosen = showChosen(stored);
  // A value that the cluster chose is not written to the spec when the client sends it back unchanged.
  const given = Object.entries(shared).map(
    ([key, value]) => [key, chosen[key] === value ? (written[key] ?? '') : value] as const,
  );
  const wanted = { ...splitConfig(written, musterKeys).own, ...Object.fromEntries(given) };
  // In LXD, a subnet has no NAT unless `ipv4.nat` or `ipv6.nat` is set.
  const withoutNat = families.filter(
    (family) => shared[`${family}.address`]?.includes('/') === true && !(`${family}.nat` in shared),
  );
  // Omitting `ipv4.address` or `ipv6.address` removes the subnet, because LXD chooses one only for a new network.
  const shown = stored.spec.bridge?.mode === 'fan' ? {} : { ...written, ...chosen };
  const unset = families.filter((family) => `${family}.address` in shown && !(`${family}.address` in shared));
  const patches = [
    ...withoutNat.map((family) => ({ [family]: { nat: false } })),
    ...unset.map((family) => ({ [family]: { address: 'none' } })),
  ];
  const spec = patches.reduce(patchSpec<Network['spec']>, writeConfig(networkRules, stored, wanted).spec);
  const whole = member === undefined ? spec : setOwn(spec, member, showOwn(stored, member), own);
  return annotateVerbatimConfig(networkRules, { ...stored, spec: whole }, wanted);
}

function setOwn(
  spec: Network['spec'],
  member: string,
  before: LxdConfigMap,
  after: LxdConfigMap,
): Network['spec'] {
  const changed = memberKeys.filter((key) => before[key] !== after[key]);
  return changed.length === 0
    ? spec
    : withLxdConfigKeys(spec, new Map(changed.map((key) => [key, after[key]])), member);
}

function refuseMusterKeys(config: LxdConfigMap): void {
  const key = Object.keys(config).find((one) => musterKeys.test(one));
  if (key !== undefined)
    throw new LxdError(400, `The key "${key}" is not one of LXD's: set it with "muster network set"`);
}
