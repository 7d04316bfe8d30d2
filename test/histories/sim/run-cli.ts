// Runs `muster` inside this process, so that its waits use virtual time.
import { format } from 'node:util';

import { CommanderError } from 'commander';

import { UsageError } from '../../../src/base/usage-error.ts';
import { buildProgram } from '../../../src/cli/program/build-program.ts';
import { formatError } from '../../../src/cli/shared/format-error.ts';
import type { CommandResult } from '../world.ts';
import { findOwner, Owner } from './virtual-time.ts';

class Terminal extends Owner {
  output = '';
}

export function installTerminals(): void {
  const write = (text: string): boolean => {
    const owner = findOwner();
    if (owner instanceof Terminal) owner.output += text;
    return true;
  };
  console.log = console.error = (...words: unknown[]) => void write(`${format(...words)}\n`);
  for (const name of ['stdout', 'stderr'])
    Object.defineProperty(process, name, { value: { write, isTTY: false } });
  // Commands listen for signals, and a killed one does not stop listening.
  for (const name of ['on', 'once'] as const) {
    const listen = process[name].bind(process);
    Object.assign(process, {
      [name]: (event: string, listener: () => void) =>
        event.startsWith('SIG') ? process : listen(event, listener),
    });
  }
}

export function runCli(words: readonly string[], signal: AbortSignal): Promise<CommandResult> {
  const terminal = new Terminal();
  const { promise, resolve } = Promise.withResolvers<CommandResult>();
  const exit = (code: number | undefined): void => {
    terminal.kill();
    signal.removeEventListener('abort', kill);
    resolve({ code, output: terminal.output });
  };
  const kill = (): void => exit(undefined);
  signal.addEventListener('abort', kill);
  terminal.after(0, () => {
    buildProgram()
      .parseAsync(words, { from: 'user' })
      .then(
        () => exit(0),
        (error: unknown) => {
          if (error instanceof CommanderError) throw new Error(`muster ${words.join(' ')}: ${error.message}`);
          terminal.output += `muster: ${formatError(error)}\n`;
          exit(error instanceof UsageError ? 2 : 1);
        },
      );
  });
  return promise;
}
