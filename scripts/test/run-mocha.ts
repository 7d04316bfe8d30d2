import { spawn } from 'node:child_process';
import { addAbortListener } from 'node:events';
import path from 'node:path';
import { stripVTControlCharacters } from 'node:util';

import { root } from '../root.ts';
import { buildEnvironment } from './build-environment.ts';
import type { Level } from './levels.ts';
import type { Run } from './plan-runs.ts';
import { buildMarkCommand, runVariable } from './leftovers.ts';

const c8 = path.join(root, 'node_modules', 'c8', 'bin', 'c8.js');
const leastCoveredPercent = 90;
const mocha = path.join(root, 'node_modules', 'mocha', 'bin', 'mocha.js');

/** A run that hangs must fail with its output before CI reaches its own limit. */
const limitMinutes = { usual: 25, unmeasuredLong: 60 };
/** After its last line a runner only has to end. Until then it may still hold what a test has left. */
const endGraceMs = 20_000;
const maxLines = 150;
const closingLine = /^(\d+) passed, (\d+) failed$/m;

/** Commands that particular runs are started through. */
const launchers: Readonly<Record<string, readonly string[]>> = {
  // lxcfs 6 works only if it may inspect PID 1, which a sandbox's init can forbid. This run gets a PID 1 of its own.
  'host/hostagent/container-view.test.ts': [
    'unshare',
    '--pid',
    '--kill-child',
    '--mount-proc',
    'bash',
    '-c',
    '"$@"; exit',
    'init',
  ],
};

export interface Tally {
  readonly passed: number;
  readonly failed: number;
}

export interface Outcome extends Tally {
  /** All that was printed. */
  readonly output: string;
}

export interface Interruption {
  /** Ends the run after its current test and its cleanup hooks. */
  readonly stop: AbortSignal;
  /** Ends it immediately. */
  readonly kill: AbortSignal;
}

interface RunOptions {
  readonly seed: number;
  readonly recordedSeconds: number | undefined;
  /** From `createMark`. */
  readonly mark?: string;
}

/** Runs the files in a process of their own. A run that is interrupted has failed. */
export function runMocha(
  { name, level, files }: Run,
  { seed, recordedSeconds, mark }: RunOptions,
  { stop, kill }: Interruption,
): Promise<Outcome> {
  const options = ['--timeout', String(level.timeoutMs), '--reporter', 'test/support/reporter.ts'];
  const launcher = launchers[name];
  const command = [process.execPath, ...coverageOf(level), mocha, ...options, ...files];
  const marker = level.isLong === true && mark !== undefined ? buildMarkCommand(mark) : [];
  const child = spawn('env', [...marker, ...(launcher ?? []), ...command], {
    cwd: root,
    env: { ...buildEnvironment(level, seed), [runVariable]: mark },
    stdio: ['ignore', 'pipe', 'pipe'],
    // Ctrl-C would otherwise kill it before it has removed its daemons, namespaces and mounts.
    detached: true,
  });
  const listeners = [
    // A launcher would die of the signal, so its run goes on to its end.
    addAbortListener(stop, () => launcher === undefined && child.kill('SIGUSR2')),
    addAbortListener(kill, () => child.kill('SIGKILL')),
  ];
  const { promise, resolve } = Promise.withResolvers<Outcome>();
  let output = '';
  let counts: readonly string[] | null = null;
  let grace: NodeJS.Timeout | undefined;
  const giveUp = (why: string): void => {
    output += `\ntest: this runner ${why}\n`;
    // Not SIGTERM: a thread that spins below Node keeps a process from ending in order.
    child.kill('SIGKILL');
  };
  const minutes = chooseLimitMinutes(level, recordedSeconds);
  const limit = setTimeout(giveUp, minutes * 60_000, `had not ended after ${minutes} minutes`);
  const listen = (text: string): void => {
    output += text;
    counts ??= closingLine.exec(output.slice(-4_000));
    if (counts !== null)
      grace ??= setTimeout(giveUp, endGraceMs, 'did not end after its last test: something is left open');
  };
  for (const stream of [child.stdout, child.stderr]) stream.setEncoding('utf8').on('data', listen);
  child.on('exit', () => {
    // What a killed runner leaves behind may hold its pipes open.
    setTimeout(() => [child.stdout, child.stderr].forEach((stream) => stream.destroy()), 2_000).unref();
  });
  child.on('close', (code) => {
    clearTimeout(limit);
    clearTimeout(grace);
    for (const listener of listeners) listener[Symbol.dispose]();
    if (stop.aborted) output += '\ntest: this runner was interrupted\n';
    resolve({ output, ...evaluate(stop.aborted ? null : code, counts) });
  });
  return promise;
}

/** A long run gets three times its recorded duration, and at least the usual limit. */
export function chooseLimitMinutes(
  { isLong }: Pick<Level, 'isLong'>,
  recordedSeconds: number | undefined,
): number {
  if (isLong !== true) return limitMinutes.usual;
  if (recordedSeconds === undefined) return limitMinutes.unmeasuredLong;
  return Math.max(limitMinutes.usual, Math.ceil((3 * recordedSeconds) / 60));
}

/** A runner that dies, says nothing or has no tests has failed, whatever it counted. */
export function evaluate(code: number | null, counts: readonly string[] | null): Tally {
  const passed = Number(counts?.[1] ?? 0);
  const failed = Number(counts?.[2] ?? 0);
  const isTrue = failed > 0 || (code === 0 && passed > 0);
  return { passed, failed: isTrue ? failed : 1 };
}

/** What a broken run says of its failures: the part that a reader of a long log looks for. */
export function findFailures(output: string): string {
  const lines = stripVTControlCharacters(output).trimEnd().split('\n');
  const start = lines.findLastIndex((line) => /^\s+\d+ failing$/.test(line));
  return (start === -1 ? lines.slice(-maxLines) : lines.slice(start, start + maxLines)).join('\n');
}

function coverageOf({ covered = [] }: Level): string[] {
  if (covered.length === 0) return [];
  const include = covered.map((directory) => `--include=${directory}/**/*.ts`);
  return [c8, '--check-coverage', `--lines=${leastCoveredPercent}`, '--reporter=text-summary', ...include];
}
