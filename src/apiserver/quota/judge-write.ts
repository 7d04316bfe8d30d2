import { isDeepStrictEqual } from 'node:util';
import type { WriteOperation, StoredEntry } from '../../consensus/store/store.ts';
import type { ResourceKind } from '../registry/resource-kind.ts';
import type { ObjectPlace } from '../registry/storage-key.ts';
import type { JsonObject } from '../../base/json-object.ts';
import type { ComputeUse } from './compute-ledger.ts';
import type { QuotaMeasure } from './quota-resource.ts';
import { instancePrefix, profilePrefix } from './prefixes.ts';
import { claimOf, type UsageIndex } from './usage-index.ts';

export interface CountedWrite {
  readonly kind: ResourceKind;
  readonly place: ObjectPlace & { readonly namespace: string };
  readonly operation: WriteOperation & { readonly kind: 'put' };
  readonly object: JsonObject;
  /** What is there; absent on create. */
  readonly stored?: { readonly entry: StoredEntry; readonly object: JsonObject };
}

/** What one measure says before and after a write. */
export interface Difference {
  readonly before: number;
  readonly after: number;
  /** The write makes something that may have all of it, so that no sum can be told. */
  readonly isUnlimited: boolean;
  /**
   * The write has to be put in order with the others that count. Also where it adds nothing: who takes a limit from an
   * instance and who raises that of its profile may both think so.
   */
  readonly isCounted: boolean;
}

/** Pure but for the index, which it reads at one revision. */
export function compareUse(measure: QuotaMeasure, write: CountedWrite, usage: UsageIndex): Difference {
  const { kind, place, operation, stored } = write;
  const { namespace } = place;
  switch (measure.kind) {
    case 'count': {
      const before = usage.countOf(measure.prefix, namespace);
      return describe(before, Number(stored === undefined && kind.prefix === measure.prefix));
    }
    case 'bytes':
      return describe(usage.bytesOf(namespace), operation.value.length - (stored?.entry.value.length ?? 0));
    case 'cpu':
    case 'memory':
      return compareCompute(measure.kind, write, usage);
  }
}

function describe(before: number, more: number): Difference {
  return { before, after: before + more, isUnlimited: false, isCounted: more > 0 };
}

function compareCompute(
  resource: 'cpu' | 'memory',
  { kind, place: { name, namespace }, object, stored }: CountedWrite,
  usage: UsageIndex,
): Difference {
  const ledger = usage.computeOf(namespace);
  const { total } = ledger;
  const claim = claimOf(object);
  const isUnchanged = stored !== undefined && isDeepStrictEqual(claimOf(stored.object), claim);
  const claims = claimants.get(kind.prefix);
  if (claims === undefined || isUnchanged) return describe(total[resource], 0);
  const after: ComputeUse = ledger.totalWith({ kind: claims, name, claim });
  return {
    before: total[resource],
    after: after[resource],
    isUnlimited: after.unlimited[resource] > total.unlimited[resource],
    isCounted: true,
  };
}

const claimants: ReadonlyMap<string, 'instances' | 'profiles'> = new Map([
  [instancePrefix, 'instances'],
  [profilePrefix, 'profiles'],
]);
