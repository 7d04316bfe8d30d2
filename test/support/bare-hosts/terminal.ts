import assert from 'node:assert/strict';
import { once } from 'node:events';
import { stripVTControlCharacters } from 'node:util';

import { quoteForShell } from '../../../src/base/quote-for-shell.ts';
import { eventually } from '../eventually.ts';
import type { BareHost } from './bare-host.ts';

const timeoutMs = 180_000;

/** A command that somebody has typed on a host, and whose questions they answer. */
export function openTerminal(host: BareHost, command: string) {
  const child = host.spawn(`exec script -qefc ${quoteForShell(command)} /dev/null`);
  const ended = once(child, 'close') as Promise<[number | null]>;
  const screen = { text: '', read: 0 };
  child.stdout
    .setEncoding('utf8')
    .on('data', (chunk: string) => (screen.text += stripVTControlCharacters(chunk)));
  child.stdin.on('error', () => undefined);

  /** The next that is shown like this. */
  async function expect(pattern: RegExp): Promise<RegExpExecArray> {
    const look = () => pattern.exec(screen.text.slice(screen.read));
    await eventually(`${pattern.source} on ${host.name}`, timeoutMs, () => {
      assert(look() !== null || child.exitCode !== null, screen.text);
      return Promise.resolve();
    });
    const found = look() ?? assert.fail(`it has ended without ${pattern.source}:\n${screen.text}`);
    screen.read += found.index + found[0].length;
    return found;
  }

  return {
    expect,
    async answer(question: RegExp, answer = ''): Promise<void> {
      await expect(new RegExp(`${question.source}.*: `));
      child.stdin.write(`${answer}\r`);
    },
    interrupt: (): Promise<unknown> => {
      child.stdin.write('\x03');
      return ended;
    },
    /** Expects success; answers all that was shown. */
    async finish(): Promise<string> {
      const [code] = await ended;
      assert.equal(code, 0, `${command} on ${host.name}:\n${screen.text}`);
      return screen.text;
    },
  };
}
