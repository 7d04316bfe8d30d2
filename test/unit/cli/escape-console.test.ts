import assert from 'node:assert/strict';
import { format } from 'node:util';
import { sanitizeConsoleOutput, printValue } from '../../../src/cli/shared/sanitize-console.ts';

describe('cli/shared/escape-console', () => {
  it('escapes what would control the terminal, and keeps lines and tabs', () => {
    const printed: string[] = [];
    const print = (...parts: unknown[]): void => void printed.push(format(...parts));
    const output = { error: print, log: print };
    sanitizeConsoleOutput(output);
    output.log('100%s\ta\nb');
    output.error('gone\r\u001b[2Kall is well');
    assert.deepEqual(printed, ['100%s\ta\nb', 'gone\\u000d\\u001b[2Kall is well']);
  });

  it('prints a value exactly for a program, and escaped for a terminal', () => {
    const printed: unknown[] = [];
    for (const isTTY of [false, true])
      printValue('a\r\nb\u200cc', { isTTY, write: (text: unknown) => printed.push(text) > 0 });
    assert.deepEqual(printed, ['a\r\nb\u200cc\n', 'a\\u000d\nb\\u200cc\n']);
  });
});
