import assert from 'node:assert/strict';
import { findScheduledTimeMs, parseSchedule } from '../../../../src/api/formats/schedule.ts';
import type { Replicator, ReplicatorStatus } from '../../../../src/api/generated/replicator.ts';
import type { Transfer, TransferStatus } from '../../../../src/api/generated/transfer.ts';
import { findOldestCopy, evaluateLag, reportRun } from '../../../../src/reconcilers/replicator/report.ts';
import { buildCondition } from '../../../support/build-objects.ts';

const at = (time: string): string => `2026-01-02T${time}:00Z`;
const ms = (time: string): number => Date.parse(at(time));
const build = (status: TransferStatus, name = 'web'): Transfer => ({
  apiVersion: 'v',
  kind: 'Transfer',
  metadata: { name, creationTimestamp: at('01:00') },
  spec: { of: { kind: 'Instance', name }, request: 'now' },
  status: { request: 'now', ...status },
});
const done = build({ phase: 'Completed' });
const failed = build(
  { phase: 'Failed', failure: 'no', conditions: [buildCondition('Ready', { message: 'no' })] },
  'db',
);
const retrying = build({
  phase: 'Copying',
  request: 'before',
  conditions: [buildCondition('Ready', { reason: 'Retrying', message: 'full' })],
});

describe('reconcilers/replicator/report', () => {
  const run = { id: 'now', count: 2 };
  const runs: readonly (readonly [string, ReplicatorStatus['run'], readonly Transfer[], string])[] = [
    ['never ran', undefined, [], 'Pending: it has not run yet'],
    ['was refused', { id: 'now', refusal: 'two leaders' }, [done], 'Failed: two leaders'],
    ['has nothing to copy', { id: 'now' }, [], 'Completed: '],
    ['is done', run, [done, done], 'Completed: '],
    ['does not see all its transfers yet', run, [done], 'Running: 1 of 2 copied'],
    [
      'takes no earlier run for this one',
      run,
      [done, build({ phase: 'Completed', request: 'before' })],
      'Running: 1 of 2 copied',
    ],
    [
      'lets the others go on after a failure',
      run,
      [failed, build({ phase: 'Copying' })],
      'Running: 0 of 2 copied',
    ],
    ['has failed in the end', run, [failed, done], 'Failed: 1 of 2 not copied; db: no'],
    ['has one that is stuck', run, [retrying, done], 'Failed: 1 of 2 not copied; web: full'],
  ];
  for (const [name, given, transfers, want] of runs) {
    it(`reports a run that ${name}`, () => {
      const { lastRunStatus, ready } = reportRun({ run: given }, transfers);
      assert.equal(`${lastRunStatus}: ${ready.message}`, want);
    });
  }

  it('finds the times that are due, and gives up after a year', () => {
    const hourly = parseSchedule('0 * * * *', '');
    assert.deepEqual(
      [
        findScheduledTimeMs(hourly, ms('03:00'), 1),
        findScheduledTimeMs(hourly, ms('03:00'), -1),
        findScheduledTimeMs(hourly, ms('03:00') - 1, -1),
        findScheduledTimeMs(() => false, 0, 1),
      ],
      [ms('04:00'), ms('03:00'), ms('02:00'), undefined],
    );
  });

  it('reports the time of the oldest copy only once every item has been copied', () => {
    const copies = [build({ copiedAt: at('03:00') }), build({ copiedAt: at('02:00') })];
    assert.deepEqual(
      [findOldestCopy(copies), findOldestCopy([...copies, done]), findOldestCopy([])],
      [at('02:00'), undefined, undefined],
    );
  });

  const lags = [
    ['one run has failed', {}, ['08:00'], ms('08:00'), 'Fresh'],
    ['two have', {}, ['09:00', '07:00', '06:00'], ms('08:00'), 'Lagging'],
    ['something never had a copy', {}, [undefined], ms('08:00'), 'Lagging'],
    ['there is no schedule', {}, ['01:00'], undefined, 'Fresh'],
    ['its own limit is passed', { maxLagSeconds: 60 }, ['09:00'], undefined, 'Lagging'],
    ['nothing was ever copied', {}, [], ms('08:00'), 'NoCopies'],
  ] as const;
  for (const [name, spec, times, earlierDueMs, want] of lags) {
    it(`says ${want} when ${name}`, () => {
      const replicator: Replicator = { ...done, spec: { cluster: 'b', ...spec }, status: {} };
      const transfers = times.map((time) => build({ copiedAt: time && at(time) }));
      assert.equal(evaluateLag(replicator, transfers, { nowMs: ms('09:30'), earlierDueMs }).reason, want);
    });
  }
});
