import { isJsonObject, ownProperty, type JsonObject } from '../../base/json-object.ts';
import { suggestValidValues } from '../../base/suggest-valid-values.ts';
import { UsageError } from '../../base/usage-error.ts';
import { findRule, instanceKeys } from '../key-tables.ts';

/** The maps whose keys the user chooses. A key that one of them lacks is empty, not unknown. */
const settingMaps = /^((expanded_)?config|properties)$/;
const freeKeys = /^((environment|image|user|volatile)\.|security\.(idmap|syscalls)\.|limits\.memory\.)/;
const firstWords = [
  'environment',
  'image',
  'volatile',
  ...Object.keys(instanceKeys).map((key) => key.split('.')[0] ?? ''),
];
const deviceMaps = /^(expanded_)?devices$/;

/** Returns the value that a filter's field names: a scalar or a list of strings. Throws if the view has no such field. */
export function readFilterField(view: unknown, field: string): unknown {
  const value = follow(view, field.split('.'), field);
  if (isJsonObject(value) || (Array.isArray(value) && value.some(isJsonObject)))
    throw new UsageError(`Invalid filter: "${field}" is not a single value`);
  return value ?? '';
}

function follow(parent: unknown, [name, ...rest]: readonly string[], field: string): unknown {
  if (name === undefined || parent === null) return parent;
  const value = isJsonObject(parent) ? ownProperty(parent, name) : undefined;
  // Only an image that was downloaded has this field.
  if (value === undefined && name === 'update_source') return undefined;
  if (value === undefined) {
    const hint = isJsonObject(parent) ? `; ${suggestValidValues(name, Object.keys(parent))}` : '';
    throw new UsageError(`Invalid filter: unknown field "${field}"${hint}`);
  }
  if (!isJsonObject(value) || rest.length === 0) return follow(value, rest, field);
  if (name === 'expanded_config') requireInstanceKey(rest.join('.'));
  if (settingMaps.test(name)) return readSetting(value, rest);
  if (!deviceMaps.test(name)) return follow(value, rest, field);
  const [deviceName = '', ...key] = rest;
  const device = ownProperty(value, deviceName);
  if (key.length === 0) return device ?? {};
  return isJsonObject(device) ? readSetting(device, key) : undefined;
}

/** Incus' client treats every word that it does not know as a key, also a misspelled `status`. */
function requireInstanceKey(key: string): void {
  const first = key.split('.')[0] ?? '';
  const candidates = firstWords
    .filter((word) => word.startsWith(first))
    .map((word) => word + key.slice(first.length));
  if (candidates.some((one) => freeKeys.test(one) || findRule(instanceKeys, one) !== undefined)) return;
  throw new UsageError(`Invalid filter: an instance has no setting "${key}"`);
}

/** As in Incus, the first word of a key may be abbreviated: `u.role` finds `user.role`. The exact key takes precedence. */
function readSetting(settings: JsonObject, [first = '', ...rest]: readonly string[]): unknown {
  const isMeant = (key: string): boolean => {
    const [word = '', ...others] = key.split('.');
    return word.startsWith(first) && others.join('.') === rest.join('.');
  };
  const key = Object.keys(settings).filter(isMeant).sort()[0] ?? '';
  return ownProperty(settings, [first, ...rest].join('.')) ?? ownProperty(settings, key);
}
