import assert from 'node:assert/strict';
import { silentLogger } from '../../../../src/base/logger.ts';
import type { InstanceObservation, InstanceStep } from '../../../../src/hostagent/instance/driver.ts';
import { listStopOrders, stopInstances } from '../../../../src/hostagent/agents/instance/stop-instances.ts';
import { buildInstance, buildProfile, neverAborted } from '../../../support/build-objects.ts';
import { FakeClock } from '../../../support/fake-clock.ts';

describe('hostagent/agents/instance/stop-instances', () => {
  it('stops instances in reverse boot order, and kills those that time out', async () => {
    const clock = new FakeClock();
    const log: string[] = [];
    const running = new Map<string, InstanceObservation>();
    /** Those that take the given time to shut down; none: for ever. */
    const run = (name: string, shutdownMs: number) => {
      const spec = {
        name,
        uid: name,
        epoch: 1,
        hostname: name,
        rootfs: '/',
        environment: {},
        limits: {},
        devices: [],
      };
      running.set(name, { name, uid: name, epoch: 1, spec, state: 'Running', isFrozen: false });
      return { name, shutdownMs };
    };
    const all = [
      run('default_db', 100),
      run('default_web', 100),
      run('default_stuck', Infinity),
      run('other_db', 150),
    ];
    const end = (name: string, how: string): void => {
      log.push(`${name} ${how} at ${clock.monotonicMs()}`);
      running.delete(name);
    };
    const driver = {
      list: () => Promise.resolve([...running.keys()]),
      observe: (name: string) => Promise.resolve(running.get(name)),
      apply({ action, ...step }: InstanceStep) {
        const name = 'name' in step ? step.name : '';
        const known = running.get(name);
        if (action === 'kill') end(name, 'killed');
        if (action !== 'requestStop' || known === undefined) return Promise.resolve();
        running.set(name, { ...known, stopRequestedAtMs: clock.now() });
        const { shutdownMs = 0 } = all.find((one) => one.name === name) ?? {};
        if (shutdownMs < Infinity) clock.after(shutdownMs, () => end(name, 'ended'));
        return Promise.resolve();
      },
    };
    const first = buildProfile('first', { spec: { boot: { priority: 10 } } });
    const orders = listStopOrders(
      [
        buildInstance('db', { spec: { profiles: ['first'] } }),
        buildInstance('stuck', { spec: { profiles: [], boot: { stopSeconds: 2 } } }),
        buildInstance('db', { namespace: 'other', spec: { profiles: [], boot: { priority: 10 } } }),
      ],
      [first],
    );
    const beganMs = clock.monotonicMs();
    const records = { get: () => Promise.resolve(undefined) };
    const done = stopInstances({ driver, records, clock, logger: silentLogger }, orders, neverAborted);
    await new Promise((resolve) => setImmediate(resolve));
    await clock.advance(10_000);
    await done;
    assert.deepEqual(log, [
      `default_web ended at ${beganMs + 100}`,
      `other_db ended at ${beganMs + 150}`,
      `default_stuck killed at ${beganMs + 2_000}`,
      `default_db ended at ${beganMs + 2_300}`,
    ]);
  });
});
