import { setTimeout as sleep } from 'node:timers/promises';

import { clusters } from '../../../src/api/generated/resources.ts';
import { clusterName } from '../../../src/api/names.ts';
import { defineAction } from '../history/action.ts';
import type { Run } from '../history/run.ts';
import { members } from '../world.ts';

/** The members imitate the next release, one at a time. The upgrade is then undone or finished. */
export const upgrade = defineAction({
  weight: 0.2,
  isExclusive: true,
  choose: (random) => ({ isUndone: random.next() < 0.5 }),
  async perform({ isUndone }, run) {
    await run.awaitFaults();
    const level = await readLevel(run);
    if (level === undefined) return;
    await install(run, level + 1);
    if (isUndone) await install(run, level);
    if (((await readLevel(run)) ?? level) !== level)
      run.report(4, 'upgrade', `feature level ${level} was not held`);
    if (isUndone || run.ending.signal.aborted) return;
    const { outcome, output } = await run.muster('cluster upgrade --finish');
    if (outcome !== 'succeeded' || (await readLevel(run)) === level)
      run.report(4, 'upgrade', `the upgrade was not finished: ${output.trim()}`);
  },
});

async function install(run: Run, level: number): Promise<void> {
  const { world } = run;
  for (const member of members) {
    world.levels.set(member, level);
    await run.fault(
      member,
      `restart with feature level ${level}`,
      1,
      () => world.killDaemon(member),
      () => world.start(member),
    );
    await sleep(8_000);
  }
}

/** Undefined during an election. */
function readLevel({ world }: Run): Promise<number | undefined> {
  return world
    .withApi((api) => api.get(clusters, { name: clusterName }, new AbortController().signal))
    .then(
      (cluster) => cluster?.status?.featureLevel,
      () => undefined,
    );
}
