import {
  CelDuration,
  CelMap,
  CelOpaque,
  CelOptional,
  CelTimestamp,
  CelTypeValue,
  CelUint,
  type CelValue,
  canonicalMapKey,
} from './cel-value.ts';

type List = readonly CelValue[];

/** Returns what identifies a list item: the whole item in a set, or its keys in a list map. */
type Identity = (item: CelValue) => CelValue;

const identities = new WeakMap<List, Identity>();

/** Lists that a schema declares as sets or as maps by key: their order does not matter. */
export function markUnordered(list: List, identity: Identity): List {
  identities.set(list, identity);
  return list;
}

/** Values of different types are unequal, except for numbers, which are compared by value. */
export function isEqual(left: CelValue, right: CelValue): boolean {
  const order = compareNumbers(left, right);
  if (order !== undefined) return order === 0;
  if (typeof left !== 'object' || left === null) return left === right;
  if (typeof right !== 'object' || right === null) return false;
  return isEqualObject(left, right);
}

type ObjectValue = Extract<CelValue, object>;

function isEqualObject(left: ObjectValue, right: ObjectValue): boolean {
  if (Array.isArray(left)) return Array.isArray(right) && isEqualList(left, right as readonly CelValue[]);
  if (left instanceof CelMap) return right instanceof CelMap && isEqualMap(left, right);
  if (left instanceof Uint8Array) return right instanceof Uint8Array && Buffer.compare(left, right) === 0;
  if (!(left instanceof CelOptional)) return isEqualScalar(left, right);
  if (!(right instanceof CelOptional)) return false;
  if (left.value === undefined || right.value === undefined) return left.value === right.value;
  return isEqual(left.value, right.value);
}

function isEqualScalar(left: ObjectValue, right: ObjectValue): boolean {
  if (left instanceof CelTimestamp) return right instanceof CelTimestamp && left.nanos === right.nanos;
  if (left instanceof CelDuration) return right instanceof CelDuration && left.nanos === right.nanos;
  if (left instanceof CelTypeValue) return right instanceof CelTypeValue && left.typeName === right.typeName;
  if (!(left instanceof CelOpaque) || !(right instanceof CelOpaque)) return false;
  return left.typeName === right.typeName && left.equals(right);
}

function isEqualList(left: readonly CelValue[], right: readonly CelValue[]): boolean {
  if (left.length !== right.length) return false;
  if (identities.has(left)) {
    const index = new ItemIndex(right);
    return left.every((item) => index.find(item) !== undefined);
  }
  return left.every((item, index) => isEqual(item, right[index] ?? null));
}

function isEqualMap(left: CelMap, right: CelMap): boolean {
  if (left.size !== right.size) return false;
  for (const key of left.keys()) {
    const one = left.get(key);
    const other = right.get(key);
    if (one === undefined || other === undefined || !isEqual(one, other)) return false;
  }
  return true;
}

/** Undefined unless both are numbers; NaN when they have no order. */
export function compareNumbers(left: CelValue, right: CelValue): number | undefined {
  const a = numberOf(left);
  const b = numberOf(right);
  if (a === undefined || b === undefined) return undefined;
  if (Number.isNaN(a) || Number.isNaN(b)) return Number.NaN;
  // JavaScript compares a bigint with a number exactly.
  return a < b ? -1 : Number(a > b);
}

function numberOf(value: CelValue): bigint | number | undefined {
  if (typeof value === 'bigint' || typeof value === 'number') return value;
  return value instanceof CelUint ? value.value : undefined;
}

/** Finds equal items without comparing all pairs, because lists come from clients and may be long. */
class ItemIndex {
  readonly #byText = new Map<string, CelValue[]>();

  constructor(items: readonly CelValue[]) {
    for (const identity of items) {
      const text = textOf(identity);
      const twins = this.#byText.get(text);
      if (twins === undefined) this.#byText.set(text, [identity]);
      // `find` returns the first of several equal items, so the others need not be stored.
      else if (!twins.some((twin) => isEqual(twin, identity))) twins.push(identity);
    }
  }

  /** The first identity that is equal to this one. */
  find(identity: CelValue): CelValue | undefined {
    return this.#byText.get(textOf(identity))?.find((twin) => isEqual(twin, identity));
  }
}

/** A hash key: equal values have equal texts. The few unequal values that share a text are then compared directly. */
function textOf(value: CelValue): string {
  if (value === null) return 'null';
  if (value instanceof CelTimestamp || value instanceof CelDuration) return `t${value.nanos}`;
  if (value instanceof Uint8Array) return `y${Buffer.from(value).toString('base64')}`;
  if (value instanceof CelOptional) return value.value === undefined ? 'o' : `o${textOf(value.value)}`;
  if (value instanceof CelMap) {
    const members = [...value.keys()].map((key) => `${textOf(key)}:${textOf(value.get(key) ?? null)}`);
    return JSON.stringify(members.toSorted());
  }
  if (!Array.isArray(value)) return canonicalMapKey(value);
  const items = (value as List).map(textOf);
  return JSON.stringify(identities.has(value as List) ? items.toSorted() : items);
}

/**
 * Implements `+` for lists. Sets are united, and list maps are merged by key, with right items replacing left ones in place,
 * so that rules can express what an update adds. All other lists are concatenated.
 */
export function concatLists(left: List, right: List): List {
  const identity = identities.get(left);
  if (identity === undefined) return [...left, ...right];
  const byIdentity = new Map<CelValue, CelValue>();
  const keys = right.map((item) => {
    const key = identity(item);
    if (!byIdentity.has(key)) byIdentity.set(key, item);
    return key;
  });
  const inLeft = new ItemIndex(left.map(identity));
  const inRight = new ItemIndex(keys);
  const kept = left.map((item) => {
    const twin = inRight.find(identity(item));
    return twin === undefined ? item : (byIdentity.get(twin) ?? item);
  });
  const added = right.filter((_item, index) => inLeft.find(keys[index] ?? null) === undefined);
  return markUnordered([...kept, ...added], identity);
}
