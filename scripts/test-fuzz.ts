import { parseArgs } from 'node:util';

import { fuzz, harnesses } from '../test/fuzz/harnesses.ts';

const { values, positionals } = parseArgs({
  options: { minutes: { type: 'string', default: '10' } },
  allowPositionals: true,
});
const seconds = Math.ceil(Number(values.minutes) * 60);
const names = harnesses.map(({ name }) => name);
if (!(seconds > 0) || positionals.some((name) => !names.includes(name))) {
  console.error(`usage: npm run test:fuzz -- [--minutes N] [${names.join('|')}]...`);
  process.exit(2);
}

for (const harness of harnesses) {
  if (positionals.length > 0 && !positionals.includes(harness.name)) continue;
  const { fault, executions, edges } = await fuzz(harness, seconds);
  const sum = (part: 0 | 1): number => edges.values().reduce((total, counts) => total + counts[part], 0);
  const coverage = `${sum(0)} of ${sum(1)} edges in the ${edges.size} functions reached`;
  console.log(`${harness.name}: ${executions} executions, ${coverage}`);
  if (fault === undefined) continue;
  console.error(`${fault}\n${harness.name} failed; its input is in build/fuzz/${harness.name}/`);
  process.exitCode = 1;
}
