import { formatBytes } from '../../api/formats/quantity.ts';
import { KeyedMutex } from '../../base/keyed-mutex.ts';
import type { Store, StoredEntry } from '../../consensus/store/store.ts';
import { followEntries } from '../registry/follow-prefix.ts';
import { decodeStoredJson } from '../schema/decode-json.ts';
import { type JsonObject, isJsonObject } from '../../base/json-object.ts';
import { nanosPerUnit, parseQuantity } from '../../api/formats/parse-quantity.ts';
import { findQuotaMeasure, type QuotaMeasure } from './quota-resource.ts';
import { imagePrefix, quotaPrefix, volumePrefix } from './prefixes.ts';
import { createUsageIndex, type UsageIndex } from './usage-index.ts';

export interface Quota {
  readonly name: string;
  readonly namespace: string;
  readonly entry: StoredEntry;
  readonly object: JsonObject;
  readonly limits: readonly QuotaLimit[];
}

export interface QuotaLimit {
  /** The resource name in the quota. */
  readonly name: string;
  readonly text: string;
  readonly hard: number;
  readonly measure: QuotaMeasure;
}

/** The existing quotas. In a namespace without one, a write costs only a map lookup. */
export interface Quotas {
  of(namespace: string): readonly Quota[];
  list(): Iterable<Quota>;
  readonly usage: UsageIndex;
  /** Serializes the counted writes of a namespace, which would otherwise conflict. */
  serially<T>(namespace: string, task: () => Promise<T>): Promise<T>;
  close(): void;
}

export function createQuotas(store: Store): Quotas {
  const known = new Map<string, Map<string, Quota>>();
  const turns = new KeyedMutex();
  let usage: UsageIndex | undefined;
  const put = (key: string, entry: StoredEntry | undefined): void => {
    const [namespace = '', name = ''] = key.slice(quotaPrefix.length).split('/');
    const quotas = known.get(namespace) ?? new Map<string, Quota>();
    if (entry === undefined) quotas.delete(name);
    else quotas.set(name, readQuota({ name, namespace }, entry));
    if (quotas.size === 0) known.delete(namespace);
    else known.set(namespace, quotas);
    if (known.size > 0) return;
    usage?.close();
    usage = undefined;
  };
  const close = followEntries(store, quotaPrefix, { clear: () => known.clear(), put });
  return {
    of: (namespace) => [...(known.get(namespace)?.values() ?? [])],
    *list() {
      for (const quotas of known.values()) yield* quotas.values();
    },
    get usage() {
      return (usage ??= createUsageIndex(store));
    },
    serially: (namespace, task) => turns.run(namespace, task),
    close() {
      close();
      usage?.close();
    },
  };
}

function readQuota(place: Pick<Quota, 'name' | 'namespace'>, entry: StoredEntry): Quota {
  const object = decodeStoredJson(entry.value) as JsonObject;
  return { ...place, entry, object, limits: readLimits(object) };
}

export function readLimits({ spec }: JsonObject): readonly QuotaLimit[] {
  const hard = isJsonObject(spec) ? spec['hard'] : undefined;
  if (!isJsonObject(hard)) return [];
  return Object.entries(hard).flatMap(([name, value]) => {
    const measure = findQuotaMeasure(name);
    const text = String(value);
    const nanos = parseQuantity(text);
    // Validation rejects both cases. An entry that another release accepted is ignored.
    if (measure === undefined || nanos === undefined) return [];
    const number = Number(nanos / nanosPerUnit) + Number(nanos % nanosPerUnit) / Number(nanosPerUnit);
    return [{ name, text, hard: number, measure }];
  });
}

export function formatUse({ kind }: QuotaMeasure, value: number): string {
  return kind === 'memory' || kind === 'storage' || kind === 'images' ? formatBytes(value) : String(value);
}

export function readUse(measure: QuotaMeasure, namespace: string, usage: UsageIndex): number {
  switch (measure.kind) {
    case 'count':
      return usage.countOf(measure.prefix, namespace);
    case 'bytes':
      return usage.bytesOf(namespace);
    case 'addresses':
    case 'containers':
    case 'machines':
    case 'processes':
    case 'cpu':
    case 'memory':
      return usage.computeOf(namespace).total[measure.kind];
    case 'storage':
      return usage.computeOf(namespace).total.storage + usage.sizeOf(volumePrefix, namespace);
    case 'images':
      return usage.sizeOf(imagePrefix, namespace);
  }
}

/** What `kubectl describe quota` shows. */
export function buildStatus(limits: readonly QuotaLimit[], useOf: (limit: QuotaLimit) => number): JsonObject {
  return {
    hard: Object.fromEntries(limits.map(({ name, text }) => [name, text])),
    used: Object.fromEntries(limits.map((limit) => [limit.name, formatUse(limit.measure, useOf(limit))])),
  };
}
