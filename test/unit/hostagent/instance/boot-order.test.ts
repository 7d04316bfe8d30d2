import assert from 'node:assert/strict';
import { createBootOrder } from '../../../../src/hostagent/instance/start/boot-order.ts';
import { FakeClock } from '../../../support/fake-clock.ts';

describe('hostagent/instance/start/boot-order', () => {
  const open = () => {
    const clock = new FakeClock();
    const order = createBootOrder(clock, [
      { uid: 'database', namespace: 'shop', priority: 10, delayMs: 5_000 },
      { uid: 'cache', namespace: 'shop', priority: 10, delayMs: 0 },
      { uid: 'web', namespace: 'shop', priority: 0, delayMs: 0 },
      { uid: 'stranger', namespace: 'other', priority: 0, delayMs: 0 },
    ]);
    const mayStart = (): readonly string[] =>
      ['database', 'cache', 'web', 'later'].filter((uid) => order.waitMs(uid) === 0);
    return { clock, order, mayStart };
  };

  it('starts the instances of the highest priority together, and later additions at any time', () => {
    assert.deepEqual(open().mayStart(), ['database', 'cache', 'later']);
  });

  it('starts lower priorities once all higher-priority instances were tried and their boot delay has passed', async () => {
    const { clock, order, mayStart } = open();
    order.note('database', true);
    assert(!mayStart().includes('web'));
    order.note('cache', false);
    assert.equal(order.waitMs('web'), 5_000);
    await clock.advance(5_000);
    assert(mayStart().includes('web'));
  });

  it('stops waiting for an instance that is not started within a minute', async () => {
    const { clock, mayStart } = open();
    await clock.advance(60_000);
    assert(mayStart().includes('web'));
  });

  it('applies the boot order to instances that an evacuation has kept stopped, however long ago', async () => {
    const clock = new FakeClock();
    const order = createBootOrder(clock, []);
    order.expect({ uid: 'database', namespace: 'shop', priority: 10, delayMs: 5_000 });
    order.expect({ uid: 'web', namespace: 'shop', priority: 0, delayMs: 0 });
    await clock.advance(3_600_000);
    assert(order.waitMs('web') > 0);
    assert.equal(order.waitMs('database'), 0);
    order.note('database', true);
    assert.equal(order.waitMs('web'), 5_000);
  });

  it('does not delay instances of another namespace', () => {
    const { order } = open();
    order.note('database', true);
    assert.equal(order.waitMs('stranger'), 0);
  });
});
