import { isOutOfSpace } from '../exec/command-error.ts';

const hostTrouble =
  /no space left|quota exceeded|cannot allocate|out of memory|too many open files|input\/output error|cannot exec|command not found/i;

/** Whether a program's error output points to a problem of the host and not of the image, so that a retry can succeed. */
export function isHostFailure(stderr: string): boolean {
  return isOutOfSpace(stderr) || hostTrouble.test(stderr);
}
