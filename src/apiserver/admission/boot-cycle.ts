import { isDeepStrictEqual } from 'node:util';
import { instances, instanceSets } from '../../api/generated/resources.ts';
import { valueAt } from '../../base/json-object.ts';
import type { Condition } from '../../consensus/store/store.ts';
import { prefixOf, storageKey } from '../registry/storage-key.ts';
import { decodeStoredJson } from '../schema/decode-json.ts';
import { fieldCause, invalidObject } from '../schema/field-cause.ts';
import type { AdmissionRule } from './admission-rule.ts';

/** The kinds that a name in `boot.after` can refer to, in the order in which they are tried. */
const paths = new Map([
  [prefixOf(instances), ['spec', 'boot', 'after']],
  [prefixOf(instanceSets), ['spec', 'template', 'spec', 'boot', 'after']],
]);
const maxDependencies = 60;

/** Refuses a `boot.after` with which an instance would wait for itself. */
export const admitBootAfter: AdmissionRule = ({ kind, object, place, stored }, { store }) => {
  const own = paths.get(kind.prefix);
  if (own === undefined || object === undefined) return undefined;
  const names = readNames(object, own);
  if (names.length === 0 || isDeepStrictEqual(names, readNames(stored, own))) return undefined;
  const refuse = (problem: string): Error =>
    invalidObject(kind.served, place.name, [fieldCause.forbidden(own.join('.'), problem)]);
  // Two concurrent writes could each close a half of a cycle, so the write depends on all that it has read.
  const conditions: Condition[] = [];
  const read = (name: string): readonly string[] => {
    for (const [prefix, path] of paths) {
      const key = storageKey(prefix, { ...place, name });
      const entry = store.get(key);
      conditions.push({ key, revision: entry?.revision ?? 0 });
      if (entry !== undefined) return readNames(decodeStoredJson(entry.value), path);
    }
    return [];
  };
  const chains = new Map(names.map((name) => [name, [place.name, name]]));
  for (const [name, chain] of chains) {
    if (name === place.name) throw refuse(`it would be a cycle: ${chain.join(' after ')}`);
    if (chains.size > maxDependencies)
      throw refuse(`it has more than ${maxDependencies} direct and indirect dependencies`);
    for (const next of read(name)) if (!chains.has(next)) chains.set(next, [...chain, next]);
  }
  return { conditions };
};

function readNames(object: unknown, path: readonly string[]): readonly string[] {
  const names = valueAt(object, path);
  return Array.isArray(names) ? names.filter((name) => typeof name === 'string') : [];
}
