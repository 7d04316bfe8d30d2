import assert from 'node:assert/strict';
import { listHealthProblems } from '../../../../src/hostagent/instance/health/list-health-problems.ts';

describe('the health problems of an instance', () => {
  const well = {
    oomKills: 0,
    isKilledAtOwnLimit: false,
    stallPercent: 0,
    memoryLimitBytes: undefined,
    spaces: {},
    hasLostLxcfs: false,
  };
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

  it("names the instance's limit only for a kill that it caused", () => {
    const killed = { ...well, oomKills: 1, memoryLimitBytes: 2 ** 30 };
    const describeKill = (isKilledAtOwnLimit: boolean) =>
      listHealthProblems({ ...killed, isKilledAtOwnLimit }, [])[0]?.message ?? '';
    assert.match(describeKill(true), /its limit is 1\.0GiB/);
    assert.match(describeKill(false), /a shortage on its host, or from a limit inside the instance$/);
  });
});
