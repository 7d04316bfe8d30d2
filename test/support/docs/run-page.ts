import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';

import { tryCommand } from '../../../scripts/lab/run-command.ts';
import { quoteForShell } from '../../../src/base/quote-for-shell.ts';
import type { Step } from './parse-commands.ts';
import type { Page } from './parse-page.ts';

export interface Terminal {
  /** A new one, in which the reader's files come to lie. */
  readonly directory: string;
  readonly env: NodeJS.ProcessEnv;
  /** Where a command may take longer than usual. */
  readonly stepSeconds?: number;
  /** By the names that comments of commands give them. `here` is for commands that name none. */
  readonly places?: ReadonlyMap<string, Place>;
}

/** A host, or a cluster. */
export interface Place {
  /** Runs the rest of its line there. */
  readonly launcher: readonly string[];
  readonly variables: Readonly<Record<string, string>>;
}

// For who writes a page: all its failures are told at once, and each command has so many seconds.
const goOnSeconds = process.env['MUSTER_GO_ON'];
const usualSeconds = Number(goOnSeconds ?? 300);
// What has not failed by then is taken to work.
const endlessSeconds = 5;
const windUpSeconds = 45;
const timedOut = 124;

// Each command has a shell of its own, which hands its variables and its directory on to the next.
const prelude = `set -aeo pipefail; . "$0"; trap '{ export -p; printf "cd %q\\n" "$PWD"; } >"$0"' EXIT`;

/** Types the commands in order, and ends at the first that fails. Each is reported with the time that it took. */
export async function runPage(
  { file, steps }: Pick<Page, 'file' | 'steps'>,
  terminal: Terminal,
  report: (line: string) => void = () => undefined,
): Promise<void> {
  const { directory } = terminal;
  const failures: string[] = [];
  const state = `${directory}.state`;
  await mkdir(directory, { recursive: true });
  await writeFile(state, `cd '${path.resolve(directory)}'\n`);
  for (const step of steps) {
    const startMs = performance.now();
    const failure = await runStep(step, state, terminal);
    const place = `${file}:${step.line}: ${step.command}`;
    if (failure === undefined) report(`${place} (${Math.round(performance.now() - startMs)} ms)`);
    else failures.push(`${place}\n${failure}`);
    if (failure !== undefined && goOnSeconds === undefined) break;
  }
  if (failures.length > 0) throw new Error(failures.join('\n'));
}

async function runStep(step: Step, state: string, { env, places, stepSeconds = usualSeconds }: Terminal) {
  const { command, isEndless, typed, exitCode = 0 } = step;
  const place = places?.get(step.place ?? 'here');
  if (places !== undefined && place === undefined)
    return `there is no place "${step.place}", only ${[...places.keys()].join(', ')}`;
  const variables = Object.entries(place?.variables ?? {}).map(
    ([name, value]) => `${name}=${quoteForShell(value)}`,
  );
  const shell = [
    ...(place?.launcher ?? []),
    'bash',
    '-c',
    [prelude, ...variables, command].join('\n'),
    state,
  ];
  const words =
    typed === undefined ? shell : ['script', '-qec', shell.map(quoteForShell).join(' '), '/dev/null'];
  const seconds = isEndless ? endlessSeconds : stepSeconds;
  // timeout signals the whole process group, as a terminal does.
  const limit = ['--signal=INT', `--kill-after=${windUpSeconds}`, String(seconds)];
  const { code, stderr, stdout } = await tryCommand('timeout', [...limit, ...words], {
    env,
    timeoutMs: (seconds + windUpSeconds + 10) * 1_000,
    input: typed === undefined ? '' : `${typed}\n`,
  });
  if (code === (isEndless ? timedOut : exitCode)) return undefined;
  const ended = code === timedOut ? `had not ended after ${seconds} s` : `exited with code ${code}`;
  return `${ended}${isEndless ? ' before Ctrl-C' : ''}:\n${stdout}${stderr}`;
}
