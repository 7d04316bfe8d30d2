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
import { asText } from '../../base/json-object.ts';
import { projectForm } from '../../lxd/forms/project-form.ts';
import { flag, list, profileKeys, text } from '../../lxd/key-tables.ts';
import type { Values } from '../../lxd/lxd-objects.ts';
import { patchConfig, patchSpec, type ConfigRules } from '../../lxd/translate-config.ts';
import { rememberConfig, showConfig } from '../../lxd/views/config-view.ts';

/** The objects behind one LXD project. */
export interface Project {
  readonly namespace: Namespace;
  /** `spec.hard` of its ResourceQuota. */
  readonly hard?: Values | undefined;
  readonly restriction?: RestrictionSpec | undefined;
}

const descriptionAnnotation = 'muster.dev/description';
const instanceCount = 'count/instances.muster.dev';
/** Every namespace has these features. */
const features = Object.fromEntries(
  ['images', 'profiles', 'storage.volumes'].map((name) => [`features.${name}`, 'true']),
);
const usualDevices = ['disk', 'nic', 'tpm'] as const;
const otherDevices = ['gpu', 'pci', 'proxy', 'unix-block', 'unix-char', 'usb'] as const;

const count = (name: string) => ({
  path: ['hard', name],
  read: (value: string) => (/^(0|[1-9]\d{0,8})$/.test(value) ? value : undefined),
  expects: 'a number',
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

const rules: ConfigRules = {
  owner: 'a project',
  keys: {
    'limits.cpu': count('cpu'),
    'limits.disk': size('requests.storage'),
    'limits.instances': count(instanceCount),
    'limits.memory': size('memory'),
    restricted: flag('restricted'),
    'restricted.backups': permit(['restriction', 'backups']),
    'restricted.cluster.groups': list('restriction', 'clusterGroups'),
    'restricted.cluster.target': permit(['restriction', 'targets']),
    'restricted.containers.interception': permit(['restriction', 'interception']),
    'restricted.containers.lowlevel': permit(['restriction', 'lowLevel']),
    'restricted.containers.nesting': permit(['restriction', 'nesting']),
    'restricted.containers.privilege': permit(['restriction', 'privileged'], 'unprivileged'),
    'restricted.devices.disk': permit(['restriction', 'hostPaths'], 'managed'),
    ...Object.fromEntries(
      otherDevices.map((type) => [`restricted.devices.${type}`, permit(['devices', type])]),
    ),
    'restricted.networks.access': list('restriction', 'networks'),
    'restricted.snapshots': permit(['restriction', 'snapshots']),
    'user.*': text('user'),
  },
  needless: /^restricted\.devices\.nic=managed$/,
};

/** Combines the settings of a project's Namespace, ResourceQuota and Restriction in one spec, so that the key tables apply. */
interface Flat extends Pick<Project, 'hard' | 'restriction'> {
  readonly restricted?: boolean | undefined;
  readonly devices?: Readonly<Record<string, boolean>>;
}

function flatten({ namespace: { metadata }, hard, restriction }: Project) {
  const allowed = otherDevices.filter((type) => restriction?.devices?.includes(type) === true);
  const devices = Object.fromEntries(allowed.map((type) => [type, true]));
  return { metadata, spec: { hard, restriction, restricted: restriction && true, devices } };
}

export function showProject(project: Project) {
  const { name, annotations } = project.namespace.metadata;
  const ofDefault = name === defaultNamespace && { 'features.networks': 'true' };
  const config = { ...features, ...ofDefault, ...showConfig(rules, flatten(project)) };
  return { name, description: annotations?.[descriptionAnnotation] ?? '', config };
}

/** Changes only the fields of keys that differ. Keys without a field, such as `user.*`, are kept as they were written. */
export function translateProject(stored: Project, description: string | undefined, config: Values): Project {
  const shown: Values = showProject(stored).config;
  const isFeature = (key: string): boolean => key.startsWith('features.');
  const given = Object.entries(config).filter(([key, value]) => value !== '' && features[key] !== value);
  projectForm.translate(
    { config: Object.fromEntries(given.filter(([key]) => isFeature(key))) },
    {},
    { note: () => undefined },
  );
  const isSwitched = shown['restricted'] !== config['restricted'];
  const changed = Object.keys({ ...shown, ...config })
    .filter(
      (key) => !isFeature(key) && rules.needless?.test(`${key}=${config[key] || shown[key] || ''}`) !== true,
    )
    .filter((key) => shown[key] !== config[key] || (isSwitched && key.startsWith('restricted.')));
  const before: Flat = flatten(stored).spec;
  const flat = patchSpec(
    before,
    patchConfig(
      rules,
      changed.map((key) => [key, config[key]]),
    ),
  );
  const project = { ...stored, hard: flat.hard, restriction: buildRestriction(before, flat) };
  const { metadata } = rememberConfig(rules, flatten(project), Object.fromEntries(given));
  const annotations = patchSpec(metadata.annotations ?? {}, { [descriptionAnnotation]: description });
  return { ...project, namespace: { ...stored.namespace, metadata: { ...metadata, annotations } } };
}

/** As in LXD, `restricted.*` has no effect without `restricted`. */
function buildRestriction(
  before: Flat,
  { restricted, restriction = {}, devices = {} }: Flat,
): RestrictionSpec | undefined {
  if (restricted !== true) return undefined;
  const allowed = otherDevices.filter((type) => devices[type]);
  if (isDeepStrictEqual(allowed, Object.keys(before.devices ?? {}))) return restriction;
  const usual = usualDevices.filter((type) => restriction.devices?.includes(type) ?? true);
  return { ...restriction, devices: [...usual, ...allowed] };
}

/** Sums the limits of the instances, as LXD does. A limit of -1 means none. */
export function showUsage(
  { hard = {} }: Project,
  instances: readonly Instance[],
  profiles: readonly Profile[],
  volumes: readonly StorageVolume[],
) {
  const specs = instances.map((one) => expandSpec(one, profiles) ?? one.spec);
  const amountOf = (value: unknown): number => {
    if (typeof value === 'number') return value;
    return /^[\d.]+([kKMGT]i?)?B?$/.test(asText(value)) ? parseBytes(asText(value)) : 0;
  };
  const sum = (limit: string | undefined, values: readonly unknown[]) => ({
    Limit: limit === undefined ? -1 : amountOf(limit),
    Usage: values.map(amountOf).reduce((a, b) => a + b, 0),
  });
  const ofType = (type: string) =>
    sum(
      undefined,
      specs.map((spec) => Number(instanceType(spec) === type)),
    );
  const roots = specs.flatMap(({ devices = {} }) => Object.values(devices).map(({ disk }) => disk?.size));
  const resources = {
    containers: ofType('container'),
    cpu: sum(
      hard['cpu'],
      specs.map((spec) => spec.resources?.cpus),
    ),
    disk: sum(hard['requests.storage'], [...roots, ...volumes.map(({ spec }) => spec.size)]),
    instances: sum(hard[instanceCount], [specs.length]),
    memory: sum(
      hard['memory'],
      specs.map((spec) => spec.resources?.memory),
    ),
    networks: sum(undefined, []),
    processes: sum(
      undefined,
      specs.map((spec) => spec.resources?.processes),
    ),
    'virtual-machines': ofType('virtual-machine'),
  };
  return { resources };
}
