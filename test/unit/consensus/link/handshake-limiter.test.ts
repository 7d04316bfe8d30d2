import assert from 'node:assert/strict';
import { Duplex } from 'node:stream';

import { createHandshakeLimiter } from '../../../../src/consensus/link/handshake-limiter.ts';
import { FakeClock } from '../../../support/fake-clock.ts';

function buildConnection(): Duplex {
  return new Duplex({ read: () => undefined });
}

describe('consensus/link/handshake-limiter', () => {
  it('closes handshakes that take too long, and keeps those that finish in time', async () => {
    const clock = new FakeClock();
    const admit = createHandshakeLimiter(clock, { connections: 8, timeoutMs: 100 });
    const quick = buildConnection();
    const slow = buildConnection();
    const leave = admit(quick);
    admit(slow);
    await clock.advance(99);
    leave();
    await clock.advance(1);
    assert.deepEqual([quick.destroyed, slow.destroyed], [false, true]);
  });

  it('evicts the oldest handshake to admit a new one', () => {
    const admit = createHandshakeLimiter(new FakeClock(), { connections: 2, timeoutMs: 100 });
    const all = Array.from({ length: 4 }, buildConnection);
    for (const connection of all) admit(connection);
    assert.deepEqual(
      all.map(({ destroyed }) => destroyed),
      [true, true, false, false],
    );
  });
});
