import { instances, storageVolumes } from '../../api/generated/resources.ts';
import { musterGroup } from '../../api/meta.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { asObject, valueAt } from '../../base/json-object.ts';
import { sha256Hex } from '../../base/sha256-hex.ts';
import { fieldCause, invalidObject } from '../schema/field-cause.ts';
import type { AdmissionRule } from './admission-rule.ts';

const plurals = new Set([instances.plural, storageVolumes.plural]);
const requests = [
  { name: 'rebuild', asked: ['spec', 'rebuild'], done: ['status', 'rebuilt'] },
  { name: 'restore', asked: ['spec', 'restore', 'request'], done: ['status', 'restored', 'request'] },
];
/** A time that is further ahead comes from a wrong clock, and must not block all later requests. */
const maxAheadMs = 60_000;
/** The tolerated skew between a client's clock and the member's. */
const maxBehindMs = 5_000;

/** Any change of these fields erases a disk. Rejects an older value, as from a manifest saved before the last such change. */
export const admitStaleRequest: AdmissionRule = ({ kind: { served }, object, stored, place }, { clock }) => {
  if (served.group !== musterGroup || !plurals.has(served.plural)) return undefined;
  const causes = requests.flatMap(({ name, asked, done }) => {
    const wanted = valueAt(object, asked);
    const { what, sinceMs } = findBeginning(
      name,
      valueAt(stored, done),
      valueAt(stored, ['metadata', 'creationTimestamp']),
    );
    const isStale = readTimeMs(wanted) < sinceMs && sinceMs < clock.now() + maxAheadMs;
    if (!isStale || wanted === valueAt(stored, asked)) return [];
    const problem =
      `it is older than ${what}, and would erase newer data; remove spec.${name} to keep the disk, or ` +
      `use the current time to ${name} it again (if it is the current time, your clock is behind)`;
    return [fieldCause.invalid(asked.join('.'), wanted, problem)];
  });
  if (causes.length > 0) throw invalidObject(served, place.name, causes);
  return undefined;
};

const maxRemembered = 100;

/**
 * Rejects a rebuild or restore request that was used before, as a Git revert would bring back. A request need not be a
 * timestamp, so each value is remembered when it is replaced.
 */
export const admitRepeatedRequest: AdmissionRule = ({ kind: { served }, object, stored, place }) => {
  if (
    served.group !== musterGroup ||
    !plurals.has(served.plural) ||
    object === undefined ||
    stored === undefined
  )
    return undefined;
  const before = stored as unknown as Instance; // a volume has a subset of these fields
  const after = object as unknown as Instance; // a volume has a subset of these fields
  // A Transfer holds the object, and writes a new request for each pass.
  if ((before.spec.hold ?? after.spec.hold) !== undefined) return undefined;
  const past = before.status?.pastRequests ?? [];
  const replaced: string[] = [];
  for (const [name, done] of [
    ['rebuild', 'rebuilt'],
    ['restore', 'restored'],
  ] as const) {
    const [old, next, last] = [before.spec[name], after.spec[name], before.status?.[done]].map(hashRequest);
    if (old === next) continue;
    if (old !== undefined) replaced.push(old);
    if (next === undefined || next === last || !past.includes(next)) continue;
    const problem =
      `it had this value before, as after a Git revert, and would erase newer data; remove spec.${name} to keep ` +
      `the disk, or use a new ${name === 'restore' ? 'spec.restore.request' : 'value'} to ${name} it again`;
    throw invalidObject(served, place.name, [fieldCause.forbidden(`spec.${name}`, problem)]);
  }
  if (replaced.length === 0) return undefined;
  const pastRequests = [...new Set([...past, ...replaced])].slice(-maxRemembered);
  return { object: { ...object, status: { ...asObject(object['status']), pastRequests } } };
};

function hashRequest(value: Instance['spec']['rebuild' | 'restore']): string | undefined {
  const parts = typeof value === 'object' ? [value.snapshot, value.request] : value;
  return parts && sha256Hex(JSON.stringify(parts)).slice(0, 10);
}

/**
 * An object from a rename, a copy or an import has no previous request, but users may still have the original's manifest.
 * So compare with its creation time.
 */
function findBeginning(name: string, last: unknown, created: unknown): { what: string; sinceMs: number } {
  return Number.isNaN(readTimeMs(last))
    ? { what: `this object, created ${String(created)}`, sinceMs: readTimeMs(created) - maxBehindMs }
    : { what: `the last ${name}, at ${String(last)}`, sinceMs: readTimeMs(last) };
}

/** Returns NaN unless the text is a timestamp, because other values have no order. `Date.parse` alone accepts even "2". */
function readTimeMs(text: unknown): number {
  return typeof text === 'string' && /^\d{4}-\d\d-\d\dT/.test(text) ? Date.parse(text) : NaN;
}
