import assert from 'node:assert/strict';
import { imageExpiryStep } from '../../../../src/reconcilers/image/expiry.ts';
import { buildCondition, buildImage, runStep } from '../../../support/build-objects.ts';

describe('reconcilers/image/expiry', () => {
  const past = '2026-01-05T00:00:00Z';
  // Its condition InUse is ten days old.
  for (const [name, spec, inUse, days, want, state] of [
    ['keeps what a person has brought', {}, 'False', 10, false],
    ['deletes what was cached and is unused for long enough', { cached: true }, 'False', 10, true],
    ['keeps it until then', { cached: true }, 'False', 11, false],
    ['keeps it where the cache never expires', { cached: true }, 'False', 0, false],
    ['deletes one whose time has come', { expiresAt: past }, 'False', 0, true],
    ['keeps one whose time has not', { expiresAt: '2027-01-01T00:00:00Z' }, 'False', 10, false],
    ['keeps whatever an instance refers to', { cached: true, expiresAt: past }, 'True', 1, false],
    ['keeps what a volume or a snapshot waits for', { expiresAt: past }, 'False', 0, false, 'awaited'],
    ['keeps what is cached and declared', { cached: true }, 'False', 10, false, 'declared'],
    ['deletes a declared one whose time has come', { expiresAt: past }, 'False', 10, true, 'declared'],
  ] as const) {
    it(name, async () => {
      let isRemoved = false;
      const image = buildImage('old', {
        spec,
        status: { conditions: [buildCondition('InUse', { status: inUse })] },
      });
      await runStep(imageExpiryStep, image, {
        nowMs: () => Date.parse('2026-01-11T00:00:00Z'),
        cacheExpiryDays: () => days,
        isAwaited: () => state === 'awaited',
        isDeclared: () => Promise.resolve(state === 'declared'),
        remove() {
          isRemoved = true;
          return Promise.resolve();
        },
      });
      assert.equal(isRemoved, want);
    });
  }
});
