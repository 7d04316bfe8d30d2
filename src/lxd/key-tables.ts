import { olderCloudInitKeys } from '../api/instance/config-keys.ts';
import { memoize } from '../base/memoize.ts';
import { quoteForShell } from '../base/quote-for-shell.ts';
import { UsageError } from '../base/usage-error.ts';
import { splitWords } from '../base/split-words.ts';
import { isYamlMap } from './is-yaml-map.ts';
import { ipv4SubnetForm, readIPv4Subnet } from './read-ipv4-subnet.ts';

/** Maps LXD's flat keys to fields. */
export interface KeyTable {
  readonly takesUserKeys: boolean;
  readonly keys: Readonly<Record<string, KeyRule>>;
}

interface KeyRule {
  /** Where the value goes in the spec; `member` stands for this member's entry of `spec.members`. */
  readonly path: readonly string[];
  /** Returns undefined if the text is invalid for the key. */
  readonly read: (text: string) => unknown;
  readonly expects: string;
  /** For an LXD key that maps to two fields: the rule to try when `read` rejects the text. */
  readonly or?: KeyRule;
  /** The value as LXD prints it, where that differs from the field's. */
  readonly format?: (value: unknown) => string;
}

/** Finds the rule of a key. A rule named `PREFIX.*` is for a map, and takes the rest of the key as a name in it. */
export function findRule(keys: KeyTable['keys'], key: string): KeyRule | undefined {
  if (Object.hasOwn(keys, key) && !key.endsWith('*')) return keys[key];
  const found = listMapRules(keys).find(({ prefix }) => key.startsWith(prefix) && key !== prefix);
  return found && { ...found.rule, path: [...found.rule.path, key.slice(found.prefix.length)] };
}

const listMapRules = memoize((keys: KeyTable['keys']) =>
  Object.entries(keys).flatMap(([name, rule]) =>
    name.endsWith('.*') ? [{ prefix: name.slice(0, -1), rule }] : [],
  ),
);

export function isLegacyKey(key: string): boolean {
  return Object.hasOwn(olderKeys, key);
}

/** Puts LXD's older keys first, so that the newer key for the same field is applied later, and wins. */
export function sortLegacyKeysFirst<T extends readonly [string, unknown]>(
  entries: Iterable<T>,
): readonly T[] {
  const isOlder = ([key]: T): number => Number(isLegacyKey(key));
  return [...entries].toSorted((a, b) => isOlder(b) - isOlder(a));
}

/** Returns undefined if neither the rule nor its alternative accepts the text. */
export function readKey(
  rule: KeyRule,
  text: string,
): { readonly path: readonly string[]; readonly value: unknown } | undefined {
  const value = rule.read(text);
  if (value !== undefined) return { path: rule.path, value };
  return rule.or === undefined ? undefined : readKey(rule.or, text);
}

export const text = (...path: string[]): KeyRule => ({ path, read: (value) => value, expects: 'text' });
export const integer = (...path: string[]): KeyRule => ({
  path,
  read: (value) => (/^-?\d+$/.test(value) ? Number(value) : undefined),
  expects: 'an integer',
});
export const flag = (...path: string[]): KeyRule => ({
  path,
  read: (value) => flags.get(value.toLowerCase()),
  expects: 'true or false',
});
export const list = (...path: string[]): KeyRule => ({
  path,
  read: (value) => value.split(',').map((part) => part.trim()),
  expects: 'a list',
});
function matching(pattern: RegExp, ...path: string[]): KeyRule {
  return { path, read: (value) => (pattern.test(value) ? value : undefined), expects: 'of that form' };
}
const flags: ReadonlyMap<string, boolean> = new Map([
  ...['true', '1', 'yes', 'on'].map((word) => [word, true] as const),
  ...['false', '0', 'no', 'off'].map((word) => [word, false] as const),
]);

/** Incus also restarts an instance that powers off. */
const toRestartPolicy = (value: string): string =>
  flags.get(value.toLowerCase()) === true ? 'Always' : 'Never';

const toFirmware = (csm: string): string => (flags.get(csm.toLowerCase()) === true ? 'BIOS' : 'UEFI');

export const clientSecretKey = 'oidc.client.secret';

export const clusterKeys: KeyTable = {
  takesUserKeys: false,
  keys: {
    'acme.agree_tos': flag('acme', 'agreeToTerms'),
    'acme.ca_url': text('acme', 'directoryURL'),
    'acme.dns.hook': text('acme', 'dnsHook'),
    'acme.dns.wait': integer('acme', 'dnsWaitSeconds'),
    'acme.domain': list('acme', 'domains'),
    'acme.email': text('acme', 'email'),
    'acme.http.port': integer('acme', 'httpPort'),
    'cluster.healing_threshold': integer('healingThresholdSeconds'),
    'cluster.images_minimal_replica': integer('imagesMinimalReplica'),
    'cluster.join_token_expiry': text('joinTokenExpiry'),
    'cluster.max_standby': integer('maxStandby'),
    'cluster.max_voters': integer('maxVoters'),
    'cluster.offline_threshold': integer('offlineThresholdSeconds'),
    'cluster.tunnel_encryption': text('tunnelEncryption'),
    'cluster.wireguard_port': integer('wireGuardPort'),
    'images.auto_update_interval': integer('imagesAutoUpdateHours'),
    'images.remote_cache_expiry': integer('imagesCacheExpiryDays'),
  },
};

/** Throws for LXD's key of the OIDC client secret. No other `oidc.*` key is translated, and this one is useless alone. */
export function refuseClientSecret(key: string): void {
  if (key !== clientSecretKey) return;
  throw new UsageError(
    `${key} is not supported as a key: store it under clientSecret in a Secret in muster-system, and name that Secret in spec.oidc.clientSecretName of the Cluster`,
  );
}

const leaseUnits: Readonly<Record<string, number>> = { s: 1, m: 60, h: 3_600, d: 86_400, w: 604_800 };

/** Parses a lease time in dnsmasq's format, and returns seconds. */
function readLeaseTime(value: string): number | undefined {
  const [, amount, unit = 's'] = /^(\d+)([smhdw])?$/.exec(value) ?? [];
  return amount === undefined ? undefined : Number(amount) * (leaseUnits[unit] ?? 1);
}

function aclDefaultKeys(direction: string): KeyTable['keys'] {
  return {
    [`security.acls.default.${direction}.action`]: {
      path: ['aclDefaults', direction, 'action'],
      read: (value) => ['Allow', 'Drop', 'Reject'].find((action) => action.toLowerCase() === value),
      format: (action) => String(action).toLowerCase(),
      expects: 'allow, drop or reject',
    },
    [`security.acls.default.${direction}.logged`]: flag('aclDefaults', direction, 'log'),
  };
}

export const networkKeys: KeyTable = {
  takesUserKeys: true,
  keys: {
    'bgp.ipv4.nexthop': text('member', 'bgp', 'ipv4NextHop'),
    'bgp.ipv6.nexthop': text('member', 'bgp', 'ipv6NextHop'),
    'bridge.driver': text('bridge', 'driver'),
    'bridge.external_interfaces': list('member', 'externalInterfaces'),
    'bridge.hwaddr': text('bridge', 'hwaddr'),
    'bridge.mode': text('bridge', 'mode'),
    'bridge.mtu': integer('bridge', 'mtu'),
    'bridge.tunnel.address': text('member', 'tunnelAddress'),
    'bridge.tunnel.id': integer('bridge', 'tunnelId'),
    'bridge.tunnel.port': integer('bridge', 'tunnelPort'),
    description: text('description'),
    'dns.domain': text('dns', 'domain'),
    'dns.mode': text('dns', 'mode'),
    'dns.nameservers': list('uplink', 'nameservers'),
    'dns.search': list('dns', 'search'),
    'ipv4.address': { path: ['ipv4', 'address'], read: readIPv4Subnet, expects: ipv4SubnetForm },
    'ipv4.dhcp': flag('ipv4', 'dhcp'),
    'ipv4.dhcp.expiry': {
      path: ['ipv4', 'dhcpExpirySeconds'],
      read: readLeaseTime,
      expects: 'a duration, such as 45m or 2h',
    },
    'ipv4.dhcp.ranges': list('ipv4', 'dhcpRanges'),
    'ipv4.gateway': text('uplink', 'ipv4Gateway'),
    'ipv4.nat': flag('ipv4', 'nat'),
    'ipv4.nat.address': text('ipv4', 'natAddress'),
    'ipv4.ovn.ranges': list('uplink', 'ovnRanges'),
    'ipv4.routing': flag('ipv4', 'routing'),
    'ipv6.address': text('ipv6', 'address'),
    'ipv6.dhcp': flag('ipv6', 'dhcp'),
    'ipv6.dhcp.stateful': flag('ipv6', 'dhcpStateful'),
    'ipv6.gateway': text('uplink', 'ipv6Gateway'),
    'ipv6.nat': flag('ipv6', 'nat'),
    'ipv6.nat.address': text('ipv6', 'natAddress'),
    'ipv6.routing': flag('ipv6', 'routing'),
    mtu: integer('mtu'),
    namespaces: list('namespaces'),
    network: text('ovn', 'uplink'),
    parent: text('member', 'parent'),
    peers: list('peers'),
    'raw.dnsmasq': text('raw', 'dnsmasq'),
    'security.acls': list('acls'),
    ...aclDefaultKeys('egress'),
    ...aclDefaultKeys('ingress'),
    unfiltered_instances: list('unfilteredInstances'),
    vlan: integer('vlan'),
  },
};

const memoryUnits: ReadonlyMap<string, string> = new Map([
  ['', ''],
  ['B', ''],
  ['kB', 'k'],
  ['MB', 'M'],
  ['GB', 'G'],
  ['TB', 'T'],
  ['KiB', 'Ki'],
  ['MiB', 'Mi'],
  ['GiB', 'Gi'],
  ['TiB', 'Ti'],
  ...['k', 'M', 'G', 'T', 'Ki', 'Mi', 'Gi', 'Ti'].map((unit) => [unit, unit] as const),
]);

/** LXD writes 512MiB where Kubernetes writes 512Mi, which is also what `muster config get` prints. */
function readMemory(value: string): string | undefined {
  const [, amount, unit = ''] = /^(\d+(?:\.\d+)?)\s*([A-Za-z]*)$/.exec(value) ?? [];
  const suffix = memoryUnits.get(unit);
  return amount === undefined || suffix === undefined ? undefined : amount + suffix;
}

function readSwap(value: string): string | undefined {
  const isOn = value === 'unlimited' || flags.get(value.toLowerCase());
  if (isOn === undefined) return readMemory(value);
  return isOn ? 'unlimited' : '0';
}

/**
 * LXD's legacy keys. Their fallback (`or`) rule is never used to set a value. It only lets `get` and `unset` find one that is
 * already stored in `spec.config`.
 */
const olderKeys: KeyTable['keys'] = {
  ...Object.fromEntries(
    Object.entries(olderCloudInitKeys).map(([field, key]) => [
      key,
      { ...text('cloudInit', field), or: text('config', key) },
    ]),
  ),
  // Incus' name for security.devlxd. It is treated like an older key, so security.devlxd wins if both are set.
  'security.guestapi': flag('security', 'guestSocket'),
  // Later releases of LXD have this key in place of security.secureboot and security.csm.
  'boot.mode': {
    path: ['security', 'secureBoot'],
    read: (value) => (/^uefi-(no)?secureboot$/.test(value) ? !value.includes('no') : undefined),
    expects: 'uefi-secureboot, uefi-nosecureboot or bios',
    or: { ...text('boot', 'firmware'), read: (value) => (value === 'bios' ? 'BIOS' : undefined) },
  },
};

const yamlMap = (field: string): KeyRule => ({
  path: ['cloudInit', field],
  read: (value) => (isYamlMap(value) ? value : undefined),
  expects: 'a YAML map',
});

/** User data may also be a script or an archive. */
const userData = (field: string): KeyRule => ({
  ...yamlMap(field),
  read: (value) => (!value.startsWith('#cloud-config\n') || isYamlMap(value) ? value : undefined),
});

/** The keys that instances, profiles and volumes share. */
export const snapshotKeys: KeyTable['keys'] = {
  'snapshots.expiry': text('snapshots', 'expiry'),
  'snapshots.schedule': text('snapshots', 'schedule'),
};

export const profileKeys: KeyTable = {
  takesUserKeys: true,
  keys: {
    'limits.cpu': {
      ...integer('resources', 'cpus'),
      expects: 'a number, or a set such as 0-3,7',
      // A set of one CPU must not be read as a count.
      format: (value) => (typeof value === 'string' ? value.replace(/^\d+$/, '$&-$&') : String(value)),
      or: matching(/^\d+([-,]\d+)+$/, 'resources', 'cpuSet'),
    },
    'limits.cpu.allowance': matching(/^\d+(%|ms\/\d+ms)$/, 'resources', 'cpuAllowance'),
    'limits.cpu.priority': integer('resources', 'cpuPriority'),
    'limits.memory': {
      path: ['resources', 'memory'],
      read: (value) => (/^([1-9]\d?|100)%$/.test(value) ? value : readMemory(value)),
      expects: 'a size such as 512MiB, or 1% to 100%',
    },
    'limits.memory.hugepages': flag('resources', 'hugePages'),
    'limits.memory.swap': {
      path: ['resources', 'swap'],
      read: readSwap,
      format: (value) => (value === 'unlimited' ? 'true' : String(value)),
      expects: 'true, false or a size such as 512MiB',
    },
    'limits.processes': integer('resources', 'processes'),
    'cloud-init.network-config': yamlMap('networkConfig'),
    'cloud-init.user-data': userData('userData'),
    'cloud-init.vendor-data': userData('vendorData'),
    ...olderKeys,
    'boot.autorestart': {
      ...flag('boot', 'restartPolicy'),
      read: (value) => (flags.has(value.toLowerCase()) ? toRestartPolicy(value) : undefined),
      format: (policy) => String(policy !== 'Never'),
    },
    'boot.autostart': flag('boot', 'autostart'),
    'boot.autostart.delay': integer('boot', 'delaySeconds'),
    'boot.autostart.priority': integer('boot', 'priority'),
    'boot.host_shutdown_timeout': integer('boot', 'stopSeconds'),
    'cluster.evacuate': text('evacuation'),
    'linux.kernel_modules': {
      ...list('linux', 'kernelModules'),
      read: (value) => value.split(/[\s,]+/).filter((name) => name !== ''),
      format: (value) => [value].flat().join(','),
    },
    'linux.sysctl.*': text('linux', 'sysctl'),
    'migration.bandwidth': text('migration', 'bandwidth'),
    'migration.max_pause_ms': integer('migration', 'maxPauseMilliseconds'),
    'migration.stateful': flag('migration', 'stateful'),
    'raw.idmap': text('raw', 'idmap'),
    'raw.lxc': text('raw', 'lxc'),
    'security.csm': {
      ...flag('boot', 'firmware'),
      read: (value) => (flags.has(value.toLowerCase()) ? toFirmware(value) : undefined),
      format: (firmware) => String(firmware === 'BIOS'),
    },
    'security.devlxd': flag('security', 'guestSocket'),
    'security.idmap.size': integer('security', 'idmapSize'),
    'security.nesting': flag('security', 'nesting'),
    'security.privileged': flag('security', 'privileged'),
    'security.protection.delete': flag('security', 'protectedFromDeletion'),
    'security.protection.start': flag('security', 'protectedFromStart'),
    'security.secureboot': flag('security', 'secureBoot'),
    'security.syscalls.intercept.mknod': flag('security', 'interceptMknod'),
    'security.syscalls.intercept.setxattr': flag('security', 'interceptSetxattr'),
    ...snapshotKeys,
    'snapshots.freeze_timeout': integer('snapshots', 'freezeSeconds'),
    'snapshots.schedule.volumes': flag('snapshots', 'withVolumes'),
    'snapshots.schedule.stopped': flag('snapshots', 'whenStopped'),
  },
};

const quoteIfNeeded = (word: string): string => (/^[\w%+,./:=@-]+$/.test(word) ? word : quoteForShell(word));

/** The keys of a profile, and those that only an instance has. */
export const instanceKeys: KeyTable['keys'] = {
  ...profileKeys.keys,
  ephemeral: flag('ephemeral'),
  'hardware.os': text('guestOS'),
  'hardware.version': integer('hardwareVersion'),
  'oci.cwd': text('application', 'workingDir'),
  'oci.entrypoint': {
    path: ['application', 'command'],
    read: splitWords,
    format: (words) => [words].flat().map(String).map(quoteIfNeeded).join(' '),
    expects: 'a command line',
  },
  'oci.gid': text('application', 'group'),
  'oci.uid': text('application', 'user'),
};

export function setByPath(target: object, path: readonly string[], value: unknown): void {
  const [first = '', ...rest] = path;
  const fields = target as Record<string, unknown>; // only this function builds the target
  if (rest.length === 0) fields[first] = value;
  else setByPath((fields[first] ??= {}), rest, value);
}
