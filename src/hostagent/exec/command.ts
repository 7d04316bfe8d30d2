/** A program to run to completion, without a shell. */
export interface Command {
  readonly program: string;
  readonly args: readonly string[];
  readonly input?: CommandInput;
  /** The process group is killed after this time. `Infinity` disables the timeout. */
  readonly timeoutMs?: number;
  /** The timeout starts again if the command has made progress. That is the default from `stallTimeoutMs` on. */
  readonly isRenewed?: boolean;
  /** The program has its own children to stop, so it is asked to exit before it is killed. */
  readonly isSession?: true;
  /** More output is an error, because truncated output cannot be parsed. */
  readonly outputLimitBytes?: number;
}

export type CommandInput =
  | { readonly kind: 'text'; readonly text: string }
  /** The broker opens the file, so the program itself needs no permission on the path. */
  | { readonly kind: 'file'; readonly path: string };

/** Runs commands outside this process, whose size would make each spawn slow. */
export interface CommandRunner {
  /**
   * Returns standard output. Throws a `HostError` unless the command exits with 0. If the signal aborts, kills the
   * command and throws the signal's reason.
   */
  run(command: Command, signal: AbortSignal): Promise<string>;
}

export const defaultTimeoutMs = 30_000;
export const defaultOutputLimitBytes = 4 * 1024 * 1024;

/** The timeout of work that grows with the data, which fails only after this long without progress. */
export const stallTimeoutMs = 10 * 60_000;

export function hasStallTimeout({ timeoutMs = 0, isRenewed }: Command): boolean {
  return isRenewed ?? timeoutMs >= stallTimeoutMs;
}

export function describeCommand({ program, args }: Pick<Command, 'args' | 'program'>): string {
  return [program, ...args].map((word) => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word}'`)).join(' ');
}
