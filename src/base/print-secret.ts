import { fchmodSync, fstatSync } from 'node:fs';

const standardOutput = 1;

/** The one way to print a key, a token or a Secret. A shell creates the file of `>FILE` readable for everyone. */
export function printSecret(text: string): void {
  makeOutputPrivate();
  process.stdout.write(text);
}

/** Takes all rights from the group and from others if the descriptor is a regular file. Call it before writing. */
export function makeOutputPrivate(descriptor = standardOutput): void {
  const stats = fstatSync(descriptor);
  if (!stats.isFile() || (stats.mode & 0o077) === 0) return;
  try {
    fchmodSync(descriptor, stats.mode & 0o700);
  } catch (cause) {
    throw new Error(
      'the output is secret, and its file cannot be made private; redirect it to a file of your own',
      {
        cause,
      },
    );
  }
}
