import assert from 'node:assert/strict';
import { createChangeWaiter } from '../../../src/runtime/create-change-waiter.ts';
import { FakeClock } from '../../support/fake-clock.ts';

function buildSource() {
  const listeners = new Set<() => void>();
  return {
    listeners,
    change: (): void => {
      for (const changed of listeners) changed();
    },
    source: {
      subscribe(changed: () => void) {
        listeners.add(changed);
        return () => listeners.delete(changed);
      },
    },
  };
}

const never = new AbortController().signal;

/** Whether the wait is over, once everything that could end it now has run. */
async function isOver(wait: Promise<void>): Promise<boolean> {
  const state = { isOver: false };
  void wait.then(() => {
    state.isOver = true;
  });
  await new Promise((resolve) => setImmediate(resolve));
  return state.isOver;
}

describe('createChangeWaiter', () => {
  it('waits for the timeout if nothing changes', async () => {
    const clock = new FakeClock();
    const wait = createChangeWaiter([buildSource().source], clock).wait(1_000, never);
    await clock.advance(999);
    assert.equal(await isOver(wait), false);
    await clock.advance(1);
    assert.equal(await isOver(wait), true);
  });

  it('ends one wait, and not the next, when any source changes', async () => {
    const first = buildSource();
    const second = buildSource();
    const changes = createChangeWaiter([first.source, second.source], new FakeClock());
    const wait = changes.wait(1_000, never);
    assert.equal(await isOver(wait), false);
    second.change();
    assert.equal(await isOver(wait), true);
    assert.equal(await isOver(changes.wait(1_000, never)), false);
  });

  it('does not miss a change that came between two waits', async () => {
    const { source, change } = buildSource();
    const changes = createChangeWaiter([source], new FakeClock());
    change();
    assert.equal(await isOver(changes.wait(1_000, never)), true);
    assert.equal(await isOver(changes.wait(1_000, never)), false);
  });

  it('ends a wait at the abort', async () => {
    const stop = new AbortController();
    const wait = createChangeWaiter([], new FakeClock()).wait(1_000, stop.signal);
    stop.abort();
    assert.equal(await isOver(wait), true);
  });

  it('unsubscribes from its sources', () => {
    const { source, listeners } = buildSource();
    createChangeWaiter([source], new FakeClock())[Symbol.dispose]();
    assert.equal(listeners.size, 0);
  });
});
