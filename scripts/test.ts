import { spawnSync } from 'node:child_process';
import { setMaxListeners } from 'node:events';
import { glob } from 'node:fs/promises';
import { availableParallelism } from 'node:os';
import path from 'node:path';

import { describeError } from '../src/base/describe-error.ts';
import { runCommand, tryCommand } from './lab/run-command.ts';
import { readArguments } from './read-flags.ts';
import { root } from './root.ts';
import { readDurations, recordDuration } from './test/durations.ts';
import { levels } from './test/levels.ts';
import { openPassedRuns } from './test/passed-runs.ts';
import { isNamed, planRuns, type Run } from './test/plan-runs.ts';
import { chooseShare, divideIntoShares } from './test/rotation.ts';
import { runInLanes } from './test/run-in-lanes.ts';
import { findFailures, runMocha, type Outcome } from './test/run-mocha.ts';

const { values: flags, positionals: wanted } = readArguments('[LEVEL | FILE]...', {
  // The most runs at a time.
  lanes: { type: 'string', default: String(Math.min(3 * availableParallelism(), 24)) },
  // Of the long levels: run what has passed too, or count what has passed since that commit.
  again: { type: 'boolean', default: false },
  since: { type: 'string' },
  // Write the duration of each run that passes into test/durations.json.
  record: { type: 'boolean', default: false },
});
const allRuns = planRuns(levels, await Array.fromAsync(glob('test/**/*.test.ts', { cwd: root })));
const asked = allRuns.filter((run) =>
  wanted.length === 0 ? run.level.isLong !== true : wanted.some((word) => isNamed(run, word)),
);
const isResumable = asked.some(({ level }) => level.isLong);
await checkArguments();

const durations = await Promise.try(readDurations).catch((error: unknown) => refuse(describeError(error)));
const planned = wanted.length === 0 ? [...asked, ...(await takeShare())] : asked;
setUp(planned.every(({ level }) => level.isLight) ? 'tests' : 'long');

const passedRuns = isResumable ? await openPassedRuns(root, flags.since) : undefined;
const outcomes = new Map<string, Outcome>();
for (const { name, files } of planned.filter(maySkip)) {
  const { passed, state } = passedRuns?.find(name, files) ?? {};
  if (passed === undefined || state === undefined) continue;
  outcomes.set(name, { passed, failed: 0, output: '' });
  console.log(`${name} has passed at ${state.slice(0, 8)}`);
}
const [stop, kill] = [new AbortController(), new AbortController()];
// Each running file listens to both.
setMaxListeners(0, stop.signal, kill.signal);
for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(name, interrupt);
const runs = planned.filter(({ name }) => !outcomes.has(name));
const untimed = runs.filter(({ level }) => level.isTimed !== true);
// The slow ones first, so that the short ones fill the lanes at the end.
await runInLanes(
  untimed.toSorted((a, b) => estimateSeconds(b) - estimateSeconds(a)),
  Number(flags.lanes),
  runOne,
);
for (const run of runs.filter(({ level }) => level.isTimed === true)) await runOne(run);

const broken = [...outcomes].filter(([, { failed }]) => failed > 0);
// Repeated at the end, because CI may keep only the end of a long log.
for (const [name, { output }] of broken) console.log(`\nfailed: ${name}\n${findFailures(output)}`);
const [passed, failed] = [count('passed'), count('failed')];
console.log(`\n${passed} passed, ${failed} failed`);
process.exitCode = failed === 0 && passed > 0 && !stop.signal.aborted ? 0 : 1;

async function checkArguments(): Promise<void> {
  if (!/^[1-9]\d?$/.test(flags.lanes)) refuse('--lanes must be a number from 1 to 99');
  const unknown = wanted.find((word) => !allRuns.some((run) => isNamed(run, word)));
  if (unknown !== undefined) {
    const known = levels.map((level) => level.name).join(', ');
    const others = 'CONTRIBUTING.md has the commands for guest and soak';
    refuse(
      `"${unknown}" is not a level, a test file or a directory of tests; the levels are ${known}; ${others}`,
    );
  }
  // Less would run without root, and what did not run would look as if it had passed.
  if (process.getuid?.() !== 0)
    refuse('the setup installs packages, and tests create namespaces and mounts; run this command as root');
  if (!isResumable && (flags.again || flags.since !== undefined))
    refuse('--again and --since apply only to the levels of "npm run test:long"');
  if (flags.since === undefined) return;
  if (flags.again) refuse('--again runs everything, so it cannot be combined with --since');
  const { code } = await tryCommand('git', ['-C', root, 'merge-base', '--is-ancestor', flags.since, 'HEAD']);
  if (code !== 0) refuse(`--since must name HEAD or one of its ancestors, not "${flags.since}"`);
}

/** A file that is named by itself always runs, and so does one whose duration is still to be recorded. */
function maySkip({ name, level }: Run): boolean {
  return !flags.again && wanted.includes(level.name) && (!flags.record || name in durations);
}

function interrupt(): void {
  if (!stop.signal.aborted) {
    console.error('\ntest: waiting for the current tests and their cleanup; Ctrl-C again skips the cleanup');
    stop.abort();
    // npm passes the terminal's Ctrl-C on, so one keystroke can arrive twice.
    setTimeout(() => process.on('SIGINT', () => kill.abort()), 1_000).unref();
  }
}

function refuse(reason: string): never {
  console.error(`test: ${reason}`);
  process.exit(2);
}

async function takeShare(): Promise<readonly Run[]> {
  const commit = await runCommand('git', ['-C', root, 'rev-parse', 'HEAD']).catch(() =>
    refuse('the commit selects a share of the long tests, so this must be a Git checkout'),
  );
  const shares = divideIntoShares(allRuns, durations);
  const index = chooseShare(commit, shares.length);
  const share = shares[index] ?? [];
  const names = share.map(({ name }) => name).join(' ');
  console.log(`test: commit ${commit.slice(0, 8)} takes share ${index + 1} of ${shares.length}: ${names}`);
  return share;
}

function setUp(extent: 'long' | 'tests'): void {
  const { status } = spawnSync('sh', [path.join(root, 'scripts', 'setup'), extent], { stdio: 'inherit' });
  if (status !== 0) process.exit(status ?? 1);
}

async function runOne(run: Run): Promise<void> {
  if (stop.signal.aborted) return;
  const started = performance.now();
  const outcome = await runMocha(run, durations[run.name], { stop: stop.signal, kill: kill.signal });
  const seconds = (performance.now() - started) / 1000;
  outcomes.set(run.name, outcome);
  const isRecorded = flags.record && outcome.failed === 0;
  if (isRecorded) recordDuration(run.name, Math.ceil(seconds));
  if (run.level.isLong === true)
    await passedRuns?.record(run.name, outcome.failed === 0 ? outcome.passed : undefined);
  const end = `${run.name} took ${seconds.toFixed(1)} s${isRecorded ? ', recorded' : ''} (${outcomes.size} of ${planned.length})`;
  // All at once, so that the output of one run stays together.
  console.log(`\n${run.name}: ${run.level.what}\n${outcome.output.trimEnd()}\n${end}`);
}

/** A run without a recorded duration counts as slow. */
function estimateSeconds({ name, level }: Run): number {
  return durations[name] ?? level.timeoutMs / 1000;
}

function count(part: 'passed' | 'failed'): number {
  return outcomes.values().reduce((sum, outcome) => sum + outcome[part], 0);
}
