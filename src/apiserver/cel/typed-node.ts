import type { CelType } from './cel-type.ts';
import type { CelValue } from './cel-value.ts';
import type { Overload } from './overload.ts';

export type FoldKind =
  'all' | 'exists' | 'existsOne' | 'filter' | 'map' | 'transformList' | 'transformMap' | 'transformMapEntry';

/** A type-checked expression: every name is resolved, and every call has its candidate overloads. */
export type TypedNode = { readonly type: CelType } & (
  | { readonly kind: 'constant'; readonly value: CelValue }
  | { readonly kind: 'variable'; readonly name: string }
  | {
      readonly kind: 'select';
      readonly operand: TypedNode;
      readonly field: string;
      readonly mode: SelectMode;
    }
  | {
      readonly kind: 'index';
      readonly operand: TypedNode;
      readonly key: TypedNode;
      readonly isOptional: boolean;
    }
  | {
      readonly kind: 'call';
      readonly name: string;
      readonly overloads: readonly Overload[];
      readonly args: readonly TypedNode[];
    }
  | { readonly kind: 'list'; readonly items: readonly TypedItem[] }
  | { readonly kind: 'map'; readonly entries: readonly TypedEntry[] }
  | { readonly kind: 'and' | 'or'; readonly left: TypedNode; readonly right: TypedNode }
  | {
      readonly kind: 'conditional';
      readonly condition: TypedNode;
      readonly yes: TypedNode;
      readonly no: TypedNode;
    }
  | Fold
  /** Binds a value to a name. In the modes `map` and `flatMap`, the body runs only if the optional value is present. */
  | {
      readonly kind: 'bind';
      readonly mode: 'flatMap' | 'map' | 'plain';
      readonly name: string;
      readonly value: TypedNode;
      readonly body: TypedNode;
    }
);

export type SelectMode = 'optional' | 'test' | 'value';

export interface TypedItem {
  readonly value: TypedNode;
  readonly isOptional: boolean;
}

export interface TypedEntry {
  readonly key: TypedNode;
  readonly value: TypedNode;
  readonly isOptional: boolean;
}

/** A macro that iterates over a list or map. */
export interface Fold {
  readonly kind: 'fold';
  readonly type: CelType;
  readonly fold: FoldKind;
  readonly range: TypedNode;
  /** The first variable: a list's item, or its index if there is a second variable; a map's key. */
  readonly first: string;
  readonly second?: string;
  /** The condition or filter. */
  readonly predicate?: TypedNode;
  /** The transformation of an item. */
  readonly body?: TypedNode;
}
