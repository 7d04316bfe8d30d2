import assert from 'node:assert/strict';
import { type Clock, systemClock } from '../../../src/base/clock.ts';
import { createTestClient } from '../../support/apiserver/api-client.ts';
import { startTestApiServer } from '../../support/apiserver/api-server.ts';
import { waitUntil } from '../../support/wait-until.ts';

const halfHourMs = 1_800_000; // the least after which a watch ends by itself; nothing else waits so long

describe('apiserver: a watch that fails as it begins', () => {
  it('leaves no timer behind', async () => {
    const waiting = new Set<() => void>();
    const clock: Clock = {
      ...systemClock,
      after(ms, callback) {
        const cancel = systemClock.after(ms, callback);
        if (ms >= halfHourMs) waiting.add(cancel);
        return () => {
          waiting.delete(cancel);
          cancel();
        };
      },
    };
    const server = await startTestApiServer({ clock });
    const admin = createTestClient(server.url, server.adminTls);
    try {
      server.store.watch = () => {
        assert(waiting.size > 0, 'the watch has no end of its own');
        throw new Error('a fault on the way');
      };
      await assert.rejects(admin.send('GET', '/api/v1/configmaps?watch=1'));
      await waitUntil(() => assert.equal(waiting.size, 0, 'the timer of the watch is still there'));
    } finally {
      await admin.close();
      await server.close();
    }
  });
});
