import assert from 'node:assert/strict';
import { openProgressLine, type ProgressLine } from '../../../src/cli/shared/progress-line.ts';

function show(isTTY: boolean, messages: readonly Parameters<ProgressLine['show']>[]): readonly string[] {
  const written: string[] = [];
  using line = openProgressLine({ isTTY, columns: 41, write: (text) => written.push(text) });
  for (const message of messages) line.show(...message);
  return written;
}

describe('cli/shared/progress-line', () => {
  it('draws a one-line progress bar on a terminal, and erases it at the end', () => {
    const lines = ['[##########          ] web: copying', 'x'.repeat(40), ''];
    assert.deepEqual(
      show(true, [['web: copying', { done: 1, total: 2 }], ['x'.repeat(99)]]),
      lines.map((line) => `\r\u001b[K${line}`),
    );
  });

  it('prints each progress change once if the output is a file', () => {
    assert.deepEqual(show(false, [['1 %'], ['1 %'], ['2 %']]), ['1 %\n', '2 %\n']);
  });

  it('draws no bar for a percentage in the text', () => {
    assert.equal(show(true, [['the pool is 90 % full']])[0], '\r\u001b[Kthe pool is 90 % full');
  });

  it('does not flood a file with the steps of a copy, whether or not they come as numbers', () => {
    const steps = Array.from({ length: 100 }, (_, done) => done);
    assert.deepEqual(
      show(
        false,
        steps.map((done) => [`${done}`, { done }]),
      ),
      ['0\n'],
    );
    assert.equal(
      show(
        false,
        steps.map((done) => [`${done}`]),
      ).length,
      8,
    );
  });
});
