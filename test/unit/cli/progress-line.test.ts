import assert from 'node:assert/strict';
import { openProgressLine } from '../../../src/cli/shared/progress-line.ts';

function show(isTTY: boolean, messages: readonly string[]): readonly string[] {
  const written: string[] = [];
  using line = openProgressLine({ isTTY, columns: 41, write: (text) => written.push(text) });
  for (const message of messages) line.show(message);
  return written;
}

describe('cli/shared/progress-line', () => {
  it('draws a one-line progress bar on a terminal, and erases it at the end', () => {
    const lines = ['[##########          ] web: 50 %', 'x'.repeat(40), ''];
    assert.deepEqual(
      show(true, ['web: 50 %', 'x'.repeat(99)]),
      lines.map((line) => `\r\u001b[K${line}`),
    );
  });

  it('prints each progress change once if the output is a file', () => {
    assert.deepEqual(show(false, ['1 %', '1 %', '2 %']), ['1 %\n', '2 %\n']);
  });
});
