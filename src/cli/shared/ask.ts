import { createInterface } from 'node:readline/promises';
import { UsageError } from '../../base/usage-error.ts';

/** Asks on the terminal, and returns true only for "yes". Without a terminal, throws an error that names the flag to pass. */
export async function confirm(question: string, insteadOfAnswer: string): Promise<boolean> {
  if (!process.stdin.isTTY)
    throw new UsageError(`stdin is not a terminal; to confirm, pass ${insteadOfAnswer}`);
  using terminal = createInterface({ input: process.stdin, output: process.stderr });
  return (await terminal.question(`${question} (yes/no): `)).trim() === 'yes';
}
