import type { Network } from '../api/generated/network.ts';
import { findRule, networkKeys, setByPath } from './key-tables.ts';
import { KeyError } from './key-error.ts';
import { readSetting as readRuled, type ConfigRules } from './translate-config.ts';
import { UsageError } from '../base/usage-error.ts';

/** Hints for LXD's keys whose features Muster configures differently. */
const otherWays: readonly (readonly [RegExp, string])[] = [
  [/^tunnel\./, 'bridge.mode=vxlan or gre connects all members; tunnels to other hosts are not supported'],
  [/^fan\./, 'bridge.mode=fan needs at most ipv4.address'],
  [/^bgp\.peers\./, '"kubectl edit network NAME" sets spec.bgp'],
  [/^ipv[46]\.routes$/, 'set routes on a NIC, within spec.grants of the Network'],
  [/^dns\.zone\./, 'list the network in a NetworkZone'],
];

export const networkRules: ConfigRules = {
  owner: 'a network',
  keys: networkKeys.keys,
  free: /^user\./,
  needless: /^ipv[46]\.firewall=true$/,
  musterOnly: /^(bridge\.tunnel\..*|description|namespaces|peers|unfiltered_instances)$/,
  explain(key) {
    const way = otherWays.find(([pattern]) => pattern.test(key))?.[1];
    return way === undefined ? undefined : `a network has no setting "${key}"; ${way}`;
  },
};

/** The config rules of ACLs and forwards, which accept only `user.*` keys. */
export const userKeyRules: ConfigRules = { keys: {}, free: /^user\./ };

/** Returns the spec with LXD's keys set; an empty value restores the default. Member-specific keys apply to `target`. */
export function withLxdConfigKeys(
  spec: Network['spec'],
  values: ReadonlyMap<string, string | undefined>,
  target: string | undefined,
): Network['spec'] {
  const { members = [], ...shared } = structuredClone(spec);
  const draft = { ...shared, member: members.find(({ name }) => name === target) ?? { name: target ?? '' } };
  const settings = [...values].map(([key, text]) => ({
    key,
    ...readSetting(key, text === '' ? undefined : text, target),
  }));
  checkTarget(settings, target);
  for (const { path, value } of settings) setByPath(draft, path, value);
  const { member, ...changed } = draft;
  const isSaid = Object.values(member).filter((value: unknown) => value !== undefined).length > 1;
  const parts = [...members.filter(({ name }) => name !== target), ...(isSaid ? [member] : [])];
  return { ...changed, members: parts.length === 0 ? undefined : parts };
}

/** Returns a key's value in the form that `withLxdConfigKeys` takes, or an empty string if the default applies. */
export function formatSetting(spec: Network['spec'], key: string, target: string | undefined): string {
  const { path } = readSetting(key, undefined, target);
  if (target === undefined) checkTarget([{ key, path }], target);
  const member = { parent: spec.parent, ...spec.members?.find(({ name }) => name === target) };
  const value = path.reduce<unknown>(
    (within, field) => (within as Record<string, unknown> | undefined)?.[field], // the paths lead through objects
    { ...spec, member },
  );
  const format = value === undefined ? undefined : findRule(networkRules.keys, key)?.format;
  return format?.(value) ?? [value].flat().join(',');
}

function checkTarget(
  settings: readonly { readonly key: string; readonly path: readonly string[] }[],
  target: string | undefined,
): void {
  const own = settings.find(({ path }) => path[0] === 'member');
  if (own !== undefined && target === undefined)
    throw new KeyError([own.key], `${own.key} is member-specific: pass --target MEMBER`);
  if (own === undefined && target !== undefined)
    throw new UsageError(`${settings[0]?.key ?? 'a network'} is the same on all members: omit --target`);
}

function readSetting(
  key: string,
  text: string | undefined,
  target: string | undefined,
): { readonly path: readonly string[]; readonly value: unknown } {
  // `parent` is the only member-specific key that also has a cluster-wide default.
  if (key === 'parent' && target === undefined) return { path: [key], value: text };
  return readRuled(networkRules, [key, text]);
}
