import assert from 'node:assert/strict';

import { trackPendingPasses } from '../../../../scripts/test/pending-passes.ts';

function setUp(...initial: readonly string[]) {
  const mounts = new Set(initial);
  const recorded: string[] = [];
  const passes = trackPendingPasses(() => [...mounts]);
  function start(name: string) {
    const before = [...mounts];
    return async function end() {
      passes.add({ name, before, record: () => Promise.resolve(void recorded.push(name)) });
      await passes.recordClean();
    };
  }
  return { mounts, recorded, passes, start };
}

describe('scripts/test/pending-passes', () => {
  it('records a pass at once, and only once, if all that is there is older than its run', async () => {
    const { recorded, passes, start } = setUp('older');
    await Promise.all([start('a')(), passes.recordClean()]);
    assert.deepEqual(recorded, ['a']);
  });

  it('waits until a run beside it has removed its mount', async () => {
    const { mounts, recorded, start } = setUp();
    const endA = start('a');
    const endB = start('b');
    mounts.add('of b');
    await endA();
    assert.deepEqual(recorded, []);
    mounts.delete('of b');
    await endB();
    assert.deepEqual(recorded, ['a', 'b']);
  });

  it('records no pass of the runs that may have left a mount, but those of earlier and later runs', async () => {
    const { mounts, recorded, passes, start } = setUp();
    await start('earlier')();
    const endA = start('a');
    const endB = start('b');
    mounts.add('left');
    await endA();
    await start('later')();
    await endB();
    assert.deepEqual(recorded, ['earlier', 'later']);
    assert.deepEqual(Object.fromEntries(passes.listSuspects()), { a: ['left'], b: ['left'] });
  });
});
