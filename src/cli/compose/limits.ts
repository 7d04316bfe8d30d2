import { mebibyte } from '../../base/sizes.ts';
import { DocumentError, type Place } from '../../documents/document-error.ts';

export const maxServices = 1_000;
/** Of a service, a volume and the like. */
export const maxNameChars = 253;
/** Of `${A:-${B:-…}}`. */
export const maxDefaultDepth = 32;
const maxProjectChars = 8 * mebibyte;
// By memory rather than by text: an empty variable is not small there.
export const variableChars = 64;
/** Of a port, a mount or another item of a service's key. */
export const itemChars = 128;
/** Of a command line or a quoted value. Linux passes a program no string of more than half of this. */
const maxValueChars = mebibyte / 4;

/** Counts text towards the limit of one project, and throws beyond it. */
export type Charge = (chars: number, place: Place) => void;

/** A few lines in which each variable repeats the previous one describe gigabytes, and so does a file that many services read. */
export function createCharge(): Charge {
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

export function checkValueLength(chars: number, place: Place): void {
  if (chars > maxValueChars)
    throw new DocumentError(place, `a value is longer than the limit of ${maxValueChars / 1024} KiB`);
}
