import assert from 'node:assert/strict';
import { setImmediate } from 'node:timers/promises';
import { formatTimestamp } from '../../../../src/api/formats/timestamp.ts';
import type { Instance } from '../../../../src/api/generated/instance.ts';
import type { InstanceObservation } from '../../../../src/hostagent/instance/driver.ts';
import { checkLiveness } from '../../../../src/hostagent/instance/liveness/check-liveness.ts';
import { LivenessProbes } from '../../../../src/hostagent/instance/liveness/liveness-probes.ts';
import type { InstanceReconcileState } from '../../../../src/hostagent/instance/reconcile-state.ts';
import { buildCondition, type Differences } from '../../../support/build-objects.ts';
import { buildRunning } from '../../../support/controllers/maintenance-world.ts';
import { FakeClock } from '../../../support/fake-clock.ts';

const startedAtMs = 5_000;

function setUp() {
  const clock = new FakeClock();
  const guest = { isListening: false };
  const driver = {
    isListening: () => Promise.resolve(guest.isListening),
    open: () => assert.fail('it has no command'),
  };
  const liveness = new LivenessProbes(clock, driver, () => undefined);
  /** Reconciles once a second, and returns the second in which the probe has failed. */
  async function run(
    seconds: number,
    { spec, status }: Differences<Instance> = {},
    seen: Partial<InstanceObservation> = {},
  ) {
    for (let second = 0; second < seconds; second += 1) {
      const pass = {
        hostName: 'default_web',
        stored: buildRunning('web', { spec: { liveness: { port: 80 }, ...spec }, ...(status && { status }) }),
        observed: { state: 'Running', startedAtMs, isFrozen: false, ...seen },
        world: { getProfile: () => undefined },
      } as unknown as InstanceReconcileState; // all that is read
      checkLiveness({ clock, liveness }, pass);
      if (pass.livenessFailure !== undefined) return second;
      await setImmediate();
      await clock.advance(1_000);
    }
    return undefined;
  }
  return { guest, run };
}

describe('hostagent/instance/liveness', () => {
  it('fails after the initial delay and three probes, later for a VM', async () => {
    assert.equal(await setUp().run(200), 51);
    assert.equal(await setUp().run(200, { spec: { type: 'virtual-machine' } }), 141);
  });

  it('counts only consecutive failures', async () => {
    const { guest, run } = setUp();
    for (const [seconds, isListening] of [
      [45, false],
      [10, true],
      [20, false],
    ] as const) {
      guest.isListening = isListening;
      assert.equal(await run(seconds), undefined);
    }
  });

  const failure = { startedAt: formatTimestamp(startedAtMs), failedAt: '', message: '', restarts: 1 };
  for (const [name, instance, seen] of [
    ['is frozen', {}, { isFrozen: true }],
    ['moves', { status: { move: { to: 'b', reason: 'Requested' } } }, {}],
    ['shuts down', {}, { stopRequestedAtMs: 1 }],
    ['drains before a stop', { spec: { running: false } }, {}],
    ['has already failed', { status: { livenessFailure: failure } }, {}],
    [
      'runs cloud-init',
      { status: { conditions: [{ ...buildCondition('Ready'), reason: 'CloudInitRunning' }] } },
      {},
    ],
  ] satisfies [string, Differences<Instance>, Partial<InstanceObservation>][]) {
    it(`is suspended while the instance ${name}, and then starts over`, async () => {
      const { run } = setUp();
      assert.deepEqual(
        [await run(45), await run(100, instance, seen), await run(100)],
        [undefined, undefined, 51],
      );
    });
  }
});
