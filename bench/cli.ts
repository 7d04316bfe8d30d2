// `npm run bench:cli`: the startup time of `muster` beside kubectl and lxc, into docs/benchmarks/cli.md.
import { writeFile } from 'node:fs/promises';
import { availableParallelism, loadavg } from 'node:os';
import path from 'node:path';

import { musterProgram } from '../scripts/lab/musterd-program.ts';
import { runCommand } from '../scripts/lab/run-command.ts';
import { readFlags } from '../scripts/read-flags.ts';
import { kubectlPath } from '../test/support/cluster.ts';
import { lxdPrograms } from '../test/support/old-hosts/old-programs.ts';
import { medianOf } from './kit/latencies.ts';
import { formatFigure, formatMarkdownTable } from './kit/markdown-table.ts';
import { takeTurns } from './kit/take-turns.ts';
import { namesOf, time } from './systems/system.ts';

// It has no flags, and must not overwrite the page when it is given one such as --quick.
readFlags({});
const samples = 41;
const peer = '`kubectl --help`';
const commands = new Map<string, readonly [string, ...string[]]>([
  ['`muster --help`', [...musterProgram(), '--help']],
  [peer, [kubectlPath, '--help']],
  ['`lxc --help`', [path.join(lxdPrograms, 'lxc'), '--help']],
  ['Node with an empty module', [process.execPath, '--input-type=module', '--eval', '']],
]);

const [load = 0] = loadavg();
const timesMs = await takeTurns(
  [...commands.values()],
  namesOf('round', samples),
  ([program, ...args]) => time(() => runCommand(program, args)),
  50,
);
const mediansMs = new Map([...commands.keys()].map((name, index) => [name, medianOf(timesMs[index] ?? [])]));
const table = formatMarkdownTable(
  ['', 'ms', '÷ kubectl'],
  [...mediansMs].map(([name, ms]) => [
    name,
    formatFigure(ms),
    (ms / (mediansMs.get(peer) ?? NaN)).toFixed(2),
  ]),
);
console.log(table);
await writeFile(
  path.join(import.meta.dirname, '../docs/benchmarks/cli.md'),
  `# Startup time of the CLI

Written by \`npm run bench:cli\`; ${availableParallelism()} cores, load average ${load.toFixed(1)} at the start. Each figure is the median of ${samples} runs, taken in turns.
The target is 1.5 times the time of kubectl.

${table}

The last row is the part of \`muster\`'s time that Node needs for itself. The rest loads the CLI's modules, builds its commands and prints the help.
The API client and other libraries are loaded on first use ([ADR 236](../adr/0236-load-and-compile-on-first-use.md)).
`,
);
