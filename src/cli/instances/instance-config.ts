import type { ProfileSpec } from '../../api/generated/profile.ts';
import {
  fieldOfConfigKey,
  findConfigProblems,
  instanceConfigPrefixes,
} from '../../api/instance/config-keys.ts';
import { findRule, inKeyOrder, instanceKeys, profileKeys, readKey, setByPath } from '../../lxd/key-tables.ts';
import { UsageError } from '../usage-error.ts';
import { nameKnown } from '../../base/name-known.ts';

type Setting = readonly [key: string, value: string | undefined];

/**
 * What has to change in the spec for LXD's keys to have the values; undefined takes a key away. Some of them became
 * fields here, the others stay keys.
 */
export function configChangeFor(settings: Iterable<Setting>): object {
  const change = {};
  for (const [key, text] of inKeyOrder(settings)) {
    const rule = findRule(instanceKeys, key);
    if (rule === undefined) checkKey(key);
    if (text === undefined) {
      for (const path of pathsOf(key)) setByPath(change, path, null);
      continue;
    }
    const read = rule === undefined ? { path: ['config', key], value: text } : readKey(rule, text);
    if (read === undefined) throw new UsageError(`${key}: "${text}" is not ${rule?.expects ?? 'text'}`);
    setByPath(change, read.path, read.value);
  }
  return change;
}

/** The same for a spec that may have these keys already: a key that can be one of two fields loses the other. */
export function configPatchFor(values: ReadonlyMap<string, string | undefined>): object {
  return configChangeFor([...[...values.keys()].map((key) => [key, undefined] as const), ...values]);
}

/** The instance's own value, as `lxc config get` has it: what its profiles say does not count. */
export function readConfigKey(spec: ProfileSpec, key: string): string {
  if (findRule(instanceKeys, key) === undefined) checkKey(key);
  const value = pathsOf(key)
    .map((path) =>
      path.reduce<unknown>(
        (found, field) => (found as Readonly<Record<string, unknown>> | undefined)?.[field], // a map, or not there
        spec,
      ),
    )
    .find((found) => found !== undefined);
  const format = findRule(instanceKeys, key)?.format;
  if (format !== undefined && value !== undefined) return format(value);
  return typeof value === 'string' ? value : JSON.stringify(value ?? '').replaceAll('"', '');
}

export function requireProfileKeys(keys: Iterable<string>): void {
  const own = [...keys].find(
    (key) => Object.hasOwn(instanceKeys, key) && !Object.hasOwn(profileKeys.keys, key),
  );
  if (own !== undefined)
    throw new UsageError(`a profile cannot set ${own}; set it on an instance with "muster config set"`);
}

function pathsOf(key: string): readonly (readonly string[])[] {
  const rule = findRule(instanceKeys, key);
  if (rule === undefined) return [['config', key]];
  return rule.or === undefined ? [rule.path] : [rule.path, rule.or.path];
}

function checkKey(key: string): void {
  const isKept = instanceConfigPrefixes.some((prefix) => key.startsWith(prefix));
  if (!isKept && !fieldOfConfigKey.has(key)) {
    const known = [...Object.keys(instanceKeys), ...instanceConfigPrefixes.map((prefix) => `${prefix}*`)];
    throw new UsageError(`an instance has no setting "${key}"; ${nameKnown(key, known)}`);
  }
  const [problem] = findConfigProblems({ [key]: '' }, instanceConfigPrefixes);
  if (problem !== undefined) throw new UsageError(problem);
}
