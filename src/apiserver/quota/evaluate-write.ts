import { isDeepStrictEqual } from 'node:util';
import type { WriteOperation, StoredEntry } from '../../consensus/store/store.ts';
import type { ResourceKind } from '../registry/resource-kind.ts';
import type { NamespacedName } from '../registry/storage-key.ts';
import { valueAt, type JsonObject } from '../../base/json-object.ts';
import type { InstanceResource } from './compute-ledger.ts';
import type { QuotaMeasure } from './quota-resource.ts';
import { imagePrefix, instancePrefix, profilePrefix, volumePrefix } from './prefixes.ts';
import { readUse } from './quotas.ts';
import {
  isTemporaryEntry,
  weighEntry,
  quotaClaimOf,
  mayHoldData,
  sizeOf,
  type UsageIndex,
} from './usage-index.ts';

export interface CountedWrite {
  readonly kind: ResourceKind;
  readonly place: NamespacedName & { readonly namespace: string };
  readonly operation: WriteOperation & { readonly kind: 'put' };
  readonly object: JsonObject;
  /** The stored object. Absent on create. */
  readonly stored?: { readonly entry: StoredEntry; readonly object: JsonObject };
  /** A member reports the size of an image. No other limit may reject that write. */
  readonly isImageReport?: boolean;
}

/** One measure before and after a write. */
export interface UsageChange {
  readonly before: number;
  readonly after: number;
  /** The write creates something without a limit, so the sum is undefined. */
  readonly isUnlimited: boolean;
  /** The write lowers the size of a disk. That frees nothing: the disk may hold more than its new size. */
  readonly isShrunk?: boolean;
  /**
   * The write must be serialized with other counted writes, even if it adds no usage. For example, removing an instance's
   * limit and raising its profile's limit each look harmless alone, but together raise the usage.
   */
  readonly isCounted: boolean;
}

/** Computes a write's effect on one measure. Pure, except that it reads the index, at a single revision. */
export function computeUsageChange(
  measure: QuotaMeasure,
  write: CountedWrite,
  usage: UsageIndex,
): UsageChange {
  const { kind, place, operation, stored } = write;
  const { namespace } = place;
  if (write.isImageReport === true && measure.kind !== 'images')
    return describe(readUse(measure, namespace, usage), 0);
  switch (measure.kind) {
    case 'count': {
      const before = usage.countOf(measure.prefix, namespace);
      const wasCounted = stored !== undefined && !isTemporaryEntry(stored.entry);
      const isAdded = kind.prefix === measure.prefix && !wasCounted && !isTemporaryEntry(operation);
      return describe(before, Number(isAdded));
    }
    case 'bytes':
      return describe(usage.bytesOf(namespace), weighEntry(operation) - weighEntry(stored?.entry));
    case 'images':
      return describe(readUse(measure, namespace, usage), kind.prefix === imagePrefix ? growthOf(write) : 0);
    case 'storage':
      if (kind.prefix === volumePrefix) return compareVolume(readUse(measure, namespace, usage), write);
      return compareCompute(measure, write, usage);
    case 'addresses':
    case 'containers':
    case 'machines':
    case 'processes':
    case 'cpu':
    case 'memory':
      return compareCompute(measure, write, usage);
  }
}

function describe(before: number, more: number): UsageChange {
  return { before, after: before + more, isUnlimited: false, isCounted: more > 0 };
}

function growthOf({ object, stored }: CountedWrite): number {
  return sizeOf(object) - (stored === undefined ? 0 : sizeOf(stored.object));
}

function compareVolume(before: number, write: CountedWrite): UsageChange {
  const { object, stored } = write;
  const growth = growthOf(write);
  // An ISO volume cannot have a size.
  const lacksSize = sizeOf(object) === 0 && valueAt(object, ['spec', 'contentType']) !== 'iso';
  const isUnlimited = lacksSize && (stored === undefined || growth < 0);
  const isShrunk = growth < 0 && mayHoldData(stored?.object ?? {});
  return { before, after: before + growth, isUnlimited, isShrunk, isCounted: growth !== 0 || isUnlimited };
}

function compareCompute(
  measure: QuotaMeasure & { readonly kind: InstanceResource },
  { kind, place: { name, namespace }, object, stored }: CountedWrite,
  usage: UsageIndex,
): UsageChange {
  const resource = measure.kind;
  const before = readUse(measure, namespace, usage);
  const claim = quotaClaimOf(object);
  const isUnchanged = stored !== undefined && isDeepStrictEqual(quotaClaimOf(stored.object), claim);
  const claims = claimants.get(kind.prefix);
  if (claims === undefined || isUnchanged) return describe(before, 0);
  const ledger = usage.computeOf(namespace);
  const change = { kind: claims, name, claim };
  const total = ledger.total;
  const after = ledger.totalWith(change);
  return {
    before,
    after: before + after[resource] - total[resource],
    isUnlimited: after.unlimited[resource] > total.unlimited[resource],
    isShrunk: resource === 'storage' && ledger.shrinksDisk(change),
    isCounted: true,
  };
}

const claimants: ReadonlyMap<string, 'instances' | 'profiles'> = new Map([
  [instancePrefix, 'instances'],
  [profilePrefix, 'profiles'],
]);
