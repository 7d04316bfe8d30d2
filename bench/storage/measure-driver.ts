import { namesOf, time, type Disks, type Launch } from '../systems/system.ts';
import { image, type Row } from './order.ts';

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
}

/** The systems take turns, so that whatever else the machine does hits both alike. Leaves what it has made, but for the clones. */
export async function measureDriver(trial: Trial): Promise<readonly Row[]> {
  const { driver, ours, theirs, samples, settle } = trial;
  const launch = { image, pool: driver, member: 'n1' };
  const measure = async (
    what: string,
    work: (system: Disks, name: string) => Promise<void>,
  ): Promise<Row> => {
    const row = { driver, what, oursMs: new Array<number>(), theirsMs: new Array<number>() };
    for (const name of namesOf(driver, samples)) {
      for (const [system, ms] of [
        [ours, row.oursMs],
        [theirs, row.theirsMs],
      ] as const) {
        await settle();
        ms.push(Math.round(await time(() => work(system, name))));
      }
    }
    console.log(`${driver}: ${what}: ${row.oursMs.join(' ')} beside ${row.theirsMs.join(' ')}`);
    return row;
  };
  // CephFS keeps nothing of an image, and each copy there is dear.
  if (driver !== 'cephfs') for (const system of [ours, theirs]) await system.create(`${driver}-warm`, launch);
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
