import { glob } from 'node:fs/promises';
import { availableParallelism } from 'node:os';

import { tryCommand } from './lab/run-command.ts';
import { readArguments } from './read-flags.ts';
import { root } from './root.ts';
import { levels } from './test/levels.ts';
import { openPassedRuns } from './test/passed-runs.ts';
import { planRuns, type Run } from './test/plan-runs.ts';
import { runInLanes } from './test/run-in-lanes.ts';
import { findFailures, runMocha, type Outcome } from './test/run-mocha.ts';

const { values: flags, positionals: wanted } = readArguments('[LEVEL...]', {
  // The most runs at a time.
  lanes: { type: 'string', default: String(Math.min(3 * availableParallelism(), 24)) },
  // Of the long levels: run what has passed too, or count what has passed since that commit.
  again: { type: 'boolean', default: false },
  since: { type: 'string' },
});
if (!/^[1-9]\d?$/.test(flags.lanes)) {
  console.error('test: --lanes must be a number from 1 to 99');
  process.exit(2);
}
const unknown = wanted.filter((name) => !levels.some((level) => level.name === name));
if (unknown.length > 0) {
  const known = levels.map((level) => level.name).join(', ');
  console.error(`test: no level "${unknown.join('", "')}"; there are ${known}`);
  process.exit(2);
}
// Less would run without root, and what did not run would look as if it had passed.
if (process.getuid?.() !== 0) {
  console.error('test: real containers, networks and mounts need root: sudo npm test');
  process.exit(2);
}

const files = await Array.fromAsync(glob('test/**/*.test.ts', { cwd: root }));
const chosen = levels.filter(({ name, isLong = false }) =>
  wanted.length === 0 ? !isLong : wanted.includes(name),
);
if (
  flags.since !== undefined &&
  (await tryCommand('git', ['-C', root, 'cat-file', '-e', `${flags.since}^{commit}`])).code !== 0
) {
  console.error(`test: --since must name a commit, not "${flags.since}"`);
  process.exit(2);
}
const passedRuns = chosen.some(({ isLong }) => isLong) ? await openPassedRuns(root, flags.since) : undefined;
if (passedRuns === undefined && (flags.again || flags.since !== undefined)) {
  console.error('test: --again and --since apply only to the levels of "npm run test:long"');
  process.exit(2);
}
const outcomes = new Map<string, Outcome>();
const planned = planRuns(chosen, files);
for (const { name } of flags.again ? [] : planned) {
  const { passed, state } = passedRuns?.find(name) ?? {};
  if (passed === undefined || state === undefined) continue;
  outcomes.set(name, { passed, failed: 0, output: '' });
  console.log(`${name} has passed at ${state.slice(0, 8)}`);
}
const runs = planned.filter(({ name }) => !outcomes.has(name));
const untimed = runs.filter(({ level }) => level.isTimed !== true);
// The slow ones first, so that the short ones fill the lanes at the end.
await runInLanes(
  untimed.toSorted((a, b) => weigh(b) - weigh(a)),
  Number(flags.lanes),
  runOne,
);
for (const run of runs.filter(({ level }) => level.isTimed === true)) await runOne(run);

const broken = [...outcomes].filter(([, { failed }]) => failed > 0);
// Once more, and last: whoever keeps only the end of a long log has what matters.
for (const [name, { output }] of broken) console.log(`\nfailed: ${name}\n${findFailures(output)}`);
const [passed, failed] = [count('passed'), count('failed')];
console.log(`\n${passed} passed, ${failed} failed`);
process.exitCode = failed === 0 && passed > 0 ? 0 : 1;

async function runOne(run: Run): Promise<void> {
  const started = performance.now();
  const outcome = await runMocha(run);
  outcomes.set(run.name, outcome);
  if (run.level.isLong === true)
    await passedRuns?.record(run.name, outcome.failed === 0 ? outcome.passed : undefined);
  const seconds = ((performance.now() - started) / 1000).toFixed(1);
  const end = `${run.name} took ${seconds} s (${outcomes.size} of ${planned.length})`;
  // All at once, so that what one run says stays together.
  console.log(`\n${run.name}: ${run.level.what}\n${outcome.output.trimEnd()}\n${end}`);
}

function weigh({ level, files }: Run): number {
  return level.timeoutMs * files.length;
}

function count(part: 'passed' | 'failed'): number {
  return outcomes.values().reduce((sum, outcome) => sum + outcome[part], 0);
}
