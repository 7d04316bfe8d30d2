import assert from 'node:assert/strict';
import { listHealthProblems } from '../../../../src/hostagent/instance/health/list-health-problems.ts';

describe('the health problems of an instance', () => {
  const well = { oomKills: 0, stallPercent: 0, memoryLimitBytes: undefined, spaces: {}, hasLostLxcfs: false };
  const withFree = (availableBytes: number) => ({
    spaces: { '/': { availableBytes, sizeBytes: 100, usedBytes: 0 } },
  });
  for (const [reason, bad, between] of [
    ['MemoryPressure', { stallPercent: 11 }, { stallPercent: 7 }],
    ['DiskAlmostFull', withFree(9), withFree(11)],
  ] as const)
    it(`reports ${reason} without flapping at its threshold`, () => {
      const troubles = listHealthProblems({ ...well, ...bad }, []);
      assert.equal(troubles[0]?.reason, reason);
      assert.deepEqual(listHealthProblems({ ...well, ...between }, []), []);
      assert.deepEqual(listHealthProblems({ ...well, ...between }, troubles), troubles);
      assert.deepEqual(listHealthProblems(well, troubles), []);
    });
});
