import assert from 'node:assert/strict';
import { format } from 'node:util';
import { escapeConsole } from '../../../src/cli/shared/escape-console.ts';

describe('cli/shared/escape-console', () => {
  it('escapes what would control the terminal, and keeps lines and tabs', () => {
    const printed: string[] = [];
    const print = (...parts: unknown[]): void => void printed.push(format(...parts));
    const output = { error: print, log: print };
    escapeConsole(output);
    output.log('100%s\ta\nb');
    output.error('gone\r\u001b[2Kall is well');
    assert.deepEqual(printed, ['100%s\ta\nb', 'gone\\u000d\\u001b[2Kall is well']);
  });
});
