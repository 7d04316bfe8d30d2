import assert from 'node:assert/strict';
import { HostError, isHostError } from '../../../../src/hostagent/exec/host-error.ts';
import type { StorageDriver } from '../../../../src/hostagent/storage/driver.ts';
import { withHungDiskGuard } from '../../../../src/hostagent/storage/guard-driver.ts';
import { FakeClock } from '../../../support/fake-clock.ts';

const signal = new AbortController().signal;
const slow = { name: 'slow', uid: 'u1', source: '/srv/slow' };
const good = { name: 'good', uid: 'u2', source: '/srv/good' };
const isSilent = (error: unknown): boolean =>
  isHostError(error, 'Timeout') && /does not respond/.test(error.message);

describe('hostagent/storage/guard-driver', () => {
  const build = () => {
    const clock = new FakeClock();
    const state = { hangs: true, looks: 0 };
    const driver: StorageDriver = {
      name: 'dir',
      defaultSource: () => '',
      send: () => assert.fail('nothing is sent'),
      receive: () => assert.fail('nothing is received'),
      observe({ source }) {
        state.looks += 1;
        return source === slow.source && state.hangs
          ? Promise.reject(new HostError('Timeout', 'running sh took too long'))
          : Promise.resolve({ exists: true, volumes: [], snapshots: [], images: [], hasLeftovers: false });
      },
      measure: () => Promise.resolve({ totalBytes: 1, usedBytes: 0 }),
      apply: (_pool, _step, until) =>
        new Promise((_resolve, reject) => {
          until.addEventListener('abort', () => {
            reject(until.reason as Error);
          });
        }),
    };
    return { clock, state, guarded: withHungDiskGuard(driver, clock) };
  };

  it('queries a hanging disk once, and other disks as usual', async () => {
    const { guarded, state } = build();
    for (let time = 0; time < 3; time += 1) await assert.rejects(guarded.observe(slow, signal), isSilent);
    assert.equal(state.looks, 1);
    assert.equal((await guarded.observe(good, signal)).exists, true);
  });

  it('queries an unresponsive disk again after a delay', async () => {
    const { clock, guarded, state } = build();
    await assert.rejects(guarded.observe(slow, signal), isSilent);
    state.hangs = false;
    await clock.advance(10_000);
    assert.equal((await guarded.observe(slow, signal)).exists, true);
    assert.equal((await guarded.observe(slow, signal)).exists, true);
  });

  it('aborts the work on a disk that stops responding', async () => {
    const { guarded } = build();
    const work = guarded.apply(slow, { action: 'removeLeftovers' }, signal);
    await assert.rejects(guarded.observe(slow, signal), isSilent);
    await assert.rejects(work, isSilent);
  });
});
