// `npm run bench:growth`: the same work on a cluster of 1,000 instances and of 10,000, into docs/benchmarks/growth.md.
// --quick uses 200 and 2,000, and only prints the table.
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { availableParallelism } from 'node:os';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

import { describeTestDirectory } from '../scripts/lab/checkout.ts';
import { readFlags } from '../scripts/read-flags.ts';
import { stalledAfterMs } from '../src/api/report-condition.ts';
import { createNamespaces, fillInstances, removeCreated } from './api/instance-load.ts';
import { type CallPlan, leaderTarget, measureCalls } from './api/measure-calls.ts';
import { measureFanOut } from './api/measure-fan-out.ts';
import { startBenchCluster } from './kit/bench-cluster.ts';
import { medianOf } from './kit/latencies.ts';
import { formatFigure, formatMarkdownTable } from './kit/markdown-table.ts';
import { waitUntilIdle } from './kit/wait-until-idle.ts';
import { buildBenchImage } from './systems/build-bench-image.ts';
import { MusterSystem } from './systems/muster-system.ts';
import { discard, namesOf, poll, time, warmUp } from './systems/system.ts';

const { quick } = readFlags({ quick: { type: 'boolean', default: false } });
const [few, many] = quick ? [200, 2_000] : [1_000, 10_000];
const times = { durationMs: quick ? 1_000 : 3_000, warmUpMs: 500 };
const idleSeconds = quick ? 5 : 30;
const launch = { image: 'busybox', pool: 'dir' };
const report = (line: string): void => console.log(line);

if (process.getuid?.() !== 0) throw new Error('network namespaces need root: sudo npm run bench:growth');
await using stack = new AsyncDisposableStack();
const directory = describeTestDirectory('bench-growth-image');
await mkdir(directory, { recursive: true });
stack.defer(() => rm(directory, { recursive: true }));
const cluster = await startBenchCluster({ name: 'bgrow', members: 3, report });
const muster = stack.use(new MusterSystem(cluster));
await createNamespaces(await leaderTarget(cluster));
await muster.addPools();
await muster.addImage(launch.image, await buildBenchImage(directory, 2));
await warmUp(muster, launch);

const small = await measureAt(few, few);
const large = await measureAt(many, many - few);
const table = formatMarkdownTable(
  ['', ...[few, many].map((count) => `${formatFigure(count)} instances`), 'ratio'],
  [...small].map(([what, figure]) => {
    const grown = large.get(what) ?? Number.NaN;
    return [what, formatFigure(figure), formatFigure(grown), (grown / figure).toFixed(1)];
  }),
);
report(table);
if (!quick) await writeFile(path.join(import.meta.dirname, '../docs/benchmarks/growth.md'), describe(table));

async function measureAt(count: number, missing: number): Promise<ReadonlyMap<string, number>> {
  const figures = new Map<string, number>();
  const note = (what: string, figure: number): void => {
    figures.set(what, figure);
    report(`${count} instances: ${what}: ${formatFigure(figure)}`);
  };
  const measure = async (plan: Omit<CallPlan, 'run' | 'what'>) => {
    const result = await measureCalls(cluster, { ...plan, what: '', run: `${plan.call}-${count}` }, times);
    if (result.failures > 0) throw new Error(`a call failed: ${result.firstFailure}`);
    await waitUntilIdle(cluster, report);
    return result.latency.p50Ms;
  };

  await fillInstances(await leaderTarget(cluster), `fill-${count}`, missing);
  await waitUntilNoWrites();
  await waitUntilIdle(cluster, report);
  note('idle CPU, % of a core', (await measureCpuMs(() => delay(idleSeconds * 1_000))) / 10 / idleSeconds);
  const usages = await Promise.all(cluster.members.map((member) => cluster.usage(member)));
  note('memory of the leader, MB', Math.max(...usages.map(({ rssBytes }) => rssBytes / 1e6)));
  note('memory of a follower, MB', Math.min(...usages.map(({ rssBytes }) => rssBytes / 1e6)));

  const names = namesOf(`real-${count}`, quick ? 3 : 9);
  const launchesMs: number[] = [];
  const launchCpuMs = await measureCpuMs(async () => {
    for (const name of names) launchesMs.push(await time(() => muster.launch(name, launch)));
    await waitUntilIdle(cluster, report);
  });
  note('launch, ms', medianOf(launchesMs));
  note('launch, ms of CPU', launchCpuMs / names.length);
  note('stop and delete, ms of CPU', (await measureCpuMs(() => discard(muster, names))) / names.length);

  note('list a page of 100, ms', await measure({ call: 'list', clients: 1, limit: 100 }));
  const listMs = await measure({ call: 'list', clients: 1, limit: count });
  note('list all, ms per 1,000', (listMs * 1_000) / count);
  note('apply, ms', await measure({ call: 'apply', clients: 1 }));
  note('create, ms', await measure({ call: 'create', clients: 1 }));
  await removeCreated(await leaderTarget(cluster));
  await waitUntilIdle(cluster, report);
  note(
    'write until 100 watchers have it, ms',
    (await measureFanOut(cluster, 100, times.durationMs)).latency.p50Ms,
  );
  return figures;
}

/** The controllers write once more when an Instance has been unresolved for `stalledAfterMs`. */
async function waitUntilNoWrites(): Promise<void> {
  await poll('the end of the writes', async () => {
    const before = await muster.readRevision();
    await delay(stalledAfterMs + 1_000);
    // Members report on their pools now and then.
    return (await muster.readRevision()) - before < 10;
  });
}

/** Of all members together. */
async function measureCpuMs(work: () => Promise<unknown>): Promise<number> {
  const read = async (): Promise<number> => {
    const usages = await Promise.all(cluster.members.map((member) => cluster.usage(member)));
    return usages.reduce((sum, usage) => sum + usage.cpuSeconds + usage.childrenCpuSeconds, 0);
  };
  const before = await read();
  await work();
  return ((await read()) - before) * 1_000;
}

function describe(figures: string): string {
  return `# Growth from 1,000 to 10,000 instances

Written by \`npm run bench:growth\` on ${new Date().toISOString().slice(0, 10)}, with three members on one host with ${availableParallelism()} cores.
The launches start real containers. The other Instances name an image that does not exist, so the controllers reconcile them but no host has them.
Times are medians with one client, and CPU is the total of all members. A ratio of 1 means that the cost does not depend on the number of instances.
Memory grows with it, because every member holds all objects.

${figures}
`;
}
