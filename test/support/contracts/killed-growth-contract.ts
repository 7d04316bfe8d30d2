import assert from 'node:assert/strict';
import { KilledMember, type KilledWorld, type Task } from './killed-member.ts';

const signal = new AbortController().signal;
const stepBytes = 4 * 1024 ** 3;

/** Of a pool in a file, which does not exist yet. No growth can be undone, so each cut has a larger size. */
export function describeKilledGrowth(name: string, open: () => KilledWorld): void {
  describe(`a ${name} pool backed by a loop file`, () => {
    it('grows in use, also with musterd or the tool killed at each step', async () => {
      const member = new KilledMember(open());
      using _ = { [Symbol.dispose]: () => member.bury() };
      const volume = { name: 'default_grown_1', from: { kind: 'nothing' } } as const;
      let sizeBytes = stepBytes;
      const grow: Task = async (driver, pool) => driver.grow?.(pool, sizeBytes, signal);
      const assertGrown: Task = async (driver, pool) => {
        const { totalBytes } = await driver.measure(pool, signal);
        assert(totalBytes > sizeBytes - stepBytes / 2, `${totalBytes} bytes of ${sizeBytes}`);
      };
      await member.apply({ action: 'createPool', sizeBytes });
      await member.apply({ action: 'createVolume', volume });
      await member.attach(volume.name);
      sizeBytes += stepBytes;
      const steps = await member.apply(grow);
      await member.apply(assertGrown);
      for (const victim of ['musterd', 'tool'] as const) {
        for (const [index, { tookMs }] of steps.entries()) {
          sizeBytes += stepBytes;
          const afterMs = Math.ceil(tookMs / 2);
          assert(await member.cutOff(grow, { victim, afterMs, isDue: ({ length }) => length > index }));
          await member.apply(grow);
          await member.apply(assertGrown);
        }
      }
      await member.apply({ action: 'deleteVolume', name: volume.name });
      await member.apply({ action: 'deletePool' });
    });
  });
}
