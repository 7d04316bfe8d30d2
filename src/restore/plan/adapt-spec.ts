import { isDeepStrictEqual } from 'node:util';
import type { Instance, InstanceDevice, InstanceSpec } from '../../api/generated/instance.ts';
import type { Profile } from '../../api/generated/profile.ts';
import { expandWithExistingProfiles } from '../../api/instance/expand-instance.ts';
import { expandSpec } from '../../api/instance/expand-spec.ts';
import { withPinnedHardwareVersion } from '../../api/instance/machines.ts';
import { withoutTakenAddresses } from '../../api/instance/without-one-shot-requests.ts';

export type GetProfile = (name: string) => Profile | undefined;

export interface AdaptedSpec {
  readonly spec: InstanceSpec;
  readonly notes: readonly string[];
}

/** Changes the instance's devices, also those from its profiles, which it then overrides. */
export function changeDevices(
  spec: InstanceSpec,
  getProfile: GetProfile,
  change: (device: InstanceDevice, name: string) => InstanceDevice,
): InstanceSpec {
  const changed = [...expandWithExistingProfiles({ spec }, getProfile).devices].flatMap(([name, device]) => {
    const next = change(structuredClone(device), name);
    return isDeepStrictEqual(next, device) ? [] : [[name, next] as const];
  });
  return changed.length === 0
    ? spec
    : { ...spec, devices: { ...spec.devices, ...Object.fromEntries(changed) } };
}

export function listVolumeNames(spec: InstanceSpec, getProfile: GetProfile): readonly string[] {
  const { devices } = expandWithExistingProfiles({ spec }, getProfile);
  return [...new Set([...devices.values()].flatMap(({ disk }) => disk?.volume ?? []))];
}

export function findRootPool(spec: InstanceSpec, getProfile: GetProfile): string | undefined {
  const { devices } = expandWithExistingProfiles({ spec }, getProfile);
  return [...devices.values()].find(({ disk }) => disk?.path === '/')?.disk?.pool;
}

/** Adapts the spec of a copy that will exist beside its original, by dropping everything that only one of the two can have. */
export function withoutExclusiveResources(
  { dnsAliases, ...spec }: InstanceSpec,
  getProfile: GetProfile,
): AdaptedSpec {
  const notes = dnsAliases === undefined ? [] : ['its DNS aliases stay with the original'];
  const adapted = changeDevices(spec, getProfile, (device, name) => {
    if (isExclusive(device, spec)) {
      notes.push(`device ${name} stays with the original`);
      return { type: 'none' };
    }
    const { nic } = device;
    if (nic === undefined) return device;
    const { hwaddr: _mac, ipv4Address: _v4, ipv6Address: _v6, ...unaddressed } = nic;
    const { hostName: _hostName, ipv4Routes: _routes4, ipv6Routes: _routes6, ...shared } = unaddressed;
    if (!isDeepStrictEqual(shared, nic)) notes.push(`NIC ${name} gets new addresses`);
    return { ...device, nic: shared };
  });
  return { spec: adapted, notes };
}

function isExclusive({ type, proxy, disk }: InstanceDevice, spec: InstanceSpec): boolean {
  if (type === 'proxy') return proxy?.bind !== 'instance';
  // Two writers would damage a host's block device or directory.
  if (type === 'disk') return disk?.source?.startsWith('/') === true && disk.readOnly !== true;
  return (
    ['infiniband', 'pci', 'unix-block', 'usb'].includes(type) ||
    (type === 'gpu' && spec.type === 'virtual-machine')
  );
}

/** Drops the addresses that one of `others` has reserved since the backup. */
export function dropConflictingAddresses(spec: InstanceSpec, others: readonly Instance[]): AdaptedSpec {
  const free = withoutTakenAddresses(
    spec,
    others.map((other) => other.spec),
  );
  const notes = Object.entries(spec.devices ?? {})
    .filter(([name, device]) => !isDeepStrictEqual(device, free.devices?.[name]))
    .map(([name]) => `NIC ${name} gets new addresses, because another instance has its former ones`);
  return { spec: free, notes };
}

/**
 * Removes everything through which a restored instance could reach outside. It uses an allowlist, so that a future
 * field cannot break the isolation of a backup drill.
 */
export function isolateSpec(original: Instance, profiles: readonly Profile[]): InstanceSpec {
  const whole = expandSpec(original, profiles);
  if (whole === undefined)
    throw new Error(`the backup lacks a profile of instance ${original.metadata.name}`);
  const { type, image, description, architecture, application, cloudInit, config } = whole;
  const { env, envFrom, files, readiness, resources = {}, security = {} } = whole;
  const devices = Object.entries(whole.devices ?? {}).filter(([, { type: deviceType, disk }]) =>
    deviceType === 'disk'
      ? (disk?.source ?? 'tmpfs:') === 'tmpfs:'
      : deviceType === 'tpm' && type === 'virtual-machine',
  );
  const { cpuSet: _cpuSet, hugePages: _hugePages, ...shared } = resources;
  const { idmapSize, secureBoot } = security;
  const { hardwareVersion, guestOS } = withPinnedHardwareVersion(whole);
  const { drillCommand } = whole.backup ?? {};
  return {
    type,
    image,
    description,
    architecture,
    application,
    cloudInit,
    config,
    env,
    envFrom,
    files,
    ...(drillCommand === undefined
      ? { readiness }
      : { readiness: { command: drillCommand }, backup: { drillCommand } }),
    hardwareVersion,
    guestOS,
    boot: {
      restartPolicy: whole.boot?.restartPolicy,
      firmware: whole.boot?.firmware,
      after: original.spec.boot?.after,
    },
    profiles: [],
    running: true,
    healing: 'never',
    resources: shared,
    security: { idmapSize, secureBoot },
    devices: Object.fromEntries(devices),
  };
}
