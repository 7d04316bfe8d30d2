import { restoresOnFailure } from '../instance/set-marks.ts';
import { instanceProfiles, memberSettings } from '../defaults.ts';
import type { Image } from '../generated/image.ts';
import type { InstanceSet } from '../generated/instance-set.ts';
import type { Instance, InstanceDevice, InstanceDeviceDisk, InstanceSpec } from '../generated/instance.ts';
import type { Member } from '../generated/member.ts';
import type { Profile } from '../generated/profile.ts';
import type { RestrictionSpec } from '../generated/restriction.ts';
import type { StorageVolume } from '../generated/storage-volume.ts';
import type { KubernetesObject } from '../meta.ts';
import { listHostSysctls } from '../instance/sysctl.ts';
import {
  findReferences,
  listFields,
  type FieldFilter,
  type ReferenceTarget,
} from '../references/find-references.ts';

/** A setting of an object that the Restriction of its namespace does not allow. */
export interface Violation {
  readonly rule: keyof RestrictionSpec;
  /** The setting, such as `spec.security.nesting`. */
  readonly asked: string;
  /** Distinguishes violations of the same setting, so that a tolerated violation cannot be changed into a different one. */
  readonly detail?: unknown;
}

export interface RestrictionContext {
  readonly allowed: RestrictionSpec;
  /** Looks up a profile in the Restriction's namespace. */
  readonly getProfile: (name: string) => Profile | undefined;
  readonly getMember: (name: string) => Member | undefined;
}

type Settings = Pick<
  InstanceSpec,
  'boot' | 'devices' | 'linux' | 'raw' | 'resources' | 'security' | 'snapshots'
>;
type Flag = Exclude<keyof RestrictionSpec, List | 'maxLifetimeSeconds' | 'standbyEverySeconds'>;
type List = 'clusterGroups' | 'devices' | 'networks' | 'pools';

// A client computes the expiry from a duration, by its own clock.
const clientClockToleranceMs = 60_000;

// By kind, the settings other than references. Each object has already been validated against the schema of its kind.
const finders: Readonly<
  Record<string, (object: never, evaluate: RestrictionContext) => readonly Violation[]>
> = {
  Image: ({ spec }: Image, { allowed }) =>
    flag(allowed, 'backups', spec.source.snapshot, 'spec.source.snapshot'),
  Instance: (instance: Instance, evaluate) => [
    ...evaluateInstance(instance.spec, evaluate),
    ...evaluateLifetime(instance, evaluate.allowed),
  ],
  InstanceSet: ({ spec }: InstanceSet, evaluate) => [
    ...evaluateInstance(spec.template.spec, evaluate),
    ...flag(evaluate.allowed, 'snapshots', restoresOnFailure(spec), 'the snapshots of onFailure: Restore'),
  ],
  Profile: ({ spec }: Profile, { allowed }) => evaluateSettings(spec, allowed),
  Snapshot: (_snapshot, { allowed }) => flag(allowed, 'snapshots', true, 'a snapshot'),
  StorageVolume: ({ spec }: StorageVolume, { allowed }) =>
    evaluateSchedule(spec.snapshots?.schedule, allowed),
};

const isRestricted: FieldFilter = ({ right }) => right === 'restriction';

export function isRestrictedKind(kind: string): boolean {
  return Object.hasOwn(finders, kind) || listFields(kind, isRestricted).length > 0;
}

export function findViolations(object: KubernetesObject, evaluate: RestrictionContext): readonly Violation[] {
  return [
    ...(finders[object.kind]?.(object as never, evaluate) ?? []),
    ...findReferences(object, isRestricted).flatMap(({ path, targets }) =>
      targets.flatMap((target) => evaluateReference(object, path, target, evaluate)),
    ),
  ];
}

/** Describes the violating setting, and what the Restriction allows. */
export function describeViolation({ rule, asked }: Violation, allowed: RestrictionSpec): string {
  const value = withRestrictionDefaults(allowed)[rule];
  if (rule === 'maxLifetimeSeconds') return `${asked} (${rule} is ${allowed[rule]})`;
  if (typeof value === 'number') return `${asked} (${rule} requires at least ${value})`;
  return Array.isArray(value)
    ? `${asked} (allowed ${rule}: ${value.join(', ') || 'none'})`
    : `${asked} (requires ${rule}: true)`;
}

/** An absent list allows every member. */
export function isMemberInGroups(member: Member | undefined, groups: readonly string[] | undefined): boolean {
  if (groups === undefined) return true;
  return member !== undefined && memberSettings(member.spec).groups.some((group) => groups.includes(group));
}

/**
 * Each profile is checked separately, because a setting that a later profile overrides takes effect when that one changes.
 */
function evaluateInstance(spec: InstanceSpec, evaluate: RestrictionContext): readonly Violation[] {
  const { allowed, getProfile } = evaluate;
  return [
    ...evaluateSettings(spec, allowed),
    ...instanceProfiles(spec).flatMap((name) => {
      const profile = getProfile(name);
      const all = profile === undefined ? [] : findViolations(profile, evaluate);
      return all.map((found) => ({ ...found, asked: `${found.asked} from profile ${name}` }));
    }),
    ...evaluateStandby(spec.standby, allowed),
    ...flag(allowed, 'targets', spec.placement?.memberAffinity, 'spec.placement.memberAffinity'),
  ];
}

function evaluateLifetime(
  { metadata, spec: { expiresAt } }: Instance,
  allowed: RestrictionSpec,
): readonly Violation[] {
  const { maxLifetimeSeconds } = allowed;
  if (maxLifetimeSeconds === undefined) return [];
  const rule = 'maxLifetimeSeconds';
  if (expiresAt === undefined) return [{ rule, asked: 'an instance without spec.expiresAt' }];
  const lifetimeMs = Date.parse(expiresAt) - Date.parse(metadata.creationTimestamp ?? '');
  return lifetimeMs > maxLifetimeSeconds * 1_000 + clientClockToleranceMs
    ? [{ rule, asked: `spec.expiresAt ${expiresAt}`, detail: expiresAt }]
    : [];
}

function evaluateStandby(standby: InstanceSpec['standby'], allowed: RestrictionSpec): readonly Violation[] {
  if (standby === undefined) return [];
  const { everySeconds } = standby;
  const tooOften: Violation = {
    rule: 'standbyEverySeconds',
    asked: 'spec.standby.everySeconds',
    detail: everySeconds,
  };
  return [
    ...flag(allowed, 'standby', everySeconds, 'spec.standby'),
    ...(everySeconds < (allowed.standbyEverySeconds ?? 0) ? [tooOften] : []),
  ];
}

function evaluateSettings(settings: Settings, allowed: RestrictionSpec): readonly Violation[] {
  const { boot, devices = {}, resources, security, snapshots } = settings;
  return [
    ...flag(allowed, 'privileged', security?.privileged, 'spec.security.privileged'),
    ...flag(allowed, 'nesting', security?.nesting, 'spec.security.nesting'),
    ...flag(allowed, 'lowLevel', security?.idmapSize, 'spec.security.idmapSize'),
    ...flag(allowed, 'lowLevel', resources?.hugePages, 'spec.resources.hugePages'),
    ...flag(
      allowed,
      'lowLevel',
      findRaisedShare(resources?.cpuAllowance),
      'a spec.resources.cpuAllowance above 100%',
    ),
    ...flag(allowed, 'lowLevel', boot?.stopSeconds, 'spec.boot.stopSeconds'),
    // The protection would keep an instance beyond its lifetime.
    ...(allowed.maxLifetimeSeconds !== undefined && security?.protectedFromDeletion === true
      ? [{ rule: 'maxLifetimeSeconds', asked: 'spec.security.protectedFromDeletion' } as const]
      : []),
    ...evaluateKernel(settings, allowed),
    ...Object.entries(devices).flatMap(([name, device]) => evaluateDevice(name, device, allowed)),
    ...evaluateSchedule(snapshots?.schedule, allowed),
  ];
}

/** Returns the allowance if it is a weight above the default, which takes CPU time from other tenants. */
function findRaisedShare(allowance: string | undefined): string | undefined {
  return allowance?.endsWith('%') === true && Number.parseInt(allowance, 10) > 100 ? allowance : undefined;
}

function evaluateKernel(
  { linux = {}, raw = {}, security = {} }: Settings,
  allowed: RestrictionSpec,
): readonly Violation[] {
  return [
    ...flag(allowed, 'lowLevel', linux.kernelModules, 'spec.linux.kernelModules'),
    ...listHostSysctls(linux).flatMap((name) =>
      flag(allowed, 'lowLevel', linux.sysctl?.[name], `the host's sysctl ${name}`),
    ),
    ...flag(allowed, 'lowLevel', raw.idmap, 'spec.raw.idmap'),
    ...flag(allowed, 'lowLevel', raw.lxc, 'spec.raw.lxc'),
    ...flag(allowed, 'interception', security.interceptMknod, 'spec.security.interceptMknod'),
    ...flag(allowed, 'interception', security.interceptSetxattr, 'spec.security.interceptSetxattr'),
  ];
}

function evaluateDevice(
  name: string,
  device: InstanceDevice,
  allowed: RestrictionSpec,
): readonly Violation[] {
  const { type, disk } = device;
  const types: readonly string[] = withRestrictionDefaults(allowed).devices;
  const isRoot = type === 'disk' && disk?.path === '/';
  const isAllowed = type === 'none' || isRoot || types.includes(type);
  return [
    ...(isAllowed ? [] : [{ rule: 'devices', asked: `${type} device ${name}`, detail: device } as const]),
    ...(disk === undefined ? [] : evaluateDisk(name, disk, allowed)),
  ];
}

function evaluateDisk(
  name: string,
  disk: InstanceDeviceDisk,
  allowed: RestrictionSpec,
): readonly Violation[] {
  const { source = '', shifted } = disk;
  return [
    ...flag(allowed, 'hostPaths', source.startsWith('/') && disk, `a host directory in device ${name}`),
    ...flag(allowed, 'lowLevel', shifted, `shifted ids in device ${name}`),
  ];
}

function evaluateSchedule(schedule: string | undefined, allowed: RestrictionSpec): readonly Violation[] {
  return schedule === '' ? [] : flag(allowed, 'snapshots', schedule, 'spec.snapshots.schedule');
}

function evaluateReference(
  object: KubernetesObject,
  path: readonly string[],
  { kind, name }: ReferenceTarget,
  { allowed, getMember }: RestrictionContext,
): readonly Violation[] {
  const field = path.join('.').replace(/^spec\.template\./, '');
  switch (kind) {
    case 'Member': {
      const outside: Violation = { rule: 'clusterGroups', asked: `member ${name} in ${field}` };
      return [
        ...flag(allowed, 'targets', name, field),
        ...(isMemberInGroups(getMember(name), allowed.clusterGroups) ? [] : [outside]),
      ];
    }
    case 'ClusterGroup':
      return [
        ...flag(allowed, 'targets', name, field),
        ...listed(allowed, 'clusterGroups', name, `cluster group ${name}`),
      ];
    case 'Network':
      return listed(allowed, 'networks', name, `network ${name}${describeHolder(object, path)}`);
    case 'StoragePool':
      return listed(allowed, 'pools', name, `pool ${name}${describeHolder(object, path)}`);
    default:
      throw new Error(`a Restriction has no rule for a ${kind}`);
  }
}

/** Names the device or the volume claim that the path leads into, if any. */
function describeHolder(object: KubernetesObject, path: readonly string[]): string {
  if (path.includes('devices')) return ` in device ${path[path.indexOf('devices') + 1] ?? ''}`;
  if (path[1] !== 'volumeClaimTemplates') return '';
  const claim = (object as InstanceSet).spec.volumeClaimTemplates?.[Number(path[2])]; // only a set has the field
  return ` in volume claim ${claim?.metadata.name ?? ''}`;
}

function flag(allowed: RestrictionSpec, rule: Flag, value: unknown, asked: string): readonly Violation[] {
  return value === undefined || value === false || withRestrictionDefaults(allowed)[rule]
    ? []
    : [{ rule, asked, detail: value }];
}

function listed(
  allowed: RestrictionSpec,
  rule: Exclude<List, 'devices'>,
  name: string,
  asked: string,
): readonly Violation[] {
  return (withRestrictionDefaults(allowed)[rule]?.includes(name) ?? true) ? [] : [{ rule, asked }];
}

/** The defaults are LXD's, except that LXD has no key for a TPM or a standby copy. An absent list allows everything. */
export function withRestrictionDefaults({
  privileged = false,
  nesting = false,
  lowLevel = false,
  interception = false,
  hostPaths = false,
  targets = false,
  snapshots = false,
  backups = false,
  standby = true,
  standbyEverySeconds,
  maxLifetimeSeconds,
  devices = ['disk', 'nic', 'tpm'],
  networks,
  pools,
  clusterGroups,
}: RestrictionSpec) {
  const flags = { privileged, nesting, lowLevel, interception, hostPaths, targets, snapshots, backups };
  return {
    ...flags,
    standby,
    standbyEverySeconds,
    maxLifetimeSeconds,
    devices,
    networks,
    pools,
    clusterGroups,
  };
}
