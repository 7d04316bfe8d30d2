import { randomBytes } from 'node:crypto';

import { medianOf } from '../kit/latencies.ts';
import { formatFigure, formatMarkdownTable } from '../kit/markdown-table.ts';
import { takeTurns } from '../kit/take-turns.ts';
import { discard, namesOf, pools, time, warmUp, type Launch, type System } from '../systems/system.ts';

/** What was measured, and the milliseconds of each system. */
type Row = readonly [what: string, ms: readonly number[]];

const pushed = randomBytes(1e6);

export async function measureTimes(
  systems: readonly System[],
  image: string,
  isQuick: boolean,
): Promise<string> {
  const [samples, inRow, atOnce] = isQuick ? [3, 5, 5] : [9, 50, 20];
  const rows: Row[] = [];
  for (const pool of pools) {
    const launch = { image, pool };
    await Promise.all(systems.map((system) => warmUp(system, launch)));
    const measured = [
      ...(await measureEach(systems, launch, samples)),
      ...(await measureMany(systems, launch, inRow, atOnce)),
    ];
    rows.push(...measured.map(([what, ms]): Row => [`${pool}: ${what}`, ms]));
  }
  const cells = rows.map(([what, ms]) => {
    const [ours = NaN, theirs = NaN] = ms;
    return [what, ...ms.map(formatFigure), formatFigure(Math.round((100 * ours) / theirs))];
  });
  return `Times in milliseconds. For single operations, the median of ${samples}.

${formatMarkdownTable(['', ...systems.map(({ name }) => name), '% of LXD'], cells)}`;
}

/** The times of each system. */
function timeTurns<T>(
  systems: readonly System[],
  items: readonly T[],
  work: (system: System, item: T) => Promise<unknown>,
): Promise<readonly number[][]> {
  return takeTurns(systems, items, (system, item) => time(() => work(system, item)));
}

async function measureEach(
  systems: readonly System[],
  launch: Launch,
  samples: number,
): Promise<readonly Row[]> {
  const names = namesOf('each', samples);
  const rows: Row[] = [];
  const measure = async (what: string, work: (system: System, name: string) => Promise<void>) => {
    console.log(`${launch.pool}: ${what}`);
    rows.push([what, (await timeTurns(systems, names, work)).map(medianOf)]);
  };
  await measure('launch', (system, name) => system.launch(name, launch));
  await measure('exec', (system, name) => system.exec(name));
  await measure('push 1 MB', (system, name) => system.push(name, pushed));
  await measure('stop', (system, name) => system.stop(name));
  await measure('start', (system, name) => system.start(name));
  await Promise.all(systems.flatMap((system) => names.map((name) => system.stop(name))));
  await measure('delete', (system, name) => system.delete(name));
  await measure('launch, until it has an address', async (system, name) => {
    await system.launch(name, launch);
    await system.waitForAddress(name);
  });
  await Promise.all(systems.map((system) => discard(system, names)));
  return rows;
}

async function measureMany(
  systems: readonly System[],
  launch: Launch,
  inRow: number,
  atOnce: number,
): Promise<readonly Row[]> {
  console.log(`${launch.pool}: many launches`);
  const turns = namesOf('row', 5).map((prefix) => namesOf(prefix, inRow / 5));
  const serial = await timeTurns(systems, turns, async (system, names) => {
    for (const name of names) await system.launch(name, launch);
  });
  const crowd = namesOf('crowd', atOnce);
  const parallel = await timeTurns(systems, [crowd], (system, names) =>
    Promise.all(names.map((name) => system.launch(name, launch))),
  );
  await Promise.all(systems.map((system) => discard(system, [...turns.flat(), ...crowd])));
  return [
    [`${inRow} launches, one after another`, serial.map((ms) => ms.reduce((sum, one) => sum + one))],
    [`${atOnce} more, at once`, parallel.flat()],
  ];
}
