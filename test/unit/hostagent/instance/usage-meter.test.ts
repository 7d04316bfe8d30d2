import assert from 'node:assert/strict';
import type { RuntimeSpec } from '../../../../src/hostagent/instance/driver.ts';
import { UsageMeter } from '../../../../src/hostagent/instance/usage/usage-meter.ts';
import { FakeClock } from '../../../support/fake-clock.ts';

const rest = { memoryBytes: 5, processCount: 1, disk: { readBytes: 0, writtenBytes: 0 }, interfaces: {} };

const space = { usedBytes: 1, availableBytes: 2, sizeBytes: 3 };
const runsWith = {
  rootfs: '/pool/instances/web/rootfs',
  devices: [] as RuntimeSpec['devices'],
} as RuntimeSpec; // all that is read of it

describe('hostagent/instance/usage/usage-meter', () => {
  /** One instance that takes half a CPU since the clock stood at 0, one that is off, and one that cannot be read. */
  const open = () => {
    const clock = new FakeClock(0);
    const looks: number[] = [];
    const start = { atMs: 0 };
    const meter = new UsageMeter(
      clock,
      {
        list: () => Promise.resolve(['default_web', 'default_off', 'default_broken']),
        observe: (name) =>
          Promise.resolve({
            name,
            uid: `of ${name}`,
            epoch: 1,
            state: 'Running',
            isFrozen: false,
            runsWith,
          }),
        readUsage: (name) => {
          if (name === 'default_off') return Promise.resolve(undefined);
          if (name === 'default_broken') return Promise.reject(new Error('ENODEV'));
          looks.push(clock.now());
          return Promise.resolve({ ...rest, cpuSeconds: (clock.now() - start.atMs) / 2_000 });
        },
      },
      (roots) => Promise.resolve(new Map(roots.map((root) => [root, space]))),
    );
    const read = async () => {
      const reading = meter.read();
      // Until it has looked once, and waits.
      await new Promise((resolve) => setImmediate(resolve));
      await clock.advance(1_000);
      const { windowMs, instances } = await reading;
      assert.deepEqual(instances['of default_web']?.space, space);
      const names = Object.entries(instances).map(([uid, { name, cpuCount }]) => [uid, name, cpuCount]);
      return { windowMs, names };
    };
    return { clock, looks, start, read };
  };

  it('samples twice for the first request, and once for later ones', async () => {
    const { clock, looks, read } = open();
    const names = [['of default_web', 'web', 0.5]];
    assert.deepEqual(await read(), { windowMs: 1_000, names });
    assert.deepEqual(looks, [0, 1_000]);
    await clock.advance(30_000);
    assert.deepEqual(await read(), { windowMs: 30_000, names });
    assert.deepEqual(looks, [0, 1_000, 31_000]);
  });

  it('answers an immediate second request from its cache', async () => {
    const { looks, read } = open();
    const first = await read();
    assert.deepEqual([await read(), looks.length], [first, 2]);
  });

  it('does not sample without requests', async () => {
    const { clock, looks, read } = open();
    await read();
    await clock.advance(3_600_000);
    assert.equal(looks.length, 2);
  });

  it('restarts the counters of a restarted instance', async () => {
    const { clock, start, read } = open();
    await clock.advance(60_000);
    await read();
    await clock.advance(10_000);
    start.atMs = clock.now() - 5_000;
    const { names } = await read();
    assert.deepEqual(names, [['of default_web', 'web', 0.25]]);
  });
});
