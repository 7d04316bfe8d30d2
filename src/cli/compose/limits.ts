import { mebibyte } from '../../base/sizes.ts';
import { DocumentError, type SourceLocation } from '../../documents/document-error.ts';

export const maxServices = 1_000;
/** The longest name of a service, a volume and the like. */
export const maxNameChars = 253;
/** The deepest nesting of `${A:-${B:-…}}`. */
export const maxDefaultDepth = 32;
const maxProjectChars = 8 * mebibyte;
// The cost of one variable. It approximates memory use, not text length: an empty variable still takes memory.
export const variableCostChars = 64;
/** The cost of a port, a mount or another item of a service's key. */
export const itemCostChars = 128;
/** The longest command line or quoted value. Linux limits one argument of a program to half of this. */
const maxValueChars = mebibyte / 4;

/** Counts text towards the limit of one project, and throws beyond it. */
export type ChargeSizeBudget = (chars: number, place: SourceLocation) => void;

/**
 * Bounds expansion: a few variables that each repeat the previous one, or a file that many services read, can reach
 * gigabytes.
 */
export function createSizeBudget(): ChargeSizeBudget {
  let left = maxProjectChars;
  return (chars, place) => {
    left -= chars;
    if (left >= 0) return;
    const limit = `${maxProjectChars / mebibyte} MiB`;
    throw new DocumentError(
      place,
      `with its variables and aliases, the project grows larger than the limit of ${limit}`,
    );
  };
}

export function checkValueLength(chars: number, place: SourceLocation): void {
  if (chars > maxValueChars)
    throw new DocumentError(place, `a value is longer than the limit of ${maxValueChars / 1024} KiB`);
}
