import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { TemporaryFreezes } from '../../../src/hostagent/instance/lxc/temporary-freezes.ts';
import { FakeClock } from '../../support/fake-clock.ts';

const name = 'default_web';

/** A directory stands for the container's cgroup. */
async function openContainer(state: string) {
  const directory = await mkdtempDisposable(join(tmpdir(), 'muster-still-'));
  const file = join(directory.path, 'freezer.state');
  writeFileSync(file, state);
  const clock = new FakeClock();
  const still = new TemporaryFreezes(clock);
  return {
    clock,
    read: () => readFileSync(file, 'utf8'),
    look: () => still.isFrozenOnRequest(name, [directory.path]),
    keep: (work: () => Promise<void>) => still.keep(name, [directory.path], 1_000, work),
    [Symbol.asyncDispose]: () => directory.remove(),
  };
}

describe('hostagent/instance/lxc/temporary-freezes', () => {
  it('never reports a temporarily frozen container as frozen', async () => {
    await using container = await openContainer('THAWED');
    const looks = [container.look()];
    const kept = container.keep(() => setImmediate());
    while ((await Promise.race([kept, setImmediate()])) === undefined) looks.push(container.look());
    assert(!(await Promise.all(looks)).includes(true));
  });

  it('does not let a timed-out copy end the freeze of the next one', async () => {
    await using container = await openContainer('THAWED');
    const begun = Promise.withResolvers<undefined>();
    const next = Promise.withResolvers<undefined>();
    const slow = container.keep(() => {
      begun.resolve(undefined);
      return next.promise;
    });
    await begun.promise;
    await container.clock.advance(1_000);
    const isWhole = await container.keep(async () => {
      next.resolve(undefined);
      assert.deepEqual([await slow, container.read()], [false, 'FROZEN']);
    });
    assert.deepEqual([isWhole, container.read()], [true, 'THAWED']);
  });

  it('leaves a container frozen whose spec requests that', async () => {
    await using container = await openContainer('FROZEN');
    assert.deepEqual([await container.keep(() => setImmediate()), await container.look()], [true, true]);
  });
});
