// `npm run bench:storage`: work on disks beside LXD, into docs/benchmarks/storage.md. --quick (small) only prints.
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { availableParallelism, loadavg } from 'node:os';
import path from 'node:path';

import { describeTestFolder } from '../scripts/lab/checkout.ts';
import { runCommand } from '../scripts/lab/run-command.ts';
import { readFlags } from '../scripts/read-flags.ts';
import { buildBenchImage } from './instances/build-bench-image.ts';
import { startLxdDaemons } from './instances/lxd-daemons.ts';
import { formLxdCluster } from './instances/lxd-system.ts';
import { startMuster } from './instances/muster-system.ts';
import { namesOf, patienceMs, pools, time, type DiskSystem, type Launch } from './instances/system.ts';
import { medianOf } from './kit/latencies.ts';
import { formatFigure, formatMarkdownTable } from './kit/markdown-table.ts';

type Operation = (system: DiskSystem, name: string, launch: Required<Launch>) => Promise<void>;

const { quick } = readFlags({ quick: { type: 'boolean', default: false } });
const [megabytes, samples] = quick ? [20, 1] : [500, 3];
const image = 'filled';
const directory = describeTestFolder('bench-images');
const operations: Readonly<Record<string, Operation>> = {
  create: (system, name, launch) => system.create(name, launch),
  snapshot: (system, name) => system.snapshot(name),
  restore: (system, name) => system.restore(name),
  clone: (system, name, launch) => system.copy(name, `${name}-clone`, launch),
  transfer: (system, name, launch) => system.copy(name, `${name}-far`, { ...launch, member: 'n2' }),
  delete: (system, name) => system.delete(`${name}-clone`),
};

/** The systems take turns, so that whatever else the machine does hits both alike. */
async function measurePool(systems: readonly DiskSystem[], pool: Launch['pool']): Promise<string[][]> {
  const launch = { image, pool, member: 'n1' };
  const rows = Object.entries(operations).map(([what, work]) => ({
    what,
    work,
    sides: systems.map((system) => ({ system, ms: new Array<number>() })),
  }));
  for (const system of systems) await system.create(`warm-${pool}`, launch);
  for (const name of namesOf(pool, samples)) {
    for (const { what, work, sides } of rows) {
      console.log(`${name}: ${what}`);
      for (const { system, ms } of sides) {
        // What one has left unwritten is not to be charged to the other.
        await runCommand('sync', ['--file-system', directory], { timeoutMs: patienceMs });
        ms.push(await time(() => work(system, name, launch)));
      }
    }
    await Promise.all(systems.flatMap((system) => [system.delete(name), system.delete(`${name}-far`)]));
  }
  return rows.map(({ what, sides }) => {
    const [ours = NaN, theirs = NaN] = sides.map(({ ms }) => medianOf(ms));
    return [`${pool}: ${what}`, ...[ours, theirs, Math.round((100 * ours) / theirs)].map(formatFigure)];
  });
}

await using cleanUp = new AsyncDisposableStack();
await rm(directory, { recursive: true, force: true });
await mkdir(directory);
cleanUp.defer(() => rm(directory, { recursive: true }));
const muster = cleanUp.use(await startMuster(2));
await muster.addPools();
const lxd = await formLxdCluster(cleanUp.use(await startLxdDaemons(2)).members, muster.endpoint);
const imageFile = await buildBenchImage(directory, megabytes);
for (const system of [muster, lxd]) await system.addImage(image, imageFile);
const cells: string[][] = [];
for (const pool of pools) cells.push(...(await measurePool([muster, lxd], pool)));

const [load = 0] = loadavg();
const report = `# Work on disks, beside LXD

Written by \`npm run bench:storage\`. Milliseconds from the request until the API says that it is done, the median of ${samples}. The instance is stopped, and
has ${megabytes} MB in files of 50 kB, from an image that was used in the pool before. Nothing changes between its snapshot and the restore. A clone is a new instance
from that snapshot, and a transfer is one on another member. The target is at most 100 % in each row. Other drivers are not measured.

${formatMarkdownTable(['', muster.name, lxd.name, '% of LXD'], cells)}

On ${availableParallelism()} processors; the machine's load average at the end was ${load.toFixed(1)}.
`;
console.log(report);
if (!quick) await writeFile(path.join(import.meta.dirname, '../docs/benchmarks/storage.md'), report);
