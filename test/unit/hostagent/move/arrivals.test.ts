import assert from 'node:assert/strict';
import { setImmediate as settle } from 'node:timers/promises';
import { HostError } from '../../../../src/hostagent/exec/host-error.ts';
import { IncomingMoveJobs, type CopyPass } from '../../../../src/hostagent/shared/arrivals.ts';
import { neverAborted } from '../../../support/build-objects.ts';
import { FakeClock } from '../../../support/fake-clock.ts';

describe('hostagent/shared/arrivals', () => {
  const cases = [
    ['gets over a source that is restarted', new Error('refused'), 5, 30_000, 'done'],
    ['keeps trying for a while', new Error('refused'), Infinity, 50_000, 'working'],
    ['does not keep an instance stopped for ever', new Error('refused'), Infinity, 70_000, 'failed'],
    ['does not fill a pool twice', new HostError('NoSpace', 'full'), 1, 30_000, 'failed'],
  ] as const;
  for (const [name, error, failures, afterMs, want] of cases) {
    it(name, async () => {
      const clock = new FakeClock();
      const arrivals = new IncomingMoveJobs(clock, neverAborted);
      let tries = 0;
      const work = () => ((tries += 1) > failures ? Promise.resolve() : Promise.reject(error));
      const pass = {
        id: '1',
        namespace: 'red',
        isLast: true,
        work,
        wake: () => undefined,
        end: () => Promise.resolve(),
      };
      await arrivals.ensure('web', pass);
      await settle();
      await clock.advance(afterMs);
      assert.equal((await arrivals.ensure('web', pass)).kind, want);
      assert.equal(
        (await arrivals.ensure('web', { ...pass, id: '2' })).kind,
        'working',
        'another attempt took over the result',
      );
    });
  }

  for (const isAllowed of [true, false])
    it(`gives the bytes of a copy ${isAllowed ? 'as numbers' : 'only in words below their feature level'}`, async () => {
      const arrivals = new IncomingMoveJobs(new FakeClock(), neverAborted, () => isAllowed);
      const byteProgress = { done: 1, total: 4 };
      const pass: CopyPass = {
        id: '1',
        namespace: 'red',
        isLast: false,
        work(report) {
          report('a quarter', byteProgress);
          return Promise.withResolvers<undefined>().promise;
        },
        wake: () => undefined,
        end: () => Promise.resolve(),
      };
      await arrivals.ensure('web', pass);
      await settle();
      const want = { kind: 'working', message: 'a quarter', ...(isAllowed && { byteProgress }) };
      assert.deepEqual(await arrivals.ensure('web', pass), want);
    });

  it('lets other incoming moves copy while failed moves wait for their retry', async () => {
    const arrivals = new IncomingMoveJobs(new FakeClock(), neverAborted);
    const done = () => Promise.resolve();
    const pass = { id: '1', namespace: 'red', isLast: false, work: done, wake: () => undefined, end: done };
    for (let index = 0; index < 20; index += 1)
      await arrivals.ensure(`red/${index}`, {
        ...pass,
        work: () => Promise.reject(new Error('no snapshot')),
      });
    await arrivals.ensure('blue/web', pass);
    await settle();
    assert.equal((await arrivals.ensure('blue/web', pass)).kind, 'done');
  });

  it('does not keep a stopped instance queued behind live moves that never complete', async () => {
    const arrivals = new IncomingMoveJobs(new FakeClock(), neverAborted);
    const done = () => Promise.resolve();
    const pass = { id: '1', namespace: 'red', isLast: true, work: done, wake: () => undefined, end: done };
    for (let index = 0; index < 20; index += 1)
      await arrivals.ensure(`red/${index}`, {
        ...pass,
        isLive: true,
        work: () => new Promise(() => undefined),
      });
    await arrivals.ensure('blue/web', pass);
    await settle();
    assert.equal((await arrivals.ensure('blue/web', pass)).kind, 'done');
  });

  it("receives a namespace's live move while those of another never end", async () => {
    const arrivals = new IncomingMoveJobs(new FakeClock(), neverAborted);
    const done = () => Promise.resolve();
    const pass = {
      id: '1',
      namespace: 'blue',
      isLast: true,
      isLive: true,
      work: done,
      wake: done,
      end: done,
    };
    for (let index = 0; index < 40; index += 1)
      await arrivals.ensure(`red/${index}`, {
        ...pass,
        namespace: 'red',
        work: () => new Promise(() => undefined),
      });
    await arrivals.ensure('blue/web', pass);
    await settle();
    assert.equal((await arrivals.ensure('blue/web', pass)).kind, 'done');
  });
});
