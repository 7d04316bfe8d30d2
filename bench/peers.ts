// `npm run bench:peers`: the same work on Muster, LXD and Incus, into docs/benchmarks/peers.md.
// --quick (small counts) and --only launch,list (some parts) are looks: they write into build/peers/ instead.
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { availableParallelism, loadavg } from 'node:os';
import path from 'node:path';

import { describeTestDirectory } from '../scripts/lab/checkout.ts';
import { readFlags } from '../scripts/read-flags.ts';
import { medianOf } from './kit/latencies.ts';
import { formatFigure } from './kit/markdown-table.ts';
import { Attempts } from './peers/attempts.ts';
import { formLxdApiPeer, formPeers } from './peers/form-peers.ts';
import { measureLeaderLoss, measureList, measureWrites } from './peers/measure-api.ts';
import {
  measureCopies,
  measureCrowd,
  measureEvacuation,
  measureExec,
  measureLaunches,
} from './peers/measure-containers.ts';
import { measureMachines } from './peers/measure-machines.ts';
import { measureRest } from './peers/measure-rest.ts';
import type { Row, Trial } from './peers/peer.ts';
import { traceLaunch } from './peers/trace-launch.ts';
import { drawFigures, findUnexplained, formatFigures, replaceRegion } from './peers/write-page.ts';
import { buildBenchImage } from './systems/build-bench-image.ts';
import { warmUp } from './systems/system.ts';

const parts: Readonly<Record<string, (trial: Trial) => Promise<readonly Row[]>>> = {
  // A member goes on for a minute and more with what its start has left to do.
  idle: ({ peers, isQuick }) => measureRest(peers, 'idle', isQuick ? [1, 2] : [70, 60]),
  launch: measureLaunches,
  machine: measureMachines,
  crowd: measureCrowd,
  exec: measureExec,
  copy: measureCopies,
  write: measureWrites,
  evacuation: measureEvacuation,
  leader: measureLeaderLoss,
  list: measureList,
};
/** These also measure Muster through LXD's API. */
const partsWithLxdApi = ['launch', 'exec', 'write', 'list'];
const allNames = ['forming', ...Object.keys(parts), 'timeline'];
const { only, quick } = readFlags({
  only: { type: 'string', default: allNames.join() },
  quick: { type: 'boolean', default: false },
});
const chosen = only.split(',');
if (chosen.some((name) => !allNames.includes(name)))
  throw new Error(`--only takes some of ${allNames.join()}, not "${only}"`);

const launch = { image: 'busybox', pool: 'btrfs' };
const directory = describeTestDirectory('bench-peers');
const reports = path.join(import.meta.dirname, '../docs/benchmarks');
const attempts = new Attempts(console.log);

async function compare(imageFile: string): Promise<{ names: readonly string[]; rows: readonly Row[] }> {
  const clusters = new AsyncDisposableStack();
  // A failed clean-up must neither hide why the comparison ended nor discard its figures.
  await using removal = new AsyncDisposableStack();
  removal.defer(() => attempts.run('removing the clusters', () => clusters.disposeAsync()));
  console.log('forming the clusters');
  const isFormingChosen = chosen.includes('forming');
  const { peers, rows: forming } = await formPeers(clusters, isFormingChosen && !quick ? 3 : 1);
  const names = peers.map(({ name }) => name);
  const rows = isFormingChosen ? [...forming] : [];
  const more = partsWithLxdApi.some((name) => chosen.includes(name)) ? [await formLxdApiPeer(clusters)] : [];
  await Promise.all(
    [...peers, ...more].map(async (peer) => {
      await peer.addImage(launch.image, imageFile);
      await warmUp(peer, launch);
    }),
  );
  for (const [name, measure] of Object.entries(parts).filter(([one]) => chosen.includes(one))) {
    const measured = await attempts.measure(
      name,
      partsWithLxdApi.includes(name) ? [...peers, ...more] : peers,
      (present) => measure({ peers: present, launch, directory, isQuick: quick }),
    );
    for (const { what, samples } of measured)
      console.log(`  ${what}: ${samples.map((own) => formatFigure(medianOf(own))).join(' · ')}`);
    for (const { samples, ...row } of measured) {
      const lxdApiSamples = samples[peers.length];
      rows.push({ ...row, samples: samples.slice(0, peers.length), ...(lxdApiSamples && { lxdApiSamples }) });
    }
  }
  return { names, rows };
}

await using cleanUp = new AsyncDisposableStack();
await rm(directory, { recursive: true, force: true });
await mkdir(directory);
cleanUp.defer(() => rm(directory, { recursive: true }));
const [loadBefore = 0] = loadavg();
const imageFile = await buildBenchImage(directory, 2);
const timeline = chosen.includes('timeline')
  ? await attempts.run('timeline', () => traceLaunch(launch, imageFile, quick))
  : undefined;
if (timeline !== undefined) console.log(timeline);
const { names, rows } = only === 'timeline' ? { names: [], rows: [] } : await compare(imageFile);

const figures = `${formatFigures(names, rows)}

![Each row of the table as Muster's figure divided by that of LXD and of Incus](peers.svg)

On ${availableParallelism()} CPUs, in ${Math.round(performance.now() / 60_000)} minutes; the host's load average before the run was ${loadBefore.toFixed(1)}.${attempts.problems.map((problem) => ` ${problem}`).join('')}`;
const before = await readFile(path.join(reports, 'peers.md'), 'utf8');
const page = replaceRegion(
  replaceRegion(before, 'figures', figures),
  'timeline',
  timeline ?? 'Not measured.',
);
const isWhole = !quick && allNames.every((name) => chosen.includes(name));
const target = isWhole ? reports : path.join(import.meta.dirname, '../build/peers');
await mkdir(target, { recursive: true });
await writeFile(path.join(target, 'peers.md'), page);
await writeFile(path.join(target, 'peers.svg'), drawFigures(names, rows));
console.log(`\n${figures}\n\nwritten into ${path.relative('.', target)}/peers.md`);
for (const what of findUnexplained(page, rows)) console.log(`it needs a paragraph that has **${what}**`);
process.exitCode = attempts.problems.length === 0 ? 0 : 1;
