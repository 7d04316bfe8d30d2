import { glob } from 'node:fs/promises';
import { availableParallelism } from 'node:os';

import { root } from './root.ts';
import { levels } from './test/levels.ts';
import { planRuns, type Run } from './test/plan-runs.ts';
import { findFailures, runMocha, type Outcome } from './test/run-mocha.ts';

const wanted = process.argv.slice(2);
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
const runs = planRuns(chosen, files);
const outcomes = new Map<string, Outcome>();
// Most tests wait more than they work: one more than there are CPUs keeps those busy.
await runAll(
  runs.filter(({ level }) => level.isTimed !== true),
  availableParallelism() + 1,
);
await runAll(
  runs.filter(({ level }) => level.isTimed === true),
  1,
);

const broken = [...outcomes].filter(([, { failed }]) => failed > 0);
// Once more, and last: whoever keeps only the end of a long log has what matters.
for (const [name, { output }] of broken) console.log(`\nfailed: ${name}\n${findFailures(output)}`);
const [passed, failed] = [count('passed'), count('failed')];
console.log(`\n${passed} passed, ${failed} failed`);
process.exitCode = failed === 0 && passed > 0 ? 0 : 1;

async function runAll(waiting: readonly Run[], atOnce: number): Promise<void> {
  const rest = waiting.values();
  const lanes = Array.from({ length: atOnce }, async () => {
    for (const run of rest) {
      const started = performance.now();
      const outcome = await runMocha(run);
      outcomes.set(run.name, outcome);
      const seconds = ((performance.now() - started) / 1000).toFixed(1);
      // All at once, so that what one run says stays together.
      console.log(
        `\n${run.name}: ${run.level.what}\n${outcome.output.trimEnd()}\n${run.name} took ${seconds} s`,
      );
    }
  });
  await Promise.all(lanes);
}

function count(part: 'passed' | 'failed'): number {
  return outcomes.values().reduce((sum, outcome) => sum + outcome[part], 0);
}
