// `npm run test:explore`: runs new histories until the time is up. docs/explanation/guarantees.md says what they check.
import { randomInt } from 'node:crypto';
import { readFile, stat, writeFile } from 'node:fs/promises';
import path from 'node:path';

import { describeError } from '../src/base/describe-error.ts';
import { loadActions, type History } from '../test/histories/history/action.ts';
import { describeFailure } from '../test/histories/history/describe-failure.ts';
import { generateHistory } from '../test/histories/history/generate.ts';
import { parseHistory } from '../test/histories/history/parse-history.ts';
import type { Verdict } from '../test/histories/history/run-history.ts';
import { Coverage } from '../test/histories/record/coverage.ts';
import { simulate } from '../test/histories/sim/simulate.ts';
import { readFlags } from './read-flags.ts';
import { root } from './root.ts';

const flags = readFlags({
  minutes: { type: 'string', default: '10' },
  real: { type: 'boolean', default: false },
  // The first of consecutive seeds.
  seed: { type: 'string' },
  // Runs one saved history instead.
  replay: { type: 'string' },
  'shrink-minutes': { type: 'string', default: '5' },
  // Prints the members' logs and each commit of a simulation.
  verbose: { type: 'boolean', default: false },
});
const endMs = performance.now() + readNumber('minutes', flags.minutes, 10_000) * 60_000;
const shrinkSeconds = readNumber('shrink-minutes', flags['shrink-minutes'], 10_000) * 60;
const firstSeed = flags.seed === undefined ? randomInt(1e9) : readNumber('seed', flags.seed, 1e9);
if (!Number.isInteger(firstSeed)) refuse('--seed must be a whole number');
if (flags.real && flags.verbose)
  refuse('--verbose is for simulations; the logs of real members are in build/histories');
if (flags.real && process.getuid?.() !== 0) refuse('--real needs root');
if (flags.replay !== undefined && flags.seed !== undefined) refuse('--replay has its own seed');

/** The seeds that one process is given. */
const historiesPerProcess = 40;
/** Fewer histories may miss a phase by chance. */
const historiesForCoverage = 50;
const maxFileBytes = 1_000_000;
const actions = await loadActions();
const saved = flags.replay === undefined ? undefined : await readHistory(flags.replay);
const coverage = new Coverage();
const tally = { count: 0, failures: 0 };
do {
  const seeds = Array.from(
    { length: flags.real ? 1 : historiesPerProcess },
    (_, index) => firstSeed + tally.count + index,
  );
  for await (const verdict of explore(saved === undefined ? seeds : [saved])) {
    tally.count += 1;
    coverage.add(verdict.reached);
    await report(verdict);
  }
} while (saved === undefined && performance.now() < endMs);

const missing = coverage.listMissing();
const isTooNarrow = missing.length > 0 && tally.count >= historiesForCoverage && !flags.real;
if (saved === undefined)
  console.log(`${coverage.describe()}
Never reached: ${missing.join(', ') || 'nothing'}`);
console.log(`${tally.count} histories, ${tally.failures} failed`);
process.exitCode = tally.failures > 0 || isTooNarrow ? 1 : 0;

async function* explore(histories: readonly (History | number)[]): AsyncGenerator<Verdict> {
  const job = { histories, shrinkSeconds, isVerbose: flags.verbose };
  if (!flags.real) {
    yield* simulate({ ...job, seconds: (endMs - performance.now()) / 1_000 });
    return;
  }
  const { runReal } = await import('../test/histories/real/run-real.ts');
  for (const one of histories) {
    const history = typeof one === 'number' ? generateHistory(actions, one) : one;
    const real = await runReal(actions, history, path.join(root, 'build', 'histories', `${history.seed}`));
    const [first] = real.violations;
    const [simulated] =
      first === undefined ? [] : await Array.fromAsync(simulate({ ...job, histories: [real.history] }));
    const isSame = simulated?.violations.some(({ rule }) => rule === first?.rule);
    if (isSame === false)
      console.log(
        'The simulation does not show this failure: its timing differs, or a simulated driver is wrong.',
      );
    yield isSame === true && simulated !== undefined ? { ...simulated, reached: real.reached } : real;
  }
}

async function report(verdict: Verdict): Promise<void> {
  const { history, violations, counts } = verdict;
  console.log(
    `seed ${history.seed}: ${counts.commands} commands, ${counts.faults} faults, ${counts.writes} writes: ${violations.length === 0 ? 'passed' : 'FAILED'}`,
  );
  if (violations.length === 0) return;
  tally.failures += 1;
  const isNew = saved === undefined || history.steps.length < saved.steps.length;
  const file = isNew
    ? path.join(root, 'test', 'histories', 'regressions', `seed-${history.seed}.json`)
    : (flags.replay ?? '');
  const steps = history.steps.map((step) => JSON.stringify(step)).join(',\n');
  if (isNew) await writeFile(file, `{"seed":${history.seed},"steps":[\n${steps}\n]}\n`);
  console.log(
    `${describeFailure(verdict)}\nRun it again with: npm run test:explore -- --replay ${path.relative('.', file)}\n`,
  );
}

async function readHistory(file: string): Promise<History> {
  try {
    if ((await stat(file)).size > maxFileBytes) throw new Error(`it is larger than ${maxFileBytes} bytes`);
    return parseHistory(await readFile(file, 'utf8'), actions);
  } catch (error) {
    return refuse(`cannot replay ${file}: ${describeError(error)}`);
  }
}

function readNumber(flag: string, text: string, max: number): number {
  return /^\d+(\.\d+)?$/.test(text) && Number(text) <= max
    ? Number(text)
    : refuse(`--${flag} must be a number from 0 to ${max}`);
}

function refuse(message: string): never {
  console.error(`test:explore: ${message}`);
  process.exit(2);
}
