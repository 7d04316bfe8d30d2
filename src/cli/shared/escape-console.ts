import { format } from 'node:util';
import { plainLines } from '../../base/plain-line.ts';

/** Commands print messages that quote tenants and guests. No such text may move the cursor or change the terminal's state. */
export function escapeConsole(output: Pick<Console, 'error' | 'log'>): void {
  for (const level of ['error', 'log'] as const) {
    const print = output[level].bind(output);
    output[level] = (...parts: unknown[]) => {
      print(
        '%s',
        format(...parts)
          .split('\t')
          .map(plainLines)
          .join('\t'),
      );
    };
  }
}
