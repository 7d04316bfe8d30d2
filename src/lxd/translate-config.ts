import { isJsonObject, valueAt } from '../base/json-object.ts';
import { findClosestWord, suggestValidValues } from '../base/suggest-valid-values.ts';
import type { Dialect } from './dialect.ts';
import { KeyError } from './key-error.ts';
import { findRule, sortLegacyKeysFirst, readKey, setByPath, type KeyTable } from './key-tables.ts';
import type { LxdObjectBase, Translation, LxdConfigMap } from './lxd-objects.ts';

export interface ConfigRules {
  readonly keys: KeyTable['keys'];
  /** What the keys belong to, as error messages name it, such as "an instance". */
  readonly owner?: string;
  /** Keys that are copied unchanged into `spec.config`. */
  readonly free?: RegExp;
  /** Matches each `KEY=VALUE` that needs no field: LXD's internal state, and Muster's fixed behavior. */
  readonly needless?: RegExp;
  /** Keys that exist only in Muster. Replacing `config` with one from LXD leaves their fields unchanged. */
  readonly musterOnly?: RegExp;
  /** Returns a more helpful error for a key than the list of known keys. Also called for keys that match `free`. */
  readonly explain?: (key: string) => string | undefined;
  /** The server whose keys LXD's API shows. */
  readonly dialect?: Dialect | undefined;
  /** The type of the instance that LXD's API shows. */
  readonly instanceType?: 'container' | 'virtual-machine';
}

export type Setting = readonly [key: string, value: string | undefined];

/** Returns the field of a key and its value, which is undefined for no text. Throws a `KeyError`. */
export function readSetting(
  rules: ConfigRules,
  [key, text]: Setting,
): { readonly path: readonly string[]; readonly value: unknown } {
  const rule = findRule(rules.keys, key);
  if (rule === undefined) {
    const problem =
      rules.explain?.(key) ?? (rules.free?.test(key) === true ? undefined : describeUnknown(rules, key));
    if (problem !== undefined) throw new KeyError([key], problem);
    return { path: ['config', key], value: text };
  }
  const read =
    text === undefined || text === '' ? { path: rule.path, value: undefined } : readKey(rule, text);
  if (read !== undefined) return read;
  // User data is long, and may contain passwords.
  const value = key.startsWith('cloud-init.') ? 'the value' : `"${text ?? ''}"`;
  throw new KeyError([key], `${key}: ${value} is not ${rule.expects}`);
}

function describeUnknown({ keys, free, owner = 'it' }: ConfigRules, key: string): string {
  const prefixes = ['environment.*', 'user.*'].filter((prefix) => free?.test(prefix) === true);
  return `${owner} has no setting "${key}"; ${suggestValidValues(key, [...Object.keys(keys), ...prefixes])}`;
}

/** Returns every field that a key can be stored in. */
export function listFieldPathsOfKey(rules: ConfigRules, key: string): readonly (readonly string[])[] {
  const other = findRule(rules.keys, key)?.or?.path;
  return [readSetting(rules, [key, undefined]).path, ...(other === undefined ? [] : [other])];
}

/** For `set` and `unset`: returns a merge patch of the spec. */
export function patchConfig(rules: ConfigRules, settings: Iterable<Setting>): object {
  const patch = {};
  for (const setting of sortLegacyKeysFirst(settings)) {
    const { path, value } = readSetting(rules, setting);
    for (const one of value === undefined ? listFieldPathsOfKey(rules, setting[0]) : [path])
      setByPath(patch, one, value ?? null);
  }
  return patch;
}

/** For `edit` and `create`: returns `spec` with `config` in place of all that LXD's keys can express. Throws a `KeyError`. */
export function replaceConfig<Spec extends object>(
  rules: ConfigRules,
  spec: Spec,
  config: LxdConfigMap,
  note: (text: string) => void,
): Spec {
  const cleared = { config: null };
  const paths = Object.entries(rules.keys)
    .filter(([key]) => rules.musterOnly?.test(key) !== true)
    .flatMap(([, { path, or }]) => [path, or?.path ?? path]);
  for (const path of paths) if (path[0] !== 'config') setByPath(cleared, path, null);
  const entries = Object.entries(config).filter(([key]) => !isInternalStateKey(key));
  const needless = entries.filter((entry) => isRedundantSetting(rules, entry));
  for (const [key, value] of needless) note(`${key}=${value} has no effect in Muster, and is left out`);
  // As in LXD, an empty value is the same as no key.
  const given = entries.filter((entry) => !isRedundantSetting(rules, entry) && entry[1] !== '');
  for (const text of describeUnused(rules, config)) note(text);
  return patchSpec(patchSpec(spec, cleared), patchConfig(rules, given));
}

/** Describes the keys that LXD also accepts without effect, and that may be mistakes. */
function describeUnused({ keys, free }: ConfigRules, config: LxdConfigMap): readonly string[] {
  return Object.entries(config).flatMap(([key, value]) => {
    const isKnown = findRule(keys, key) !== undefined;
    if (value === '' && !isKnown && !isInternalStateKey(key) && free?.test(key) !== true) {
      const meant = findClosestWord(key, Object.keys(keys));
      return [
        `the unknown key "${key}" is empty, and is left out${meant === undefined ? '' : `; did you mean ${meant}?`}`,
      ];
    }
    const newer = key.replace(/^user\./, 'cloud-init.');
    const isOverridden = isKnown && value !== '' && !['', value].includes(config[newer] ?? '');
    return isOverridden ? [`${key} is left out, because ${newer} takes precedence`] : [];
  });
}

/** For `import` and `adopt`, which must not reject existing objects: untranslatable keys are returned in `left`. */
export function translateConfig(config: LxdConfigMap, rules: ConfigRules): Translation<object> {
  const spec = {};
  const left = [];
  for (const [key, text] of sortLegacyKeysFirst(Object.entries(config))) {
    if (text === '' || isInternalStateKey(key) || isRedundantSetting(rules, [key, text])) continue;
    try {
      const { path, value } = readSetting(rules, [key, text]);
      setByPath(spec, path, value);
    } catch (error) {
      if (!(error instanceof KeyError)) throw error;
      left.push(
        findRule(rules.keys, key) === undefined || key.startsWith('cloud-init.') ? key : `${key}=${text}`,
      );
    }
  }
  return { spec, left };
}

/** Whether the key is internal state rather than a setting. */
export function isInternalStateKey(key: string): boolean {
  return key === preAdoptionSettingsKey || /^(volatile|image)\./.test(key);
}

export function isRedundantSetting(
  { needless }: ConfigRules,
  [key, value]: readonly [string, string],
): boolean {
  return value !== '' && needless?.test(`${key}=${value}`) === true;
}

/** Applies a JSON merge patch, and drops the maps that it empties. */
export function patchSpec<Spec extends object>(spec: Spec, patch: object): Spec {
  const changed = Object.entries(patch).map(([key, value]: [string, unknown]) => {
    const before = valueAt(spec, [key]);
    return [key, isJsonObject(value) ? patchSpec(isJsonObject(before) ? before : {}, value) : value] as const;
  });
  const isEmpty = (value: unknown): boolean =>
    value === null || value === undefined || (isJsonObject(value) && Object.keys(value).length === 0);
  return Object.fromEntries([
    ...Object.entries(spec).filter(([key]) => !Object.hasOwn(patch, key)),
    ...changed.filter(([, value]) => !isEmpty(value)),
  ]) as Spec; // the API validates the spec
}

/** The key on a source object in which `muster adopt` saves the original values of the settings that it changed. */
export const preAdoptionSettingsKey = 'user.muster.kept';

export function pickDescription({ description = '' }: Pick<LxdObjectBase, 'description'>): {
  description?: string;
} {
  return description === '' ? {} : { description };
}
