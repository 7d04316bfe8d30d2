import { type CelType, celTypes, formatType, isDyn } from './cel-type.ts';

/** A CEL value at runtime: an int is a bigint, a double is a number, and a list is an array. CEL's own types have classes. */
export type CelValue =
  | CelDuration
  | CelMap
  | CelOpaque
  | CelOptional
  | CelTimestamp
  | CelTypeValue
  | CelUint
  | Uint8Array
  | bigint
  | boolean
  | number
  | string
  | null
  | readonly CelValue[];

export class CelUint {
  readonly value: bigint;

  constructor(value: bigint) {
    this.value = value;
  }
}

/** A timestamp, in nanoseconds since 1970. */
export class CelTimestamp {
  readonly nanos: bigint;

  constructor(nanos: bigint) {
    this.nanos = nanos;
  }
}

/** A duration, in nanoseconds. */
export class CelDuration {
  readonly nanos: bigint;

  constructor(nanos: bigint) {
    this.nanos = nanos;
  }
}

export class CelOptional {
  /** The optional's value, or undefined if it has none. */
  readonly value: CelValue | undefined;

  constructor(value: CelValue | undefined) {
    this.value = value;
  }
}

export const emptyOptional = new CelOptional(undefined);

export class CelTypeValue {
  readonly type: CelType;

  constructor(type: CelType) {
    this.type = type;
  }

  /** All lists have the same runtime type, whatever their elements. So do all maps. */
  get typeName(): string {
    const { type } = this;
    return type.kind === 'list' || type.kind === 'map' || type.kind === 'type' ? type.kind : formatType(type);
  }
}

/** A value of a type that a library adds, such as a quantity or an IP address. */
export abstract class CelOpaque {
  abstract readonly typeName: string;
  abstract equals(other: CelOpaque): boolean;
}

/** A map, or an object with fields. Its values may be created lazily. */
export abstract class CelMap {
  abstract readonly size: number;
  abstract keys(): Iterable<CelValue>;
  abstract get(key: CelValue): CelValue | undefined;
}

/** A map that an expression created. */
export class CelConstructedMap extends CelMap {
  readonly #entries: ReadonlyMap<string, readonly [CelValue, CelValue]>;

  constructor(entries: Iterable<readonly [CelValue, CelValue]>) {
    super();
    this.#entries = new Map([...entries].map((entry) => [canonicalMapKey(entry[0]), entry]));
  }

  get size(): number {
    return this.#entries.size;
  }

  *keys(): Iterable<CelValue> {
    for (const [key] of this.#entries.values()) yield key;
  }

  get(key: CelValue): CelValue | undefined {
    return this.#entries.get(canonicalMapKey(key))?.[1];
  }
}

/** Numbers of different types are the same key when they are equal. */
export function canonicalMapKey(key: CelValue): string {
  if (typeof key === 'string') return `s${key}`;
  if (typeof key === 'boolean') return `b${key}`;
  if (typeof key === 'bigint') return `n${key}`;
  if (key instanceof CelUint) return `n${key.value}`;
  if (typeof key === 'number') return Number.isInteger(key) ? `n${BigInt(key)}` : `d${key}`;
  return 'x';
}

export function typeOf(value: CelValue): CelType {
  if (value === null) return celTypes.null;
  switch (typeof value) {
    case 'string':
      return celTypes.string;
    case 'bigint':
      return celTypes.int;
    case 'number':
      return celTypes.double;
    case 'boolean':
      return celTypes.bool;
    default:
      return typeOfObject(value);
  }
}

function typeOfObject(value: Exclude<CelValue, bigint | boolean | number | string | null>): CelType {
  if (value instanceof CelUint) return celTypes.uint;
  if (value instanceof Uint8Array) return celTypes.bytes;
  if (value instanceof CelTimestamp) return celTypes.timestamp;
  if (value instanceof CelDuration) return celTypes.duration;
  if (value instanceof CelOptional) return { kind: 'optional', of: celTypes.dyn };
  if (value instanceof CelTypeValue) return { kind: 'type', of: celTypes.dyn };
  if (value instanceof CelOpaque) return { kind: 'opaque', name: value.typeName };
  if (value instanceof CelMap) return { kind: 'map', key: celTypes.dyn, value: celTypes.dyn };
  return { kind: 'list', element: celTypes.dyn };
}

/** Whether the value is a valid argument for a parameter of this type. The contents of lists and maps are not checked. */
export function hasType(value: CelValue, type: CelType): boolean {
  if (type.kind === 'variable' || isDyn(type)) return true;
  const own = typeOf(value);
  if (type.kind === 'basic' || type.kind === 'opaque') return formatType(own) === type.name;
  return own.kind === (type.kind === 'object' ? 'map' : type.kind);
}

/** Returns the number of characters, bytes, items or entries, or 1 for a scalar. */
export function sizeOf(value: CelValue): number {
  if (typeof value === 'string' || value instanceof Uint8Array) return value.length;
  if (value instanceof CelMap) return value.size;
  return Array.isArray(value) ? value.length : 1;
}
