import type { ProfileSpec } from '../api/generated/profile.ts';
import { fieldOfConfigKey, findConfigProblems, instanceConfigPrefixes } from '../api/instance/config-keys.ts';
import { valueAt } from '../base/json-object.ts';
import { findRule, instanceKeys, profileKeys } from './key-tables.ts';
import { listFieldPathsOfKey, patchConfig, type ConfigRules, type Setting } from './translate-config.ts';

const needless = [
  'security\\.idmap\\.isolated=.*',
  'security\\.idmap\\.size=auto',
  'security\\.syscalls\\.intercept\\.(?!mknod=|setxattr=)\\w+=false',
  'limits\\.memory\\.enforce=hard',
  // cgroup v2 has no swappiness of its own for a cgroup, so LXD does not apply it there either.
  'limits\\.memory\\.swap\\.priority=(\\d|10)',
];
const free = /^(environment|user)\./;

export const instanceRules: ConfigRules = {
  owner: 'an instance',
  keys: instanceKeys,
  free,
  needless: new RegExp(`^(${needless.join('|')})$`, 's'),
  musterOnly: /^(oci\.|hardware\.|migration\.(bandwidth|max_pause_ms)$)/,
  explain: explainKey,
};

export const profileRules: ConfigRules = {
  ...instanceRules,
  owner: 'a profile',
  keys: profileKeys.keys,
  explain: (key) =>
    Object.hasOwn(instanceKeys, key)
      ? `a profile cannot set ${key}; set it on an instance with "muster config set"`
      : explainKey(key),
};

function explainKey(key: string): string | undefined {
  if (/^(volatile|image)\./.test(key))
    return `${key} is LXD's own state, which Muster does not have as a key; "muster info" and "muster image show" print it`;
  return free.test(key) || fieldOfConfigKey.has(key)
    ? findConfigProblems({ [key]: '' }, instanceConfigPrefixes)[0]
    : undefined;
}

/** Returns the fields that give LXD's keys their values. An undefined value becomes null. */
export function configChangeFor(settings: Iterable<Setting>): object {
  return patchConfig(instanceRules, settings);
}

/** Like `configChangeFor`, for a spec that may have the keys already: a key with two possible fields clears the other one. */
export function configPatchFor(
  values: ReadonlyMap<string, string | undefined>,
  rules = instanceRules,
): object {
  return patchConfig(rules, [...[...values.keys()].map((key) => [key, undefined] as const), ...values]);
}

/** Returns the value that `spec` itself has, as `lxc config get` does. */
export function readConfigKey(spec: ProfileSpec, key: string): string {
  const value = listFieldPathsOfKey(instanceRules, key)
    .map((path) => valueAt(spec, path))
    .find((found) => found !== undefined);
  const format = findRule(instanceKeys, key)?.format;
  if (format !== undefined && value !== undefined) return format(value);
  return typeof value === 'string' ? value : JSON.stringify(value ?? '').replaceAll('"', '');
}
