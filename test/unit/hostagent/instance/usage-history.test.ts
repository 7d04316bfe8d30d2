import assert from 'node:assert/strict';
import { UsageHistory } from '../../../../src/hostagent/instance/usage/usage-history.ts';

/** What has run for so many minutes, with half a CPU and 10 bytes read in a second. */
function usedIn(minutes: number) {
  const disk = { readBytes: minutes * 600, writtenBytes: 0 };
  const steady = {
    namespace: 'shop',
    type: 'container' as const,
    name: 'web',
    cpuCount: 0,
    bytesPerSecond: { read: 0, written: 0, received: 0, sent: 0 },
    memoryBytes: 5,
    processCount: 2,
    interfaces: {},
  };
  return { ...steady, cpuSeconds: minutes * 30, disk };
}

/** One entry a minute: for how long the instance has run by then, if it does. */
function record(ages: readonly (number | undefined)[]): UsageHistory {
  const history = new UsageHistory();
  for (const [minute, age] of ages.entries()) {
    const instances = age === undefined ? {} : { web: usedIn(age) };
    history.add({ atMs: minute * 60_000, windowMs: 1, host: usedIn(minute), instances });
  }
  return history;
}

describe('hostagent/instance/usage/usage-history', () => {
  it('reports usage rates, also across an instance restart, and omits periods when it was stopped', () => {
    const samples = record([7, 8, 1, undefined, 1]).ofInstance('web');
    assert.deepEqual(
      samples.map(({ atMs, cpuCount, bytesPerSecond }) => [atMs / 60_000, cpuCount, bytesPerSecond.read]),
      [1, 2, 4].map((minute) => [minute, 0.5, 10]),
    );
  });

  it('keeps one hour of samples, and drops instances that stopped before that hour', () => {
    const history = record([1, 2, ...Array.from({ length: 60 }, () => undefined)]);
    assert.deepEqual([history.ofHost().length, history.ofInstance('web')], [60, []]);
  });
});
