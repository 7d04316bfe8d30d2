import { readdir } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';

import { medianOf } from '../kit/latencies.ts';
import { formatFigure, formatMarkdownTable } from '../kit/markdown-table.ts';
import { findPrograms, sampleProcesses } from '../kit/sample-processes.ts';
import type { MusterSystem } from '../systems/muster-system.ts';
import {
  discard,
  forEachAtOnce,
  namesOf,
  time,
  warmUp,
  type Launch,
  type System,
} from '../systems/system.ts';

const settleMs = 3_000;
const operationsPerLife = 20;
const stretches = 8;

async function sampleHosts({ members }: System) {
  await delay(settleMs);
  const found = await findPrograms(members);
  const pids = found.map(({ pid }) => pid);
  const files = await Promise.all(pids.map((pid) => readdir(`/proc/${pid}/fd`).catch(() => [])));
  const database = await sampleProcesses(
    pids.filter((_, index) => found[index]?.program === 'muster-dqlite'),
  );
  return { ...(await sampleProcesses(pids)), databaseBytes: database.pssBytes, files: files.flat().length };
}

async function launchMany(system: System, launch: Launch, count: number): Promise<readonly string[]> {
  console.log(`${system.name}: launching ${count} containers`);
  const names = namesOf('many', count);
  await forEachAtOnce(names, 3, (name) => system.launch(name, launch));
  return names;
}

/** Leaves its containers to go with the clusters, which is quicker by minutes: it has to be the last part. */
export async function measureMemory(
  systems: readonly System[],
  image: string,
  isQuick: boolean,
): Promise<string> {
  const count = isQuick ? 12 : 200;
  const launch = { image, pool: 'btrfs' } as const;
  const measuring = systems.map(async (system) => {
    await warmUp(system, launch);
    const before = await sampleHosts(system);
    await launchMany(system, launch, count);
    const after = await sampleHosts(system);
    const each = (field: 'pssBytes' | 'rssBytes') => (after[field] - before[field]) / count;
    const bytes = [after.pssBytes, each('pssBytes'), each('rssBytes')];
    return [system.name, ...bytes.map((one) => formatFigure(one / 1e6))];
  });
  const rows = await Promise.all(measuring);
  return `Memory in MB of the daemons, helpers and monitors of all members, excluding the containers' own processes. PSS counts shared pages once.
In a whole run, Muster's total includes what [the wear](#wear) has added, which LXD does not go through.

${formatMarkdownTable(['', `PSS with ${count}`, 'PSS per container', 'RSS per container'], rows)}`;
}

/** Whether anything grows with use. */
export async function measureWear(system: MusterSystem, image: string, isQuick: boolean): Promise<string> {
  const [count, operations] = isQuick ? [6, 160] : [200, 40_000];
  const launch = { image, pool: 'btrfs' } as const;
  const names = await launchMany(system, launch, count);
  // Events would take 23,000 operations to reach their limit, and hide until then what has none.
  if (!isQuick) await system.fillEvents();
  const rows: string[][] = [];
  let before = await sampleHosts(system);
  for (let stretch = 1; stretch <= stretches; stretch += 1) {
    const launchesMs: number[] = [];
    await forEachAtOnce(
      namesOf(`life-${stretch}`, operations / stretches / operationsPerLife),
      3,
      async (name) => {
        launchesMs.push(await time(() => system.launch(name, launch)));
        await useUp(system, name);
      },
    );
    // The trash keeps each deleted instance for a day, so it would grow throughout the run.
    await system.emptyTrash();
    const after = await sampleHosts(system);
    const done = (stretch * operations) / stretches;
    const cpuSeconds = after.cpuSeconds - before.cpuSeconds;
    rows.push(
      [
        done,
        await system.readRevision(),
        await system.countEvents(),
        after.pssBytes / 1e6,
        after.databaseBytes / 1e6,
        after.count,
        after.files,
        cpuSeconds,
        medianOf(launchesMs),
      ].map(formatFigure),
    );
    console.log(rows.at(-1)?.join(' '));
    before = after;
  }
  await discard(system, names);
  return `Muster with ${count} containers running and Events at their limit, while three more at a time go through a cycle of ${operationsPerLife} operations: launch, stop, start, eight
execs, seven pushes, stop, delete. The trash is emptied before each row. Figures are totals over all members; CPU is the time used by their long-running processes since the previous row.

${formatMarkdownTable(['operations', 'writes', 'Events', 'PSS MB', 'of it dqlite', 'processes', 'open files', 'CPU s', 'launch ms'], rows)}`;
}

async function useUp(system: System, name: string): Promise<void> {
  await system.waitForAddress(name);
  await system.stop(name);
  await system.start(name);
  await system.exec(name);
  for (let round = 0; round < 7; round += 1) {
    await system.push(name, Buffer.from(name));
    await system.exec(name);
  }
  await discard(system, [name]);
}
