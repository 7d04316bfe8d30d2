import assert from 'node:assert/strict';
import { findCpuBaseline, readLiveLimits } from '../../../../../src/api/placement/live-move.ts';
import { SpeedLimit } from '../../../../../src/hostagent/instance/qemu/migration/send-machine.ts';
import { FakeClock } from '../../../../support/fake-clock.ts';
import { findOverlaps } from '../../../../support/runs/find-overlaps.ts';
import { parseMachineRuns } from '../../../../support/runs/parse-machine-runs.ts';

describe('a live move', () => {
  it('has one speed limit for all its streams, until that is lifted', async () => {
    const clock = new FakeClock();
    const speed = new SpeedLimit(clock, readLiveLimits({ bandwidth: '8Mbit' }).bytesPerSecond);
    let sent = 0;
    const stream = async (): Promise<void> => {
      for (let chunk = 0; chunk < 50; chunk += 1) {
        await speed.take(100_000, new AbortController().signal);
        sent += 100_000;
      }
    };
    void Promise.all([stream(), stream()]);
    await clock.advance(3_000);
    assert.equal(sent, 3_000_000);
    speed.lift();
    await clock.advance(200);
    assert.equal(sent, 10_000_000);
  });

  it('uses the first CPU baseline that names a group of the member, or no group', () => {
    const cpuBaselines = [{ clusterGroup: 'amd', model: 'EPYC' }, { model: 'Nehalem' }];
    const find = (groups: string[]) =>
      findCpuBaseline({ spec: { cpuBaselines } }, { spec: { address: '', groups } });
    assert.deepEqual([find(['default', 'amd']), find(['default'])], ['EPYC', 'Nehalem']);
  });

  it('is detected by the test harness if both sides run', () => {
    const read = (member: string, ...seconds: number[]) =>
      parseMachineRuns(
        seconds.map((at, index) => `7@${at}:vm_state_notify running ${1 - (index % 2)} reason 9\n`).join(''),
      ).map(({ fromMs, untilMs = Infinity }) => ({ uid: 'u', name: 'vm', member, fromMs, untilMs }));
    assert.deepEqual(findOverlaps([...read('n1', 1, 2), ...read('n2', 2.5)]), []);
    assert.deepEqual(findOverlaps([...read('n1', 1, 2, 3, 3.25), ...read('n2', 2.5)]), [
      'vm ran on n2 and on n1 at once for 250 ms',
    ]);
  });
});
