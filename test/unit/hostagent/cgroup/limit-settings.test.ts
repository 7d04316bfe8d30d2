import assert from 'node:assert/strict';
import type { InstanceLimits } from '../../../../src/hostagent/instance/driver.ts';
import { limitsToCgroupSettings } from '../../../../src/hostagent/instance/backend/limits-to-cgroup-settings.ts';

const all = { cpu: true, cpuset: true, io: true, memory: true } as const;
const share = { memoryBytes: 0, processCount: 0, processesEach: 1_000 };

function show(version: 'v1' | 'v2', limits: InstanceLimits): readonly string[] {
  const cgroups = Object.fromEntries(Object.keys(all).map((name) => [name, version]));
  return limitsToCgroupSettings(limits, { cgroups, cpus: '0-7', share, disks: ['8:0'] }).map(
    ({ file, isOuter, value }) => `${isOuter ? '../' : ''}${file}=${value}`,
  );
}

describe('hostagent/instance/backend/limits-to-cgroup-settings', () => {
  const cases: readonly {
    readonly limits: InstanceLimits;
    readonly v1: readonly string[];
    readonly v2: readonly string[];
  }[] = [
    { limits: {}, v1: [], v2: [] },
    {
      limits: { memoryBytes: 100, swapBytes: 50, softMemoryBytes: 80 },
      v1: ['memory.limit_in_bytes=100', 'memory.soft_limit_in_bytes=80', 'memory.memsw.limit_in_bytes=150'],
      v2: ['memory.max=100', 'memory.high=80', 'memory.swap.max=50'],
    },
    {
      limits: { cpuCount: 2 },
      v1: ['cpu.cfs_period_us=100000', 'cpu.cfs_quota_us=200000'],
      v2: ['cpu.max=200000 100000'],
    },
    {
      limits: { cpuCount: 2, cpuTime: { runMs: 5, periodMs: 10 } },
      v1: ['cpu.cfs_period_us=10000', 'cpu.cfs_quota_us=5000'],
      v2: ['cpu.max=5000 10000'],
    },
    { limits: { cpuPercent: 50, cpuPriority: 10 }, v1: ['../cpu.shares=512'], v2: ['../cpu.weight=50'] },
    { limits: { cpuPriority: 0 }, v1: ['../cpu.shares=922'], v2: ['../cpu.weight=90'] },
    // The kernel refuses a weight of 0.
    { limits: { cpuPercent: 1, cpuPriority: 0 }, v1: ['../cpu.shares=10'], v2: ['../cpu.weight=1'] },
    { limits: { cpuSet: '0-3,7' }, v1: ['cpuset.cpus=0-3,7'], v2: ['cpuset.cpus=0-3,7'] },
    {
      limits: { diskRead: { unit: 'bytes', count: 1_000 }, diskWrite: { unit: 'operations', count: 9 } },
      v1: ['blkio.throttle.read_bps_device=8:0 1000', 'blkio.throttle.write_iops_device=8:0 9'],
      v2: ['io.max=8:0 rbps=1000 wbps=max riops=max wiops=9'],
    },
  ];
  for (const { limits, v1, v2 } of cases) {
    it(JSON.stringify(limits), () => {
      assert.deepEqual([show('v1', limits), show('v2', limits)], [v1, v2]);
    });
  }

  const refused = [
    { name: 'a CPU that the host does not have', limits: { cpuSet: '0-4000000000' }, why: /has 0-7/ },
    { name: 'swap without memory on v1', limits: { swapBytes: 0 }, why: /a memory limit/ },
    { name: 'what no controller can hold', limits: { processCount: 5 }, why: /no pids cgroup controller/ },
  ];
  for (const { name, limits, why } of refused) {
    it(`refuses ${name}`, () => {
      assert.throws(() => show('v1', limits), why);
    });
  }
});
