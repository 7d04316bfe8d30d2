/** The user's input is wrong: a command line, a file that it names, or an LXD key. `muster` exits with code 2. */
export class UsageError extends Error {
  override readonly name = 'UsageError';
}
