import { createInterface } from 'node:readline/promises';
import { OperatorError } from '../../../base/operator-error.ts';

export interface ConfirmedFlags {
  readonly dataDir: string;
  readonly yes?: true;
}

/** Asks on the terminal; any other answer than "yes" ends the command. `--yes` is for scripts. */
export async function confirmOrAbort(
  explanation: string,
  { operation, yes }: { readonly operation: string; readonly yes: boolean },
): Promise<void> {
  console.error(explanation);
  if (yes) return;
  if (!process.stdin.isTTY) throw new OperatorError('stdin is not a terminal; pass --yes to confirm');
  using terminal = createInterface({ input: process.stdin, output: process.stderr });
  if ((await terminal.question('Do you want to proceed? (yes/no): ')).trim() === 'yes') return;
  throw new OperatorError(`${operation} operation aborted`);
}
