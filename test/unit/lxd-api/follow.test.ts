import assert from 'node:assert/strict';
import { once } from 'node:events';
import { setImmediate } from 'node:timers/promises';
import type { Instance } from '../../../src/api/generated/instance.ts';
import { classifyProgress } from '../../../src/api/instance/instance-progress.ts';
import type { Call } from '../../../src/lxd-api/call.ts';
import { followInstance } from '../../../src/lxd-api/instances/follow.ts';
import { FakeClock } from '../../support/fake-clock.ts';

describe('lxd-api: following an instance whose status does not change', () => {
  const cases = [
    ['Failed', 10],
    ['Starting', 120],
  ] as const;
  for (const [reason, seconds] of cases)
    it(`gives up after ${seconds} s with the cause, when the reason is ${reason}`, async () => {
      const clock = new FakeClock();
      const clusterApi = {
        get: () => Promise.resolve(instance),
        async *watch(_resource: unknown, _scope: unknown, signal: AbortSignal) {
          await once(signal, 'abort');
          signal.throwIfAborted();
          yield* [];
        },
      };
      const ready = { type: 'Ready', status: 'False', reason, message: 'the cause', observedGeneration: 1 };
      const instance = {
        metadata: { name: 'web', generation: 1 },
        spec: {},
        status: { member: 'n1', observedGeneration: 1, conditions: [ready] },
      } as unknown as Instance;
      const call = { clock, clusterApi, signal: new AbortController().signal } as unknown as Call;
      const failing = assert.rejects(followInstance(call, instance, classifyProgress), {
        message: `Gave up after ${seconds} s: the cause`,
      });
      await setImmediate(); // lets the first read finish
      // The deadline is checked every 300 ms.
      await clock.advance(seconds * 1_000 + 300);
      await failing;
    });
});
