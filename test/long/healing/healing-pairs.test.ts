import assert from 'node:assert/strict';
import { exhaustMap, interval, retry } from 'rxjs';
import { findCondition, isTrue } from '../../../src/api/conditions.ts';
import type { Instance } from '../../../src/api/generated/instance.ts';
import { instances, members } from '../../../src/api/generated/resources.ts';
import { runMuster, tryMuster } from '../../support/clients/run-muster.ts';
import { useTestCluster } from '../../support/cluster.ts';
import type { DisruptionName } from '../../support/disruptions/disruptions.ts';
import {
  findRefusal,
  get,
  launchSubjects,
  mapAtOnce,
  names,
  prepareDisruptions,
} from '../../support/disruptions/pairs.ts';
import { eventually } from '../../support/eventually.ts';

// A failed member stops every disruption in the phase that it is in, so one failure serves all pairs. An evacuation would take
// the whole member; a move has the same phases.
const others = names.filter((name) => name !== 'evacuation');
const moments: Record<string, ((seen: Instance) => boolean) | undefined> = {
  'begun before the failure': undefined,
  'begun while the member is offline': ({ status }) => status?.state === 'Unknown',
  'begun during the healing': ({ status }) => findCondition(status, 'Prepared')?.reason === 'Healing',
};

describe('long: healing and every other disruption', function () {
  this.timeout(30 * 60_000);
  const cluster = useTestCluster({ name: 'hpairs', members: 3, prepare: prepareDisruptions });

  it('ends with one running instance and its data', async () => {
    const muster = (line: string) => runMuster(cluster(), line.split(' '));
    await using api = cluster().openApi(1);
    await muster('cluster set cluster.offline_threshold=11 cluster.healing_threshold=1');
    const cases = Object.keys(moments).flatMap((moment) =>
      others.map((name): [string, DisruptionName] => [moment, name]),
    );
    const subjects = await launchSubjects(
      cluster(),
      api,
      cases.map(([, name]) => [name]),
    );
    await mapAtOnce(subjects, 6, async (subject) => {
      subject.waitMs = 600_000;
      const standby = { everySeconds: 3_600, member: 'n1' };
      const asked = await subject.patch(instances, subject.name, { spec: { standby } });
      await subject.until(
        instances,
        asked,
        (seen) => isTrue(seen?.status, 'Healable') && seen?.status?.runLease?.heldBy !== undefined,
      );
    });

    const ended = new AbortController();
    const refusals = new Map<number, Promise<string | undefined>>();
    const begun: Promise<true>[] = [];
    for (const [index, [moment, name]] of cases.entries()) {
      const subject = subjects[index] ?? assert.fail();
      const start = (): void => void refusals.set(index, findRefusal(get(name), subject));
      const matches = moments[moment];
      if (matches !== undefined) await subject.onFirst(matches, start, ended.signal);
      else {
        const seen = Promise.withResolvers<true>();
        await subject.onFirst(
          (one) => Object.values(get(name).phases).some((is) => is(one)),
          () => {
            seen.resolve(true);
          },
          ended.signal,
        );
        begun.push(seen.promise);
      }
    }
    for (const [index, [moment, name]] of cases.entries())
      if (moments[moment] === undefined)
        refusals.set(index, findRefusal(get(name), subjects[index] ?? assert.fail()));
    // The others are somewhere between their request and their end.
    await Promise.race(begun);
    await cluster().kill(cluster().lab.member(3));
    await eventually('the healing', 400_000, () => {
      assert.equal(refusals.size, cases.length);
      return Promise.resolve();
    });
    ended.abort();
    await cluster().lab.start(cluster().lab.member(3));
    // A replica that a rollout has replaced waits for the stray of its name. The member reports its strays one by one.
    const discarding = interval(5_000)
      .pipe(
        exhaustMap(async () => {
          const { strays = [] } = (await cluster().get(members, 'n3')).status ?? {};
          const ids = strays.map(({ id }) => id);
          if (ids.length > 0)
            await tryMuster(cluster(), ['stray', 'discard', '--yes', '--member', 'n3', ...ids]);
        }),
        retry(),
      )
      .subscribe();

    const faults: string[] = [];
    await mapAtOnce([...cases.entries()], Infinity, async ([index, [moment, name]]) => {
      const subject = subjects[index] ?? assert.fail();
      const refusal = await refusals.get(index);
      try {
        const { root, volume } = await subject.readData();
        const meant = refusal === undefined ? get(name) : undefined;
        // What was erased on the failed member comes back with the standby copy.
        assert([meant?.root, 'after'].includes(root), `the root disk has "${root}"`);
        assert([meant?.volume, 'after'].includes(volume), `the volume has "${volume}"`);
      } catch (error) {
        faults.push(
          `${name}, ${moment} (${subject.id}; ${refusal}): ${(error as Error).message.slice(0, 3_000)}`,
        );
      }
    });
    discarding.unsubscribe();
    assert(faults.length === 0, faults.join('\n\n'));
  });
});
