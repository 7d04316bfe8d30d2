import { mebibyte } from '../base/sizes.ts';

export const maxFileBytes = 3 * mebibyte;
/** The maximum nesting depth, which also applies after aliases are expanded. */
export const maxDepth = 100;

/** The size that a set of files may still grow to once their aliases are expanded, in characters. */
export interface ExpansionBudget {
  chars: number;
}

/** Limits alias expansion: with nested aliases, a few lines can describe a tree of billions of values. */
export function createExpansionBudget(textChars: number): ExpansionBudget {
  return { chars: 4 * mebibyte + 2 * textChars };
}

export function describeOversize(): string {
  return `it is larger than the limit of ${maxFileBytes / mebibyte} MiB`;
}
