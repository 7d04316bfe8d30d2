// `npm run bench:trash`: deleting and restoring a large and an empty instance [--samples 3] [--gigabytes 5] [--out FILE].
import { writeFile } from 'node:fs/promises';
import { availableParallelism, loadavg } from 'node:os';

import { readFlags } from '../scripts/read-flags.ts';
import { runMuster } from '../test/support/clients/run-muster.ts';
import { startTestCluster } from '../test/support/cluster.ts';
import { applyImage } from '../test/support/workloads/instances.ts';
import { medianOf } from './kit/latencies.ts';
import { formatMarkdownTable } from './kit/markdown-table.ts';

const flags = readFlags({
  samples: { type: 'string', default: '3' },
  gigabytes: { type: 'string', default: '5' },
  out: { type: 'string', default: 'docs/benchmarks/trash.md' },
});
const maxRatio = 2;
const loadAverage = (loadavg()[0] ?? 0).toFixed(2);
const cluster = await startTestCluster({ name: 'btrash', subnet: 77, members: 1, hasTrash: true });
await using _ = { [Symbol.asyncDispose]: () => cluster.remove() };
const muster = (line: string): Promise<string> => runMuster(cluster, line.split(' '));

async function time(line: string): Promise<number> {
  const startMs = performance.now();
  await muster(line);
  return (performance.now() - startMs) / 1_000;
}

/** Returns the median seconds of the deletion and of the restore. */
async function measure(pool: string, gigabytes: number): Promise<readonly number[]> {
  await muster(`launch busybox web --storage ${pool}`);
  for (let part = 0; part < 4 * gigabytes; part += 1)
    await muster(`exec web -- dd if=/dev/zero of=/part${part} bs=1000000 count=250 conv=fsync`);
  const rounds: number[][] = [];
  for (let round = 0; round < Number(flags.samples); round += 1) {
    rounds.push([await time('delete --force web'), await time('trash restore --instance web')]);
    await cluster.kubectl(['wait', '--for=condition=Ready', 'instance/web']);
  }
  await muster('delete --force --purge web');
  return [0, 1].map((at) => medianOf(rounds.map((round) => round[at] ?? 0)));
}

await applyImage(cluster);
await muster(`storage create fast btrfs size=${Number(flags.gigabytes) + 3}GiB`);
const rows: string[][] = [];
for (const [driver, pool] of [
  ['dir', 'local'],
  ['btrfs', 'fast'],
] as const) {
  const [empty, large] = [await measure(pool, 0), await measure(pool, Number(flags.gigabytes))];
  for (const [at, step] of ['delete', 'trash restore'].entries()) {
    const [little = 0, much = 0] = [empty[at], large[at]];
    rows.push([driver, `\`${step}\``, little.toFixed(2), much.toFixed(2), (much / little).toFixed(2)]);
    if (much > maxRatio * little) process.exitCode = 1;
  }
}
const page = `# Trash

Written by \`npm run bench:trash\`; ${availableParallelism()} cores, load average ${loadAverage} at the start. One member deletes a running BusyBox container, and restores it from the [trash](../how-to/undo-a-mistake.md).
The figures are the seconds of each whole command, the median of ${flags.samples} runs. There is no peer, because LXD has no trash. The command exits with 1 if a ratio exceeds ${maxRatio}.

${formatMarkdownTable(['pool', 'command', 'empty', `${flags.gigabytes} GB`, 'ratio'], rows)}
`;
await writeFile(flags.out, page);
console.log(page);
