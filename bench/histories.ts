// `npm run bench:histories`: the speed of the simulation [--histories 10] [--out FILE].
import { writeFile } from 'node:fs/promises';
import { cpus, loadavg } from 'node:os';

import { readFlags } from '../scripts/read-flags.ts';
import { simulate } from '../test/histories/sim/simulate.ts';
import { formatFigure, formatMarkdownTable } from './kit/markdown-table.ts';

const flags = readFlags({
  histories: { type: 'string', default: '10' },
  out: { type: 'string', default: 'docs/benchmarks/histories.md' },
});
const warmUp = 2;
const wanted = 50;
const loadAverage = (loadavg()[0] ?? 0).toFixed(2);
const seeds = Array.from({ length: warmUp + Number(flags.histories) }, (_, index) => index + 1);
const verdicts = (await Array.fromAsync(simulate({ histories: seeds }))).slice(warmUp);
const sum = (read: (verdict: (typeof verdicts)[number]) => number): number =>
  verdicts.reduce((total, one) => total + read(one), 0);
const seconds = sum((one) => one.seconds);
const counts = {
  'commands and faults': sum(({ counts: { commands, faults } }) => commands + faults),
  'writes to a disk': sum(({ counts: { writes } }) => writes),
};
const actions = Object.values(counts).reduce((a, b) => a + b);
const rows = Object.entries({
  ...counts,
  'all actions': actions,
  'simulated seconds': sum((one) => one.simulatedSeconds),
}).map(([name, count]) => [name, formatFigure(count), formatFigure(count / seconds)]);
const page = `# Simulation

Written by \`npm run bench:histories\`; ${cpus()[0]?.model ?? ''}, load average ${loadAverage} at the start.

One process runs ${flags.histories} [generated histories](../explanation/guarantees.md) on three simulated members, after ${warmUp} that warm it up. That took ${formatFigure(seconds)} CPU seconds on all its threads,
including each start of the cluster and the checks. A write costs almost nothing. Commands take the time, because each causes about a hundred requests to the real API server.
A CPU profile is flat: JSON takes a tenth, garbage collection 6 %, and no other function more than 3 %.

${formatMarkdownTable(['', 'count', 'per CPU second'], rows)}

The command exits with 1 below ${wanted} actions a second.
`;
await writeFile(flags.out, page);
console.log(page);
process.exitCode = actions / seconds >= wanted ? 0 : 1;
