import { setTimeout as sleep } from 'node:timers/promises';

import { clusters, instances } from '../../../src/api/generated/resources.ts';
import { checkManifests } from '../checks/check-manifests.ts';
import { defineAction } from '../history/action.ts';
import type { Run } from '../history/run.ts';
import { members } from '../world.ts';

/** Longer than healing takes. */
const lateSeconds = 90;

/** All hosts lose power, with or without a shutdown, and one returns late. Nothing else begins meanwhile. */
export const powerCycle = defineAction({
  weight: 0.4,
  isExclusive: true,
  choose: (random) => ({ isPlanned: random.next() < 0.5, late: random.pick(members) }),
  async perform({ isPlanned, late }, run) {
    const { observer, world } = run;
    await run.awaitFaults();
    // A member that has just failed is healed in spite of the power cut.
    await sleep(15_000);
    if (run.ending.signal.aborted) return;
    if (isPlanned) {
      await declareShutdown(run);
      const { outcome, output } = await run.muster('cluster shutdown --yes');
      if (outcome !== 'succeeded') run.report(4, 'shutdown', `the shutdown has failed: ${output.trim()}`);
    }
    const startMs = performance.now();
    await Promise.all(
      members.map((member) =>
        run.fault(
          member,
          'all hosts lose power',
          member === late ? lateSeconds : 5,
          () => world.powerOff(member),
          () => world.start(member),
        ),
      ),
    );
    const healed = observer
      .listChanges(instances)
      .find(
        ({ atMs, before, after }) =>
          atMs > startMs &&
          after?.status?.healed?.from === late &&
          before?.status?.member === late &&
          after.status.member !== late,
      );
    if (healed !== undefined)
      run.report(4, 'cold start', `${healed.name} was healed while ${late} was starting`);
    const { manifests } = run;
    if (!isPlanned || manifests === undefined) return;
    const isCleared = () => observer.get(clusters, 'cluster')?.spec?.shutdown === undefined;
    await run.waitUntil(isCleared, 60);
    if (!isCleared())
      run.report(3, 'ended shutdown', 'spec.shutdown is still set after the hosts have returned');
    await checkManifests(run, 'all');
    await manifests.applyAll();
    await checkManifests(run, 'all');
    // Otherwise a store that is restored from an earlier backup would take it for a new request.
    await run.insist(() => manifests.patch(clusters, 'cluster', { spec: { shutdown: null } }));
  },
});

/** In a declared history, the manifest requests the shutdown, and the command only follows it. */
async function declareShutdown(run: Run): Promise<void> {
  if (run.manifests === undefined) return;
  const request = `at-${Math.round(performance.now())}`;
  await run.patch(clusters, 'cluster', { spec: { shutdown: { request } } });
  await run.waitUntil(() => run.observer.get(clusters, 'cluster')?.status?.shutdown?.request === request, 30);
}
