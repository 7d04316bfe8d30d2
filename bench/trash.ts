// `npm run bench:trash`: deleting, restoring and swapping a large and an empty instance [--samples 3] [--gigabytes 5] [--out FILE].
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
const cluster = await startTestCluster({ name: 'btrash', members: 1 });
await using _ = { [Symbol.asyncDispose]: () => cluster.remove() };
const muster = (line: string): Promise<string> => runMuster(cluster, line.split(' '));

const shell = (script: string, name = 'web'): Promise<string> =>
  runMuster(cluster, ['exec', name, '--', 'sh', '-ec', script]);
const fullness: string[] = [];

/** Fills the pool to 85 % with another instance, and returns what `df` then says. */
async function fillPool(pool: string): Promise<string> {
  await muster(`launch busybox filler --storage ${pool}`);
  const count = `$(df -m / | awk 'END { print int(0.85 * ($3 + $4) - $3) }')`;
  return (
    await shell(
      `dd if=/dev/zero of=/fill bs=1M count=${count} conv=fsync; sync; df / | awk 'END { print $5 }'`,
      'filler',
    )
  ).trim();
}

async function time(line: string): Promise<number> {
  const startMs = performance.now();
  await muster(line);
  return (performance.now() - startMs) / 1_000;
}

/** Returns the median seconds of the deletion, of the restore, and of undoing a rebuild. */
async function measure(pool: string, gigabytes: number): Promise<readonly number[]> {
  await muster(`launch busybox web --storage ${pool}`);
  for (let part = 0; part < 4 * gigabytes; part += 1)
    await muster(`exec web -- dd if=/dev/zero of=/part${part} bs=1000000 count=250 conv=fsync`);
  if (gigabytes > 0) await shell('mkdir /many; cd /many; for i in $(seq 100000); do echo $i >$i; done; sync');
  if (gigabytes > 0 && pool !== 'local') fullness.push(await fillPool(pool));
  const rounds: number[][] = [];
  for (let round = 0; round < Number(flags.samples); round += 1) {
    const deletion = [await time('delete --force web'), await time('trash restore --instance web')];
    await muster('rebuild --force web');
    rounds.push([...deletion, await time('trash restore --instance web --overwrite')]);
    if (gigabytes > 0) await shell('test -s /many/100000');
  }
  await muster('delete --force --purge web');
  return [0, 1, 2].map((at) => medianOf(rounds.map((round) => round[at] ?? 0)));
}

await applyImage(cluster);
await muster(`storage create fast btrfs size=${Number(flags.gigabytes) + 3}GiB`);
const rows: string[][] = [];
for (const [driver, pool] of [
  ['dir', 'local'],
  ['btrfs', 'fast'],
] as const) {
  const empty = await measure(pool, 0);
  const large = await measure(pool, Number(flags.gigabytes));
  for (const [at, step] of ['delete', 'trash restore', 'trash restore --overwrite'].entries()) {
    const little = empty[at] ?? 0;
    const much = large[at] ?? 0;
    rows.push([driver, `\`${step}\``, little.toFixed(2), much.toFixed(2), (much / little).toFixed(2)]);
    if (much > maxRatio * little) process.exitCode = 1;
  }
}
const page = `# Trash

Written by \`npm run bench:trash\`; ${availableParallelism()} cores, load average ${loadAverage} at the start. One member deletes a running BusyBox container, and restores it from the [trash](../how-to/undo-a-mistake.md). It then rebuilds it, and undoes that.
The large one also has 100,000 small files, and its btrfs pool is ${fullness.join()} full. A restore ends when the instance serves.
The figures are the seconds of each whole command, the median of ${flags.samples} runs. There is no peer, because LXD has no trash. The command exits with 1 if a ratio exceeds ${maxRatio}.

${formatMarkdownTable(['pool', 'command', 'empty', `${flags.gigabytes} GB`, 'ratio'], rows)}
`;
await writeFile(flags.out, page);
console.log(page);
