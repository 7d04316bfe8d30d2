import { findRule, inKeyOrder, readKey, setByPath, type KeyTable } from './key-tables.ts';
import type { Described, Translation, Values } from './lxd-objects.ts';

export interface ConfigRules {
  readonly keys: KeyTable['keys'];
  /** Keys that are copied unchanged into `spec.config`. */
  readonly free?: RegExp;
  /** Matches each `KEY=VALUE` that can be dropped silently: LXD's internal state, and Muster's fixed behavior. */
  readonly needless?: RegExp;
}

/** Unlike a preseed, what exists is not refused for a key that is not served: the key is named. */
export function translateConfig(config: Values, { keys, free, needless }: ConfigRules): Translation<object> {
  const spec = {};
  const left = [];
  for (const [key, value] of inKeyOrder(Object.entries(config))) {
    if (
      value === '' ||
      key === keptKey ||
      key.startsWith('volatile.') ||
      needless?.test(`${key}=${value}`) === true
    )
      continue;
    const rule = findRule(keys, key);
    const read = rule === undefined ? undefined : readKey(rule, value);
    if (read !== undefined) setByPath(spec, read.path, read.value);
    else if (free?.test(key) === true) setByPath(spec, ['config', key], value);
    else left.push(rule === undefined ? key : `${key}=${value}`);
  }
  return { spec, left };
}

/** On the old side: what `muster adopt` has changed there, as it was before. */
export const keptKey = 'user.muster.kept';

export function describe({ description = '' }: Pick<Described, 'description'>): { description?: string } {
  return description === '' ? {} : { description };
}
