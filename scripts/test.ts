import { spawnSync } from 'node:child_process';
import { setMaxListeners } from 'node:events';
import { globSync } from 'node:fs';
import path from 'node:path';

import { UsageError } from '../src/base/usage-error.ts';
import { findMissingPrivileges } from '../src/cli/doctor/probe-privileges.ts';
import { tryCommand } from './lab/run-command.ts';
import { root } from './root.ts';
import { levels } from './test/levels.ts';
import { openPassedRuns, type PassedRuns } from './test/passed-runs.ts';
import { planRuns, type Run } from './test/plan-runs.ts';
import { readOptions, type TestOptions } from './test/read-options.ts';
import { durations, failures } from './test/records.ts';
import { findFailures, type Interruption, type Tally } from './test/run-mocha.ts';
import { runRound, type Round } from './test/run-round.ts';
import { readSeed } from './test/seed.ts';
import { selectRuns } from './test/select-runs.ts';
import { listSetupSteps } from './test/setup-steps.ts';
import { findLasting, listMountsAndLoopDevices } from './test/leftovers.ts';

const allRuns = planRuns(levels, globSync('test/**/*.test.ts', { cwd: root }));

/** Returns whether the tests have passed. */
async function main(): Promise<boolean> {
  const options = readOptions();
  const seed = readSeed();
  const failedSeeds = failures.read();
  const failedNames = Object.keys(failedSeeds);
  const selected = selectRuns(options, { runs: allRuns, seconds: durations.read(), failedNames });
  if (selected.length === 0) {
    if (!options.failed) throw new UsageError('this suite has no tests');
    console.log('test: no failed run is on record, so there is nothing to repeat');
    return true;
  }
  const passedRuns = await openResumption(options, selected);
  if (options.list) {
    for (const { name } of selected) console.log(name);
    return true;
  }

  const missing = (await findMissingPrivileges()).join('; ');
  const possible = selected.filter(({ level }) => missing === '' || level.isUnprivileged);
  const leftOut = selected.filter((run) => !possible.includes(run));
  if (leftOut.length > 0 && (options.requireAll || possible.length === 0)) {
    const names = new Set(leftOut.map(({ level }) => level.name));
    throw new UsageError(`cannot run ${[...names].join(', ')}: this process lacks ${missing}`);
  }
  if (!listSetupSteps(options.suite, possible).every(runScript)) return false;

  const { remaining, passedBefore } = skipPassed(options, possible, passedRuns);
  const interruption = catchInterrupts();
  const seedOf = ({ name }: Run): number => (options.failed ? failedSeeds[name] : undefined) ?? seed;
  const { passed, failed } = await runRounds(remaining, {
    options,
    interruption,
    seedOf,
    passedRuns,
  });
  for (const { name, level } of leftOut) console.log(`\nleft out: ${name} (${level.what})`);
  if (leftOut.length > 0) console.log(`because this process lacks ${missing}`);
  console.log(`\n${passed + passedBefore} passed, ${failed} failed`);
  return failed === 0 && !interruption.stop.aborted;
}

/** Returns undefined unless long runs can be resumed, which needs a Git checkout. */
async function openResumption(
  { suite, again, since }: TestOptions,
  runs: readonly Run[],
): Promise<PassedRuns | undefined> {
  if (suite === 'full' || !runs.some(({ level }) => level.isLong)) {
    if (!again && since === undefined) return undefined;
    throw new UsageError('--again and --since apply only to the levels of "npm run test:long"');
  }
  const { code } = await tryCommand('git', [
    '-C',
    root,
    'merge-base',
    '--is-ancestor',
    since ?? 'HEAD',
    'HEAD',
  ]);
  if (code === 0) return openPassedRuns(root, since);
  if (since === undefined) return undefined;
  throw new UsageError(`--since must name HEAD or one of its ancestors, not "${since}"`);
}

function runScript([name = '', ...args]: readonly string[]): boolean {
  return spawnSync('sh', [path.join(root, 'scripts', name), ...args], { stdio: 'inherit' }).status === 0;
}

/** Only whole levels are resumed. A file that is named by itself always runs. */
function skipPassed(
  { again, failed, rounds, words }: TestOptions,
  runs: readonly Run[],
  passedRuns: PassedRuns | undefined,
): { readonly remaining: readonly Run[]; readonly passedBefore: number } {
  const isResumed = !again && !failed && rounds === 1;
  const remaining: Run[] = [];
  let passedBefore = 0;
  for (const run of runs) {
    const isWholeLevel = words.length === 0 || words.includes(run.level.name);
    const pass = isResumed && isWholeLevel ? passedRuns?.find(run.name, run.files) : undefined;
    if (pass === undefined) remaining.push(run);
    else console.log(`${run.name} has passed at ${pass.state.slice(0, 8)}`);
    passedBefore += pass?.passed ?? 0;
  }
  return { remaining, passedBefore };
}

function catchInterrupts(): Interruption {
  const stop = new AbortController();
  const kill = new AbortController();
  // Each run listens to both.
  setMaxListeners(0, stop.signal, kill.signal);
  function interrupt(): void {
    if (stop.signal.aborted) return;
    console.error('\ntest: waiting for the current tests and their cleanup; Ctrl-C again skips the cleanup');
    stop.abort();
    // npm passes the terminal's Ctrl-C on, so one keystroke can arrive twice.
    setTimeout(() => process.on('SIGINT', () => kill.abort()), 1_000).unref();
  }
  for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(name, interrupt);
  return { stop: stop.signal, kill: kill.signal };
}

/** Stops after the first round that has a failure. */
async function runRounds(runs: readonly Run[], round: Round): Promise<Tally> {
  const { rounds } = round.options;
  const tally = { passed: 0, failed: 0 };
  const before = listMountsAndLoopDevices();
  for (let number = 1; number <= rounds && tally.failed === 0 && !round.interruption.stop.aborted; number++) {
    if (rounds > 1) console.log(`\ntest: round ${number} of at most ${rounds}`);
    for (const [run, { passed, failed, output }] of await runRound(runs, round)) {
      tally.passed += passed;
      tally.failed += failed;
      // Repeated at the end, because CI may keep only the end of a long log.
      if (failed > 0)
        console.log(`\nfailed: ${run.name} (MUSTER_TEST_SEED=${round.seedOf(run)})\n${findFailures(output)}`);
    }
  }
  if (tally.failed > 0) console.log('\nTo repeat the runs that failed: npm test -- --failed');
  if (!runs.some(({ level }) => level.isLong)) return tally;
  const left = await findLasting(() => listMountsAndLoopDevices().filter((one) => !before.includes(one)));
  if (left.length > 0) console.log(`\nfailed: these runs have left behind:\n${left.join('\n')}`);
  return { ...tally, failed: tally.failed + Math.min(1, left.length) };
}

try {
  process.exitCode = (await main()) ? 0 : 1;
} catch (error) {
  if (!(error instanceof UsageError)) throw error;
  console.error(`test: ${error.message}`);
  process.exitCode = 2;
}
