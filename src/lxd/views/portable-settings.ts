// LXD's API shows only what LXD and Incus accept, because clients copy it to them. A setting that they lack is left out, and
// never replaced by a similar one: a client that sets the similar value would then change nothing.
import { dialects, type Dialect } from '../dialect.ts';
import type { LxdConfigMap } from '../lxd-objects.ts';
import type { ConfigRules } from '../translate-config.ts';
import { deviceFieldsByType } from '../translate-device.ts';
import { toLxdCount, toLxdExpiry, toLxdSchedule, toLxdSize } from './portable-values.ts';

/** A pattern for `KEY=VALUE`, and the servers that refuse it. */
type Gap = readonly [setting: RegExp, lackedBy: readonly Dialect[]];

type InstanceType = NonNullable<ConfigRules['instanceType']>;

const lxd = ['lxd', 'lxd-5.0', 'lxd-6.7'] as const;
const incus = ['incus', 'incus-6.0'] as const;

const configGaps: readonly Gap[] = [
  [/^(hardware\.\w+|migration\.(bandwidth|max_pause_ms))=/, dialects],
  [/^snapshots\.(freeze_timeout|schedule\.volumes)=/, dialects],
  [/^(acme\.(dns\.\w+|http\.port)|cluster\.(tunnel_encryption|wireguard_port))=/, dialects],
  [/^(btrfs\.preallocate=|bridge\.mode=(?!fan$))/, dialects],
  // Both have this key only for block volumes.
  [/^security\.shared=false/, dialects],
  // Incus takes only numbers for the user and the group.
  [/^oci\.[gu]id=(?!\d+$)/, dialects],
  [/^(oci\.\w+=|cluster\.evacuate=refresh-migrate)/, [...lxd, 'incus-6.0']],
  [/^(boot\.autorestart=|cluster\.evacuate=(force|stateful)-stop|limits\.memory\.swap=\d)/, lxd],
  [/^security\.protection\.start=/, ['lxd-5.0', 'incus-6.0']],
  [/^security\.csm=false/, ['lxd-5.0', 'lxd-6.7']],
  [/^security\.csm=/, ['lxd-5.0']],
];

/** A profile may have these keys, but not an instance of that type. */
const gapsByType: Readonly<Record<InstanceType, readonly Gap[]>> = {
  container: [
    [/^(limits\.memory\.hugepages|security\.(csm|secureboot))=/, dialects],
    [/^migration\.stateful=/, lxd],
  ],
  'virtual-machine': [
    [/^(limits\.cpu\.\w+|security\.(privileged|syscalls\.[\w.]+))=/, dialects],
    [/^security\.nesting=/, [...lxd, 'incus-6.0']],
  ],
};

const bootModes: Readonly<Record<string, string>> = {
  'security.csm=true': 'bios',
  'security.secureboot=false': 'uefi-nosecureboot',
  'security.secureboot=true': 'uefi-secureboot',
};

const conversions: readonly (readonly [key: RegExp, convert: (text: string) => string])[] = [
  [/^limits\.memory\.swap$/, (text) => (/^0+[A-Za-z]*$/.test(text) ? 'false' : toLxdSize(text))],
  [/^((volume\.)?size|lvm\.thinpool_metadata_size|limits\.(disk|memory|read|write))$/, toLxdSize],
  [/^limits\.(containers|cpu|instances|processes|virtual-machines)$/, toLxdCount],
  [/^(snapshots\.expiry|cluster\.join_token_expiry)$/, toLxdExpiry],
  [/^snapshots\.schedule$/, toLxdSchedule],
];

/** Returns undefined for a setting that the server lacks. Without a dialect, that is one that every server lacks. */
export function toPortableSetting(
  key: string,
  text: string,
  { dialect, instanceType }: Pick<ConfigRules, 'dialect' | 'instanceType'>,
): readonly [key: string, text: string] | undefined {
  const value = convertValue(key, text);
  const ofType = instanceType === undefined ? [] : gapsByType[instanceType];
  if (isLacked([...ofType, ...configGaps], [key, value], dialect)) return undefined;
  const bootMode = dialect === 'lxd-6.7' ? bootModes[`${key}=${value}`] : undefined;
  if (bootMode !== undefined) return ['boot.mode', bootMode];
  const isRenamed = key === 'security.devlxd' && incus.some((one) => one === dialect);
  return [isRenamed ? 'security.guestapi' : key, value];
}

/** A device works without these keys. A NIC's ACLs are not listed: a copy must fail instead of losing its firewall. */
const deviceKeyGaps: readonly Gap[] = [
  // Both take the MTU of a managed network from the network.
  [/^mtu=/, dialects],
  [/^(limits\.priority|queue\.tx\.length)=/, ['lxd-5.0']],
];

/** Without these keys, it would be another device. */
const deviceGaps: readonly Gap[] = [
  [/^dataset=/, dialects],
  [/^source=tmpfs:$/, [...lxd, 'incus-6.0']],
  [/^serial=/, ['lxd-5.0']],
];

/** A device's key that the server lacks is shown with this prefix, so that it survives an override and a copy. */
const carriedPrefix = 'user.muster.';

/** A device that the server lacks has the type `none`, because it still hides a profile's device of the same name. */
export function toPortableDevice(device: LxdConfigMap, dialect: Dialect | undefined): LxdConfigMap {
  const isOther = Object.entries(device).some((entry) => isLacked(deviceGaps, entry, dialect));
  const entries = Object.entries(device).map(([key, text]) => {
    const isCarried = isOther ? !key.startsWith('user.') : isLacked(deviceKeyGaps, [key, text], dialect);
    return [isCarried ? carriedPrefix + key : key, convertValue(key, text)] as const;
  });
  return { ...Object.fromEntries(entries), ...(isOther && { type: 'none' }) };
}

/** The reverse of `toPortableDevice`. A key that the client has set beside its carried form takes precedence. */
export function fromPortableDevice(device: LxdConfigMap): LxdConfigMap {
  const carriedType = device['type'] === 'none' ? device[`${carriedPrefix}type`] : undefined;
  const type = carriedType ?? device['type'] ?? '';
  const keys = Object.keys(deviceFieldsByType.get(type) ?? {});
  const plain = { ...device, ...(carriedType !== undefined && { type }) };
  const entries = Object.entries(plain).flatMap(([key, text]) => {
    const name = key.slice(carriedPrefix.length);
    const isCarried = key.startsWith(carriedPrefix) && (keys.includes(name) || name === 'type');
    if (!isCarried) return [[key, text] as const];
    return name in plain ? [] : [[name, text] as const];
  });
  return Object.fromEntries(entries);
}

function convertValue(key: string, text: string): string {
  return conversions.find(([pattern]) => pattern.test(key))?.[1](text) ?? text;
}

function isLacked(
  gaps: readonly Gap[],
  [key, text]: readonly [string, string],
  dialect: Dialect | undefined,
): boolean {
  const lackedBy = gaps.find(([setting]) => setting.test(`${key}=${text}`))?.[1] ?? [];
  return dialect === undefined ? lackedBy.length === dialects.length : lackedBy.includes(dialect);
}
