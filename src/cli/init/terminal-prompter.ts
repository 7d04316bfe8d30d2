import { createInterface, type Interface } from 'node:readline/promises';
import { readSecret } from '../../base/read-secret.ts';
import type { Prompter, TextOptions } from './prompter.ts';
import { UsageError } from '../../base/usage-error.ts';

/** Prompts like LXD: the question shows the default, and an invalid answer is explained and asked again. */
export function openTerminalPrompter(): Prompter & Disposable {
  const ended = new AbortController();
  const held: { terminal?: Interface | undefined } = {};

  function open(): Interface {
    const terminal = createInterface({ input: process.stdin, output: process.stderr });
    held.terminal = terminal;
    // Without this, the end of a piped input would leave the question waiting forever.
    terminal.once('close', () => {
      if (held.terminal === terminal) ended.abort(new UsageError('there was no answer; nothing was changed'));
    });
    return terminal;
  }

  /** Closes the prompt's reader. Two readers of one terminal would steal each other's input, and this one echoes it. */
  function close(): void {
    const { terminal } = held;
    held.terminal = undefined;
    terminal?.close();
  }

  async function ask(question: string): Promise<string> {
    try {
      const terminal = held.terminal ?? open();
      return (await terminal.question(question, { signal: ended.signal })).trim();
    } catch (error) {
      throw ended.signal.aborted ? (ended.signal.reason as Error) : error;
    }
  }

  async function text(question: string, { byDefault, check }: TextOptions = {}): Promise<string> {
    for (;;) {
      const hint = byDefault === undefined || byDefault === '' ? '' : ` [default=${byDefault}]`;
      const answer = (await ask(`${question}${hint}: `)) || (byDefault ?? '');
      const problem = answer === '' && byDefault !== '' ? 'an answer is required' : await check?.(answer);
      if (problem === undefined) return answer;
      console.error(`That failed: ${problem}`);
    }
  }

  return {
    text,
    async secret(question) {
      close();
      return readSecret(question);
    },
    async yesNo(question, byDefault) {
      const check = (answer: string): string | undefined =>
        /^(yes|y|no|n)$/i.test(answer) ? undefined : 'answer yes or no';
      const answer = await text(`${question} (yes/no)`, { byDefault: byDefault ? 'yes' : 'no', check });
      return answer.toLowerCase().startsWith('y');
    },
    report: (line) => {
      console.error(line);
    },
    [Symbol.dispose]: close,
  };
}
