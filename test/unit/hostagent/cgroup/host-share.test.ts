import assert from 'node:assert/strict';
import { computeCombinedLimits } from '../../../../src/hostagent/cgroup/host-share.ts';

const gibibyte = 1024 ** 3;

describe('hostagent/cgroup/host-share', () => {
  const cases = [
    { name: 'a small host', memoryGiB: 1, processCount: 7_600, keptMiB: 359, want: [6_080, 1_520] },
    { name: 'a very small host', memoryGiB: 0.25, processCount: 1_900, keptMiB: 128, want: [1_520, 380] },
    { name: 'an ordinary host', memoryGiB: 32, processCount: 32_768, keptMiB: 3_533, want: [26_214, 6_553] },
    {
      name: 'a large host',
      memoryGiB: 1_024,
      processCount: 4_194_304,
      keptMiB: 8_192,
      want: [3_355_443, 16_384],
    },
  ];
  for (const { name, memoryGiB, processCount, keptMiB, want } of cases) {
    it(`reserves enough memory and processes for ${name}`, () => {
      const share = computeCombinedLimits({ memoryBytes: memoryGiB * gibibyte, processCount });
      assert.equal((memoryGiB * gibibyte - share.memoryBytes) / 1024 ** 2, keptMiB);
      assert.deepEqual([share.processCount, share.processesEach], want);
    });
  }
});
