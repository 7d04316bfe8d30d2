import assert from 'node:assert/strict';
import { setImmediate as settle } from 'node:timers/promises';
import { silentLogger } from '../../../src/base/logger.ts';
import type { ClusterApi } from '../../../src/runtime/cluster-api.ts';
import { createEventRecorder } from '../../../src/runtime/record-event.ts';
import { FakeClock } from '../../support/fake-clock.ts';

describe('runtime/record-event', () => {
  it("neither drops nor delays a namespace's Event behind the flood of another", async () => {
    const written: string[] = [];
    const create = (_resource: unknown, { metadata }: { metadata: { namespace: string } }) =>
      Promise.resolve(written.push(metadata.namespace));
    const recorder = createEventRecorder({
      clusterApi: { create } as unknown as ClusterApi,
      component: 'test',
      host: 'n1',
      clock: new FakeClock(),
      random: Math.random,
      logger: silentLogger,
    });
    const record = (namespace: string, name: string): void =>
      recorder.record(
        { apiVersion: 'v1', kind: 'Secret', metadata: { namespace, name } },
        'Normal',
        'A',
        'b',
      );
    for (let index = 0; index < 3_000; index += 1) record('red', `web-${index}`);
    record('blue', 'web');
    const stop = new AbortController();
    const running = recorder.run(stop.signal);
    await settle();
    stop.abort();
    await running;
    assert.equal(written.length, 1_001);
    assert(written.indexOf('blue') < 10);
  });
});
