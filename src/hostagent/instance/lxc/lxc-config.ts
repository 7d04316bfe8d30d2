import { alwaysDroppedCapabilities } from '../../../api/instance/capabilities.ts';
import type { Attachments, DeviceNodeAttachment } from '../../device/driver.ts';
import { HostError } from '../../exec/host-error.ts';
import type { RuntimeSpec } from '../driver.ts';
import type { IdMap } from '../../exec/id-map.ts';
import { payloadCgroup } from '../../cgroup/cgroup-places.ts';
import { injectedFilesDirectory } from './application/network-script.ts';
import type { LaunchConfig } from './application/plan-launch.ts';
import type { InstanceHost } from '../instance-host.ts';
import { limitsToCgroupSettings } from '../backend/limits-to-cgroup-settings.ts';
import type { IdRange } from '../../../api/instance/raw-idmap.ts';
import type { SysctlAndSeccompPaths } from './kernel/prepare-sysctls-and-seccomp.ts';
import type { RootMount } from './kernel/root-mount.ts';
import { hasDeviceRules } from './kernel/has-device-rules.ts';
import { listIdRanges } from './kernel/container-ids.ts';

export interface LxcConfigPaths {
  /** Directory of this container: configuration, logs, state. */
  readonly directory: string;
  /** The program that attaches its devices; see `buildBootScript`. */
  readonly plugDevices: string;
  /** See `CgroupHostFacts.disks`. */
  readonly disks?: readonly string[] | undefined;
  /** The IDs that own the root file system. */
  readonly ids: IdMap;
  /** The host resources that are attached to the container. */
  readonly attachments: Attachments;
  /** Unique on the host, even if several members share its cgroups. */
  readonly cgroup: string;
  /** See `Confinement`. */
  readonly appArmorLabel?: string | undefined;
  /** The mount point of lxcfs, if it runs. */
  readonly lxcfs?: string | undefined;
  readonly kernel?: SysctlAndSeccompPaths;
  /** Set for an unprivileged container. */
  readonly rootMount?: RootMount | undefined;
  /** Set for a container without an init. */
  readonly launch?: Pick<LaunchConfig, 'stopSignal'> | undefined;
}

/** Returns a container's complete configuration file. It refers to no other configuration except the seccomp profile. */
export function buildLxcConfig(spec: RuntimeSpec, host: InstanceHost, places: LxcConfigPaths): string {
  const entries: readonly (readonly [string, string])[] = [
    ['lxc.uts.name', spec.hostname],
    ...rootEntries(spec, places),
    ...(hasDeviceRules(spec) ? [...deviceRules, ...listNodeRules(places.attachments).flatMap(allow)] : []),
    ...(spec.isPrivileged === true ? [] : listIdRanges(places.ids, spec.hostIds).map(idEntry)),
    ['lxc.autodev', '1'],
    ['lxc.tty.max', '0'],
    ['lxc.pty.max', '1024'],
    ['lxc.mount.auto', 'proc:mixed sys:mixed cgroup:mixed'],
    ['lxc.mount.entry', 'mqueue dev/mqueue mqueue nosuid,nodev,noexec,create=dir,optional 0 0'],
    ...lxcfsEntries(places),
    // Most of these capabilities have no effect in a user namespace. Dropping them lets a program detect that up front.
    ['lxc.cap.drop', alwaysDroppedCapabilities.join(' ').toLowerCase()],
    ...seccompEntries(host, places),
    ...(places.appArmorLabel === undefined ? [] : [['lxc.apparmor.profile', places.appArmorLabel] as const]),
    ['lxc.cgroup.dir.monitor', `${places.cgroup}/monitor`],
    ['lxc.cgroup.dir.container', `${places.cgroup}/${payloadCgroup}`],
    ...limitsToCgroupSettings(spec.limits, { ...host, disks: places.disks })
      .filter(({ isOuter }) => isOuter !== true)
      .map(
        ({ version, file, value }) => [`lxc.cgroup${version === 'v2' ? '2' : ''}.${file}`, value] as const,
      ),
    ['lxc.hook.start-host', `'${places.plugDevices}'`],
    ...(places.kernel?.hook === undefined
      ? []
      : [['lxc.hook.start-host', `'${places.kernel.hook}'`] as const]),
    ['lxc.hook.stop', `'${places.plugDevices}'`],
    ['lxc.net.0.type', 'empty'],
    // Brings up the loopback interface, which not every init does.
    ['lxc.net.0.flags', 'up'],
    ['lxc.console.logfile', `${places.directory}/console.log`],
    ['lxc.console.size', '1MB'],
    ...startEntries(places),
    ...(spec.isNesting === true ? uncovered : []),
    ...Object.entries(spec.environment).map(
      ([name, value]) => ['lxc.environment', keepBlanks(`${name}=${value}`)] as const,
    ),
  ];
  return entries.map((entry) => formatEntry(...entry)).join('') + formatRawLines(spec);
}

/** The `raw.lxc` lines come last, so that they override the other entries. */
export function formatRawLines({ rawLxc = [] }: Pick<RuntimeSpec, 'rawLxc'>): string {
  return rawLxc.map((line) => `${line}\n`).join('');
}

function rootEntries(
  { rootfs }: RuntimeSpec,
  { rootMount }: LxcConfigPaths,
): readonly (readonly [string, string])[] {
  if (rootMount === undefined) return [['lxc.rootfs.path', `dir:${rootfs}`]];
  // When the start-host hook runs, the container has its own copy of the mount. The post-stop hook covers
  // a boot that fails earlier.
  const hooks = ['pre-start', 'start-host', 'post-stop'].map(
    (type) => [`lxc.hook.${type}`, `'${rootMount.hook}'`] as const,
  );
  return [['lxc.rootfs.path', `dir:${rootMount.path}`], ...hooks];
}

function idEntry({ type, inside, host, count }: IdRange): readonly [string, string] {
  return ['lxc.idmap', `${type.charAt(0)} ${inside} ${host} ${count}`];
}

function seccompEntries(
  { seccompProfile }: InstanceHost,
  { kernel }: LxcConfigPaths,
): readonly (readonly [string, string])[] {
  const { profile = seccompProfile, socket } = kernel?.interception ?? {};
  return [
    ...(profile === undefined ? [] : [['lxc.seccomp.profile', profile] as const]),
    ...(socket === undefined ? [] : [['lxc.seccomp.notify.proxy', `unix:${socket}`] as const]),
  ];
}

const lxcfsFiles = [
  ...['cpuinfo', 'diskstats', 'loadavg', 'meminfo', 'slabinfo', 'stat', 'swaps', 'uptime'].map(
    (name) => `proc/${name}`,
  ),
  'sys/devices/system/cpu/online',
];

/** The mounts are optional: a container that reboots after lxcfs has stopped sees the host's files. */
function lxcfsEntries({ lxcfs }: LxcConfigPaths): readonly (readonly [string, string])[] {
  if (lxcfs === undefined) return [];
  const source = lxcfs.replaceAll(
    /[\t \\]/g,
    (sign) => `\\${sign.charCodeAt(0).toString(8).padStart(3, '0')}`,
  );
  return lxcfsFiles.map((file) => ['lxc.mount.entry', `${source}/${file} ${file} none bind,optional 0 0`]);
}

function startEntries({ launch }: LxcConfigPaths): readonly (readonly [string, string])[] {
  if (launch === undefined) return [];
  return [
    ['lxc.init.cmd', `${injectedFilesDirectory}/launch`],
    ['lxc.signal.halt', `${launch.stopSignal}`],
  ];
}

/**
 * A nested user namespace may mount proc and sysfs only if a fully visible mount of each exists, and liblxc covers parts of
 * the usual ones. These extra mounts allow no more than any unprivileged user of the host can do.
 */
const uncovered = [
  ['lxc.mount.entry', 'proc dev/.lxc/proc proc create=dir,optional 0 0'],
  ['lxc.mount.entry', 'sys dev/.lxc/sys sysfs create=dir,optional 0 0'],
] as const;

/**
 * A privileged container's root could create a node for any disk, and the node outlasts the grant. So only the standard devices,
 * terminals, fuse and tun are allowed. Each of these keys applies to one cgroup version, and is ignored on the other.
 */
const versions = ['lxc.cgroup', 'lxc.cgroup2'] as const;
const allowedDevices = [
  ...['c *:* m', 'b *:* m', 'c 1:3 rwm', 'c 1:5 rwm', 'c 1:7 rwm', 'c 1:8 rwm', 'c 1:9 rwm'],
  ...['c 5:0 rwm', 'c 5:1 rwm', 'c 5:2 rwm', 'c 136:* rwm', 'c 10:200 rwm', 'c 10:229 rwm'],
];
const deviceRules = [
  ...versions.map((version) => [`${version}.devices.deny`, 'a'] as const),
  ...allowedDevices.flatMap(allow),
];

function allow(rule: string): readonly (readonly [string, string])[] {
  return versions.map((version) => [`${version}.devices.allow`, rule] as const);
}

export function listNodeRules(attachments: Attachments): readonly string[] {
  const nodes = Object.values(attachments)
    .flat()
    .filter((attachment) => attachment.kind === 'node');
  return nodes.map(deviceCgroupRule);
}

function deviceCgroupRule({ isBlock, major, minor }: DeviceNodeAttachment): string {
  return `${isBlock ? 'b' : 'c'} ${major}:${minor} rwm`;
}

/** liblxc trims a value, and then removes one pair of quotes around it. */
function keepBlanks(value: string): string {
  return /\s$/.test(value) ? `"${value}"` : value;
}

/** A line break is rejected, because it would let the value's author inject a second entry. */
function formatEntry(key: string, value: string): string {
  if (/[\n\r\0]/.test(value))
    throw new HostError('NotSupported', `writing ${key}: its value has a line break`);
  return `${key} = ${value}\n`;
}

/**
 * Containers that earlier releases started run this script when they reboot. Its arguments are the bridge, the
 * container's name, `net`, `up`, `veth` and the host-side interface.
 */
export function buildAttachNicScript(portsDirectory: string): string {
  return `#!/bin/sh
nft -f '${portsDirectory}'/"$6" && exec ip link set dev "$6" master "$1" up
`;
}
