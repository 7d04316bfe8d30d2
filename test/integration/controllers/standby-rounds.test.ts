import assert from 'node:assert/strict';
import { events } from '../../../src/api/builtin.ts';
import { findCondition } from '../../../src/api/conditions.ts';
import { instances } from '../../../src/api/generated/resources.ts';
import { neverAborted } from '../../support/build-objects.ts';
import { SimMembers } from '../../support/members/sim-members.ts';
import { observeStandbyRounds, type Round } from '../../support/workloads/standby-rounds.ts';

describe('controllers: the rounds of standby copies, on simulated hosts', function () {
  this.timeout(180_000);
  let sim: SimMembers;
  let rounds: readonly Round[];

  before(async () => {
    sim = await SimMembers.start();
    rounds = await observeStandbyRounds(sim, 4, 10);
  });
  after(() => sim.daemons[Symbol.asyncDispose]());

  it('writes the Instance twice, and its Snapshot four times', () => {
    // On a busy host, a round also reports its progress.
    const [shortest] = rounds.map(({ writes }) => writes).toSorted((a, b) => a.length - b.length);
    assert.deepEqual(shortest, ['Instance', 'Snapshot', 'Snapshot', 'Instance', 'Snapshot', 'Snapshot']);
  });

  it('names the latest copy in the condition', async () => {
    const { status } = await sim.until(
      instances,
      'copied-0',
      (one) => one.status?.standby?.next === undefined,
    );
    const { message = '' } = findCondition(status, 'StandbyFresh') ?? {};
    assert(message.includes(`has a copy of its disk from ${status?.standby?.copy?.at ?? 'none'} `), message);
  });

  it('records no Normal Event for a Snapshot', async () => {
    const { items } = await sim.api.list(events, {}, neverAborted);
    assert.deepEqual(
      items.filter(({ involvedObject, type }) => involvedObject.kind === 'Snapshot' && type === 'Normal'),
      [],
    );
  });
});
