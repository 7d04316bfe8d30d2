import assert from 'node:assert/strict';
import type { InstanceResources } from '../../../../src/api/generated/instance.ts';
import type { InstanceLimits } from '../../../../src/hostagent/instance/driver.ts';
import { readLimits } from '../../../../src/hostagent/instance/spec/read-limits.ts';

describe('hostagent/instance/spec/read-limits', () => {
  const cases: readonly (readonly [InstanceResources, InstanceLimits])[] = [
    [{}, {}],
    [
      { cpus: 2, memory: '1Ki', processes: 9 },
      { cpuCount: 2, memoryBytes: 1_024, processCount: 9 },
    ],
    [
      { cpuAllowance: '50%', cpuPriority: 3 },
      { cpuPercent: 50, cpuPriority: 3 },
    ],
    [
      { cpuAllowance: '25ms/100ms', cpuSet: '0-3' },
      { cpuTime: { runMs: 25, periodMs: 100 }, cpuSet: '0-3' },
    ],
    [
      { softMemory: '1k', swap: '0' },
      { softMemoryBytes: 1_000, swapBytes: 0 },
    ],
  ];
  it('reads the limits of the root disk', () => {
    assert.deepEqual(readLimits({}, { readLimit: '1MiB', writeLimit: '200iops' }), {
      diskRead: { unit: 'bytes', count: 1_048_576 },
      diskWrite: { unit: 'operations', count: 200 },
    });
  });

  for (const [resources, want] of cases) {
    it(JSON.stringify(resources), () => {
      assert.deepEqual(readLimits(resources), want);
    });
  }
});
