import { isDeepStrictEqual } from 'node:util';
import type { Namespace } from '../../api/builtin.ts';
import { instanceType } from '../../api/defaults.ts';
import { parseBytes } from '../../api/formats/quantity.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { Profile } from '../../api/generated/profile.ts';
import type { RestrictionSpec } from '../../api/generated/restriction.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { expandSpec } from '../../api/instance/expand-spec.ts';
import { defaultNamespace } from '../../api/names.ts';
import { isSharing, sharedKinds, sharingAnnotation, type SharedKind } from '../../api/sharing.ts';
import { asText } from '../../base/json-object.ts';
import { flag, list, profileKeys, text } from '../../lxd/key-tables.ts';
import type { LxdConfigMap } from '../../lxd/lxd-objects.ts';
import { patchSpec, type ConfigRules } from '../../lxd/translate-config.ts';
import { annotateVerbatimConfig, toLxdConfig } from '../../lxd/views/config-view.ts';
import { LxdError } from '../reply.ts';
import { findViolations } from '../../api/access/restriction.ts';
import { withoutHiddenDevices } from '../instances/first-profile.ts';
import { configPatchFor } from '../../lxd/instance-settings.ts';

/** The objects behind one LXD project. */
export interface Project {
  readonly namespace: Namespace;
  /** `spec.hard` of the project's ResourceQuota. */
  readonly hard?: LxdConfigMap | undefined;
  readonly restriction?: RestrictionSpec | undefined;
}

const descriptionAnnotation = 'muster.dev/description';
/** A project has these features unless they are turned off. */
const features = Object.fromEntries(
  ['images', 'profiles', 'storage.volumes'].map((name) => [`features.${name}`, 'true']),
);
/** The resource in the ResourceQuota for each `limits.*` key. */
const quotaNames = {
  containers: 'muster.dev/containers',
  cpu: 'cpu',
  disk: 'requests.storage',
  instances: 'count/instances.muster.dev',
  memory: 'memory',
  processes: 'muster.dev/processes',
  'virtual-machines': 'muster.dev/virtual-machines',
} as const;
const usualDevices = ['disk', 'nic', 'tpm'] as const;
const otherDevices = ['gpu', 'pci', 'proxy', 'unix-block', 'unix-char', 'usb'] as const;

const count = (name: string) => ({
  path: ['hard', name],
  read: (value: string) => (/^(0|[1-9]\d{0,8})$/.test(value) ? value : undefined),
  expects: 'a number of 0 or more',
});
const size = (name: string) => ({
  path: ['hard', name],
  read: (value: string) => (value.endsWith('%') ? undefined : profileKeys.keys['limits.memory']?.read(value)),
  expects: 'a size such as 10GiB',
});
const permit = (path: readonly string[], off = 'block') => ({
  path,
  read: (value: string) => (value === 'allow' || value === off ? value === 'allow' : undefined),
  format: (value: unknown) => (value === true ? 'allow' : off),
  expects: `allow or ${off}`,
});

const block = (type: string) => ({
  path: ['blocked', type],
  read: (value: string) => (value === 'block' ? value : undefined),
  expects: 'allow, managed or block',
});

export const projectRules: ConfigRules = {
  owner: 'a project',
  keys: {
    'features.images': flag('features', 'images'),
    'features.profiles': flag('features', 'profiles'),
    // These features have no field in Muster: only LXD's API shares volumes between projects, and networks are cluster-wide.
    ...Object.fromEntries(
      ['networks', 'networks.zones', 'storage.buckets', 'storage.volumes'].map((name) => [
        `features.${name}`,
        flag('other', name),
      ]),
    ),
    ...Object.fromEntries(
      Object.entries(quotaNames).map(([key, name]) => [
        `limits.${key}`,
        (key === 'disk' || key === 'memory' ? size : count)(name),
      ]),
    ),
    // A project has no networks of its own, so it meets any limit.
    'limits.networks': { ...count(''), path: ['other', 'maxNetworks'] },
    restricted: flag('restricted'),
    'restricted.backups': permit(['restriction', 'backups']),
    'restricted.cluster.groups': list('restriction', 'clusterGroups'),
    'restricted.cluster.target': permit(['restriction', 'targets']),
    'restricted.containers.interception': permit(['restriction', 'interception']),
    'restricted.containers.lowlevel': permit(['restriction', 'lowLevel']),
    'restricted.containers.nesting': permit(['restriction', 'nesting']),
    'restricted.containers.privilege': permit(['restriction', 'privileged'], 'unprivileged'),
    'restricted.devices.disk': {
      ...permit(['restriction', 'hostPaths'], 'managed'),
      expects: 'allow, managed or block',
      format: (value) => (typeof value === 'string' ? value : value === true ? 'allow' : 'managed'),
      or: block('disk'),
    },
    // Every NIC of Muster is on a managed network, so `allow` adds nothing.
    'restricted.devices.nic': {
      ...block('nic'),
      or: { ...block('nic'), path: ['other', 'nic'], read: (value) => /^(allow|managed)$/.exec(value)?.[0] },
    },
    ...Object.fromEntries(
      otherDevices.map((type) => [`restricted.devices.${type}`, permit(['devices', type])]),
    ),
    'restricted.networks.access': list('restriction', 'networks'),
    'restricted.snapshots': permit(['restriction', 'snapshots']),
    'user.*': text('user'),
  },
};

/** Combines the settings of a project's Namespace, ResourceQuota and Restriction in one spec, so that the key tables apply. */
interface Flat extends Pick<Project, 'hard' | 'restriction'> {
  readonly restricted?: boolean | undefined;
  readonly features?: Partial<Record<SharedKind, boolean>>;
  readonly devices?: Readonly<Record<string, boolean>>;
  readonly blocked?: LxdConfigMap;
}

function flatten({ namespace: { metadata }, hard, restriction }: Project) {
  const allowed = otherDevices.filter((type) => restriction?.devices?.includes(type) === true);
  const devices = Object.fromEntries(allowed.map((type) => [type, true]));
  const own = Object.fromEntries(sharedKinds.map((kind) => [kind, !isSharing({ metadata }, kind)]));
  const lacking = (['disk', 'nic'] as const).filter((type) => restriction?.devices?.includes(type) === false);
  const blocked = Object.fromEntries(lacking.map((type) => [type, 'block']));
  return {
    metadata,
    spec: { hard, restriction, restricted: restriction && true, devices, blocked, features: own },
  };
}

export function sharesVolumes(namespace: Namespace): boolean {
  const config: LxdConfigMap = toLxdProject({ namespace }).config;
  return flag().read(config['features.storage.volumes'] ?? '') === false;
}

export function toLxdProject(project: Project) {
  const { name, annotations } = project.namespace.metadata;
  const ofDefault = name === defaultNamespace && { 'features.networks': 'true' };
  const config = { ...features, ...ofDefault, ...toLxdConfig(projectRules, flatten(project)) };
  return { name, description: annotations?.[descriptionAnnotation] ?? '', config };
}

/** Changes only the fields of keys that differ. Keys without a field, such as `user.*`, are kept as they were written. */
export function translateProject(
  stored: Project,
  description: string | undefined,
  written: LxdConfigMap,
): Project {
  const shown: LxdConfigMap = toLxdProject(stored).config;
  const given = Object.entries(written).filter(([, value]) => value !== '');
  // A client that leaves out a feature does not mean to turn it off.
  const config = {
    ...Object.fromEntries(Object.keys(features).map((key) => [key, shown[key] ?? ''])),
    ...Object.fromEntries(given),
  };
  const isSwitched = shown['restricted'] !== config['restricted'];
  const changed = Object.keys({ ...shown, ...config }).filter(
    (key) => shown[key] !== config[key] || (isSwitched && key.startsWith('restricted.')),
  );
  const before: Flat = flatten(stored).spec;
  const flat = patchSpec(
    before,
    configPatchFor(new Map(changed.map((key) => [key, config[key]])), projectRules),
  );
  const marks = sharedKinds.map(
    (kind) => [sharingAnnotation(kind), flat.features?.[kind] === false ? 'true' : null] as const,
  );
  const annotations = patchSpec(stored.namespace.metadata.annotations ?? {}, {
    [descriptionAnnotation]: description,
    ...Object.fromEntries(marks),
  });
  const namespace = { ...stored.namespace, metadata: { ...stored.namespace.metadata, annotations } };
  const project = { namespace, hard: flat.hard, restriction: buildRestriction(before, flat) };
  const { 'features.storage.volumes': volumes = '', ...rest } = config;
  const { metadata } = annotateVerbatimConfig(
    projectRules,
    flatten(project),
    volumes === 'true' ? rest : config,
  );
  return { ...project, namespace: { ...namespace, metadata } };
}

/** As in LXD, `restricted.*` has no effect without `restricted`. */
function buildRestriction(
  before: Flat,
  { restricted, restriction = {}, devices = {}, blocked = {} }: Flat,
): RestrictionSpec | undefined {
  if (restricted !== true) return undefined;
  const allowed = otherDevices.filter((type) => devices[type]);
  if (isDeepStrictEqual([allowed, blocked], [Object.keys(before.devices ?? {}), before.blocked]))
    return restriction;
  const usual = usualDevices.filter((type) =>
    type === 'tpm' ? (restriction.devices?.includes(type) ?? true) : !blocked[type],
  );
  return { ...restriction, devices: [...usual, ...allowed] };
}

/** The objects of a project that its limits count. */
export interface QuotaCountedObjects {
  readonly instances: readonly Instance[];
  readonly profiles: readonly Profile[];
  readonly volumes: readonly StorageVolume[];
}

function amountOf(value: unknown): number | undefined {
  if (typeof value === 'number') return value;
  return /^[\d.]+([kKMGTPE]i?)?B?$/.test(asText(value)) ? parseBytes(asText(value)) : undefined;
}

/** Returns, for each limit, the objects that it counts with their amounts. An amount is undefined if the object sets none. */
function listAmounts({ instances, profiles, volumes }: QuotaCountedObjects) {
  const all = instances.map((one) => ({
    name: one.metadata.name,
    spec: expandSpec(one, profiles) ?? one.spec,
  }));
  const containers = all.filter(({ spec }) => instanceType(spec) === 'container');
  const read = (chosen: typeof all, pick: (spec: Instance['spec']) => unknown) =>
    chosen.map(({ name, spec }) => [`instance "${name}"`, amountOf(pick(spec))] as const);
  return {
    containers: read(containers, () => 1),
    cpu: read(all, (spec) => spec.resources?.cpus),
    disk: [
      ...read(
        all,
        ({ devices = {} }) => Object.values(devices).find(({ disk }) => disk?.path === '/')?.disk?.size,
      ),
      ...volumes
        .filter(({ spec }) => spec.contentType !== 'iso')
        .map(({ metadata, spec }) => [`volume "${metadata.name}"`, amountOf(spec.size)] as const),
    ],
    instances: read(all, () => 1),
    memory: read(all, (spec) => spec.resources?.memory),
    processes: read(containers, (spec) => spec.resources?.processes),
    'virtual-machines': read(all, (spec) => Number(instanceType(spec) !== 'container')),
  };
}

function listUsage({ hard = {} }: Project, contents: QuotaCountedObjects) {
  const amounts = listAmounts(contents);
  return (Object.keys(quotaNames) as (keyof typeof quotaNames)[]).map((key) => ({
    key,
    limit: amountOf(hard[quotaNames[key]]),
    usage: amounts[key].reduce((sum, [, amount = 0]) => sum + amount, 0),
    unlimited: amounts[key].find(([, amount]) => amount === undefined)?.[0],
  }));
}

/** Sums the limits of the instances, as LXD does. A limit of -1 means none. */
export function toLxdProjectUsage(project: Project, contents: QuotaCountedObjects) {
  const sums = listUsage(project, contents).map(
    ({ key, limit = -1, usage }) => [key, { Limit: limit, Usage: usage }] as const,
  );
  const config: LxdConfigMap = toLxdProject(project).config;
  return {
    resources: {
      ...Object.fromEntries(sums),
      networks: { Limit: Number(config['limits.networks'] ?? -1), Usage: 0 },
    },
  };
}

/** LXD refuses a new limit that the project already breaks. A ResourceQuota accepts it, to stop further growth. */
export function checkLimits(before: Project, wanted: Project, contents: QuotaCountedObjects): void {
  for (const { key, limit, usage, unlimited } of listUsage(wanted, contents)) {
    if (limit === undefined || limit === amountOf(before.hard?.[quotaNames[key]])) continue;
    const start = `Cannot change "limits.${key}" in project "${wanted.namespace.metadata.name}"`;
    if (unlimited !== undefined)
      throw new LxdError(400, `${start}: ${unlimited} has no fixed limit of that kind`);
    if (usage > limit)
      throw new LxdError(400, `${start}: ${limit} is too low, the current total is ${usage}`);
  }
}

/** LXD also refuses a restriction that the project's instances and profiles already violate. */
export function checkRestriction(
  before: Project,
  wanted: Project,
  { instances, profiles }: QuotaCountedObjects,
): void {
  const list = ({ restriction: allowed }: Project): readonly string[] =>
    [...profiles.map(withoutHiddenDevices), ...instances].flatMap((one) =>
      (allowed
        ? findViolations(one, { allowed, getProfile: () => undefined, getMember: () => undefined })
        : []
      )
        // An administrator may have chosen the member.
        .filter(({ rule }) => rule !== 'targets' && rule !== 'clusterGroups')
        .map(({ asked }) => `${one.kind} "${one.metadata.name}" has ${asked}`),
    );
  const known = list(before);
  const added = list(wanted).find((text) => !known.includes(text));
  if (added !== undefined)
    throw new LxdError(400, `Conflict detected when changing the project's restrictions: ${added}`);
}
