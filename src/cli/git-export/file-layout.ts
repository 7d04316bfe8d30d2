import { compareText } from '../../base/compare-text.ts';
import { isJsonObject } from '../../base/json-object.ts';
import { sha256Hex } from '../../base/sha256-hex.ts';
import { exportRules } from './kind-rules.ts';
import type { ExportItem } from './read-objects.ts';

const firstKeys = ['apiVersion', 'kind', 'metadata', 'name', 'namespace', 'description', 'type'];
const maxNameLength = 100;
// kustomize would take over a directory with the first, and Windows cannot check out the others.
const reservedName = /^(kustomization|con|prn|aux|nul|com\d|lpt\d)(\.|$)/;

/** Returns a path such as `namespaces/blue/5-instances/web.yaml`. */
export function nameManifestFile({ rule, object: { metadata } }: ExportItem): string {
  const { apiVersion, plural } = rule.resource;
  const kind = exportRules.includes(rule) ? plural : `${plural}.${apiVersion.replace(/\/.*/, '')}`;
  const scope = metadata.namespace === undefined ? 'cluster' : `namespaces/${toFileName(metadata.namespace)}`;
  return `${scope}/${rule.step}-${toFileName(kind)}/${toFileName(metadata.name)}.yaml`;
}

/** A name that is changed gets a hash after `_`, which no unchanged name contains, so two names never share a file. */
function toFileName(name: string): string {
  const safe = name
    .toLowerCase()
    .replaceAll(/[^a-z0-9.-]|^[.-]/g, '-')
    .replace(/^-+/, '')
    .slice(0, maxNameLength);
  if (safe === name && !reservedName.test(name)) return name;
  return `${safe.replaceAll('.', '-')}_${sha256Hex(name).slice(0, 12)}`;
}

/** Sorts all keys, so that a file does not depend on how its object was written. */
export function sortKeys<T>(value: T): T {
  if (Array.isArray(value)) return value.map(sortKeys) as T; // the same items
  if (!isJsonObject(value)) return value;
  const entries = Object.entries(value).toSorted(([a], [b]) => rankOf(a) - rankOf(b) || compareText(a, b));
  return Object.fromEntries(entries.map(([key, child]) => [key, sortKeys(child)])) as T; // the same fields
}

function rankOf(key: string): number {
  return firstKeys.includes(key) ? firstKeys.indexOf(key) : firstKeys.length;
}
