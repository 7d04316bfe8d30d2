import { format } from 'node:util';
import { sanitizeLines } from '../../base/sanitize-line.ts';

/** Commands print messages that quote tenants and guests. No such text may move the cursor or change the terminal's state. */
export function sanitizeConsoleOutput(output: Pick<Console, 'error' | 'log'>): void {
  for (const level of ['error', 'log'] as const) {
    const print = output[level].bind(output);
    output[level] = (...parts: unknown[]) => {
      print('%s', escapeLines(format(...parts)));
    };
  }
}

/** Prints the value of a setting. A program that reads it gets the exact text, which it may store again. */
export function printValue(
  value: string,
  output: Pick<NodeJS.WriteStream, 'isTTY' | 'write'> = process.stdout,
): void {
  output.write(`${output.isTTY ? escapeLines(value) : value}\n`);
}

function escapeLines(text: string): string {
  return text.split('\t').map(sanitizeLines).join('\t');
}
