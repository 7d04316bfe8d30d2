import type { CelValue } from './cel-value.ts';

/** The variables in scope, innermost first. */
export interface Scope {
  readonly name: string;
  readonly value: CelValue;
  readonly outer?: Scope | undefined;
}
