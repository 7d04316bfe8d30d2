import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';

import { tryCommand } from '../../../scripts/lab/run-command.ts';
import type { Step } from './parse-commands.ts';
import type { Page } from './parse-page.ts';

export interface Terminal {
  /** A new one, in which the reader's files come to lie. */
  readonly directory: string;
  readonly env: NodeJS.ProcessEnv;
  /** Where a command may take longer than usual. */
  readonly stepSeconds?: number;
}

const usualSeconds = 300;
// What has not failed by then is taken to work.
const endlessSeconds = 5;
const timedOut = 124;

// Each command has a shell of its own, which hands its variables and its folder on to the next.
const prelude = `set -aeo pipefail; . "$0"; trap '{ export -p; printf "cd %q\\n" "$PWD"; } >"$0"' EXIT`;

/** Types the commands in order, and ends at the first that fails. Each is reported with the time that it took. */
export async function runPage(
  { file, steps }: Page,
  { directory, env, stepSeconds = usualSeconds }: Terminal,
  report: (line: string) => void = () => undefined,
): Promise<void> {
  const state = `${directory}.state`;
  await mkdir(directory, { recursive: true });
  await writeFile(state, `cd '${path.resolve(directory)}'\n`);
  for (const step of steps) {
    const startMs = performance.now();
    const failure = await runStep(step, state, env, stepSeconds);
    const place = `${file}:${step.line}: ${step.command}`;
    if (failure !== undefined) throw new Error(`${place}\n${failure}`);
    report(`${place} (${Math.round(performance.now() - startMs)} ms)`);
  }
}

async function runStep(
  { command, isEndless }: Step,
  state: string,
  env: NodeJS.ProcessEnv,
  stepSeconds: number,
) {
  const seconds = isEndless ? endlessSeconds : stepSeconds;
  // timeout signals the whole process group, as a terminal does.
  const limit = ['--signal=INT', '--kill-after=10', String(seconds)];
  const { code, stderr, stdout } = await tryCommand(
    'timeout',
    [...limit, 'bash', '-c', `${prelude}\n${command}`, state],
    { env, timeoutMs: (seconds + 20) * 1_000 },
  );
  if (code === (isEndless ? timedOut : 0)) return undefined;
  const ended = code === timedOut ? `had not ended after ${seconds} s` : `ended with code ${code}`;
  return `${ended}${isEndless ? ' before Ctrl-C' : ''}:\n${stdout}${stderr}`;
}
