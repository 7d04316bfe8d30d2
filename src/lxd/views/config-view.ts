import type { KubernetesObject } from '../../api/meta.ts';
import { asObject, valueAt } from '../../base/json-object.ts';
import { findRule, isLegacyKey } from '../key-tables.ts';
import type { LxdConfigMap } from '../lxd-objects.ts';
import {
  isRedundantSetting,
  isInternalStateKey,
  patchConfig,
  patchSpec,
  type ConfigRules,
} from '../translate-config.ts';
import { toPortableSetting } from './portable-settings.ts';
import { shortHashOfField, readVerbatimValues, withVerbatimValues } from './spellings.ts';

type Specified = Pick<KubernetesObject, 'metadata'> & { readonly spec?: object | undefined };

/** Keys in the key tables that LXD shows as top-level fields, outside `config`. */
const ownFields = ['description', 'ephemeral'];

/** Returns the object's `config` as LXD shows it: each value as it was written, while its field has not changed since. */
export function toLxdConfig(rules: ConfigRules, object: Specified): LxdConfigMap {
  const config = formatFields(rules, object.spec);
  for (const [key, [guard, written]] of readVerbatimValues(object, 'config')) {
    const fields = readFields(rules, object.spec, key);
    if (guard !== shortHashOfField(fields)) continue;
    const text = written === true ? fields[0] : written;
    if (typeof text === 'string') config.set(key, text);
    else config.delete(key);
  }
  return Object.fromEntries(config);
}

/** Like LXD's PUT, but changes only the fields of keys that differ from `toLxdConfig`. Throws a `KeyError`. */
export function writeConfig<T extends Specified>(rules: ConfigRules, object: T, sent: LxdConfigMap): T {
  const shown = toLxdConfig(rules, object);
  const config = withoutOutdatedAliases(rules, shown, sent);
  const given = Object.entries(config).filter(([key, text]) => text !== '' && !isInternalStateKey(key));
  const wanted = new Map(given);
  const changed = [...new Set([...Object.keys(shown), ...wanted.keys()])].filter(
    (key) => shown[key] !== wanted.get(key),
  );
  if (changed.length === 0) return object;
  const hasField = (key: string): boolean =>
    findRule(rules.keys, key) !== undefined || rules.free?.test(key) === true;
  const cleared = patchSpec(
    object.spec ?? {},
    patchConfig(
      rules,
      changed.filter(hasField).map((key) => [key, undefined]),
    ),
  );
  // Two keys can share a field, as user.user-data and cloud-init.user-data do.
  const touched = new Set(changed.map((key) => String(findRule(rules.keys, key)?.path ?? key)));
  const settings = given.filter(
    (one) =>
      touched.has(String(findRule(rules.keys, one[0])?.path ?? one[0])) && !isRedundantSetting(rules, one),
  );
  return annotateVerbatimConfig(
    rules,
    { ...object, spec: patchSpec(cleared, patchConfig(rules, settings)) },
    config,
  );
}

/**
 * Drops an unchanged key whose field the client sets under its other name, such as `security.devlxd` for `security.guestapi`.
 * The keys of cloud-init are exempt, because LXD ranks them.
 */
function withoutOutdatedAliases(rules: ConfigRules, shown: LxdConfigMap, sent: LxdConfigMap): LxdConfigMap {
  const fieldOf = (key: string): string => findRule(rules.keys, key)?.path.join('.') ?? key;
  const entries = Object.entries(sent);
  const changed = new Set(
    entries.filter(([key, text]) => text !== '' && text !== shown[key]).map(([key]) => fieldOf(key)),
  );
  const isOutdated = (key: string): boolean =>
    sent[key] === shown[key] && fieldOf(key).startsWith('security.') && changed.has(fieldOf(key));
  return Object.fromEntries(entries.filter(([key]) => !isOutdated(key)));
}

/**
 * Records in an annotation how `config` was written, so that `toLxdConfig` returns exactly that for the current spec. A field
 * that `config` lacks, such as a default, is hidden.
 */
export function annotateVerbatimConfig<T extends Specified>(
  rules: ConfigRules,
  object: T,
  config: LxdConfigMap,
): T {
  const plain = formatFields(rules, object.spec);
  const wanted = new Map(
    Object.entries(config).filter(([key, text]) => text !== '' && !isInternalStateKey(key)),
  );
  const differing = [...new Set([...plain.keys(), ...wanted.keys()])].filter(
    (key) => plain.get(key) !== wanted.get(key),
  );
  const spellings = differing.map((key) => {
    const fields = readFields(rules, object.spec, key);
    const text = wanted.get(key) ?? null;
    // Store `true` instead of a text that equals the field's value, which may be long.
    return [key, [shortHashOfField(fields), text === fields[0] ? true : text]] as const;
  });
  return withVerbatimValues(object, 'config', new Map(spellings));
}

function readFields({ keys }: ConfigRules, spec: object | undefined, key: string): readonly unknown[] {
  const rule = findRule(keys, key);
  const paths = rule === undefined ? [['config', key]] : [rule.path, ...(rule.or ? [rule.or.path] : [])];
  return paths.map((path) => valueAt(spec, path));
}

function formatFields(rules: ConfigRules, spec: object | undefined): Map<string, string> {
  const config = new Map(
    Object.entries(asObject(valueAt(spec, ['config']))).map(([key, text]) => [key, String(text)]),
  );
  for (const [key, { path, or, format = formatValue }] of Object.entries(rules.keys)) {
    const value = valueAt(spec, path) ?? (or && valueAt(spec, or.path));
    if (value === undefined || isLegacyKey(key) || ownFields.includes(key)) continue;
    if (key.endsWith('.*')) {
      for (const [name, one] of Object.entries(asObject(value)))
        config.set(key.slice(0, -1) + name, format(one));
      continue;
    }
    const setting = toPortableSetting(key, format(value), rules);
    // BIOS comes first, and then Secure Boot must not replace it in `boot.mode`.
    if (setting !== undefined && !config.has(setting[0])) config.set(...setting);
  }
  return config;
}

function formatValue(value: unknown): string {
  return [value].flat().join(',');
}
