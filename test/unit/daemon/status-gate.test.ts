import assert from 'node:assert/strict';
import { isApiError } from '../../../src/api/api-error.ts';
import { createStaleStatusReadBarrier } from '../../../src/daemon/run/stale-status-read-barrier.ts';
import { neverAborted } from '../../support/build-objects.ts';
import { FakeClock } from '../../support/fake-clock.ts';

describe('daemon/run/stale-status-read-barrier', () => {
  it('delays a request until the gate opens', async () => {
    const clock = new FakeClock();
    const gate = createStaleStatusReadBarrier(clock);
    const order: string[] = [];
    const request = gate.pass(neverAborted).then(() => order.push('passed'));
    await clock.advance(5_000);
    order.push('opened');
    gate.open();
    await request;
    assert.deepEqual(order, ['opened', 'passed']);
  });

  it('asks a client to retry after ten seconds, and gives up on the host agent after two minutes', async () => {
    const clock = new FakeClock();
    const gate = createStaleStatusReadBarrier(clock);
    const refused = assert.rejects(gate.pass(neverAborted), (error) =>
      isApiError(error, 'ServiceUnavailable'),
    );
    await clock.advance(120_000);
    await refused;
    await gate.pass(neverAborted);
  });
});
