import { namesOf, time, type Disks, type Launch } from '../systems/system.ts';
import { image, type Row } from './order.ts';
import type { TimedWork } from './profile.ts';

export interface Trial {
  /** Also the name of the pool. */
  readonly driver: string;
  readonly ours: Disks;
  readonly theirs: Disks;
  readonly samples: number;
  /** Answers where transfers go. */
  readonly prepareTransfers: () => Promise<Partial<Launch>>;
  /** What one has left undone is not to be charged to the other. */
  readonly settle: () => Promise<unknown>;
  /** Runs the last sample of each operation, and prints what it caused. */
  readonly profile?: ((work: TimedWork) => Promise<number>) | undefined;
}

/** The systems take turns, so that whatever else the machine does hits both alike. Leaves what it has made, but for the clones. */
export async function measureDriver(trial: Trial): Promise<readonly Row[]> {
  const { driver, ours, theirs, samples, settle, profile } = trial;
  const launch = { image, pool: driver, member: 'n1' };
  const measure = async (
    what: string,
    work: (system: Disks, name: string) => Promise<void>,
  ): Promise<Row> => {
    const row = { driver, what, oursMs: new Array<number>(), theirsMs: new Array<number>() };
    // The first round is the warm-up: it unpacks the image, fills caches and compiles code.
    for (const [round, name] of namesOf(driver, 1 + samples).entries()) {
      const tookMs: number[] = [];
      for (const system of [ours, theirs]) {
        await settle();
        const run = (): Promise<number> => time(() => work(system, name));
        tookMs.push(Math.round(await (round === samples && profile !== undefined ? profile(run) : run())));
      }
      const [oursMs = NaN, theirsMs = NaN] = tookMs;
      const step = round === 0 ? 'warm-up' : `${round}/${samples}`;
      console.log(`${driver}: ${what} ${step}: Muster ${oursMs} ms, LXD ${theirsMs} ms`);
      if (round === 0) continue;
      row.oursMs.push(oursMs);
      row.theirsMs.push(theirsMs);
    }
    return row;
  };
  const rows = [
    await measure('create', (system, name) => system.create(name, launch)),
    await measure('snapshot', (system, name) => system.snapshot(name)),
    await measure('restore', (system, name) => system.restore(name)),
    await measure('clone', (system, name) => system.copy(name, `${name}-clone`, launch)),
    await measure('delete', (system, name) => system.delete(`${name}-clone`)),
  ];
  const far = { ...launch, ...(await trial.prepareTransfers()) };
  return [...rows, await measure('transfer', (system, name) => system.copy(name, `${name}-far`, far))];
}
