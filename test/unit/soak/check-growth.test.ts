import assert from 'node:assert/strict';
import { evaluateGrowth } from '../../soak/check-growth.ts';

describe('soak: detection of memory growth', () => {
  for (const [name, mebibytes, want] of [
    ['caches that fill', [60, 90, 120, 120, 121, 120], false],
    ['peaks that get higher', [100, 120, 100, 200, 100, 400], false],
    ['a floor that rises', [100, 120, 140, 160, 180, 200], true],
  ] as const)
    it(`returns ${want} for ${name}`, () => {
      const verdicts = evaluateGrowth(mebibytes.map((one) => ({ mebibytes: one, files: 40 })));
      assert.deepEqual(
        verdicts.map(({ isGrowing }) => isGrowing),
        [want, false],
      );
    });
});
