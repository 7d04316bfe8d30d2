import assert from 'node:assert/strict';
import type { BackupRestore } from '../../../../src/api/generated/backup-restore.ts';
import type { InstanceStatus } from '../../../../src/api/generated/instance.ts';
import { endExpiredClaims } from '../../../../src/reconcilers/instance/end-claim.ts';
import { buildInstance } from '../../../support/build-objects.ts';

const past = '2026-01-01T00:00:00Z';
const now = '2026-01-01T12:00:00Z';
const future = '2026-01-02T00:00:00Z';
const overwrite = { action: 'Overwrite', holder: 'BackupRestore r', uid: 'r', deadline: future } as const;
const queued = { to: 'b', reason: 'Evacuation', phase: 'Pending', startedAt: past } as const;
const copying = { ...queued, phase: 'Copying' } as const;

function end(status: InstanceStatus, phase?: 'Failed' | 'Running', committed = false): InstanceStatus {
  const restore = { metadata: { name: 'r', uid: 'r' }, status: { phase, committed } } as BackupRestore;
  return endExpiredClaims(buildInstance('web', { status: { member: 'a', ...status } }), {
    listRestores: () => (phase === undefined ? [] : [restore]),
    getOperation: () => undefined,
    nowMs: () => Date.parse(now),
  });
}

describe('reconcilers/instance/end-claim', () => {
  it('keeps the claim of a BackupRestore while that runs, until its deadline', () => {
    const claims = [
      end({ claim: overwrite }, 'Running'),
      end({ claim: overwrite }, 'Failed'),
      end({ claim: overwrite }),
      end({ claim: { ...overwrite, deadline: past } }, 'Running'),
    ].map(({ claim }) => claim);
    assert.deepEqual(claims, [overwrite, undefined, undefined, undefined]);
  });

  it('keeps an instance stopped while a partially completed restore exists', () => {
    const claim = { ...overwrite, keepsStopped: true, deadline: past };
    const ends = [end({ claim }, 'Failed'), end({ claim }, 'Failed', true), end({ claim })];
    assert.deepEqual(
      ends.map((one) => one.claim),
      [claim, undefined, undefined],
    );
  });

  it('drops the request of an Operation that is gone', () => {
    assert.equal(end({ operation: { name: 'gone', uid: '1', action: 'Restart' } }).operation, undefined);
  });

  it('fails a move at its deadline, unless it is handed over', () => {
    const claim = { action: 'Evacuate', holder: '', deadline: past } as const;
    assert.equal(end({ move: copying, claim }).lastMove?.result, 'Failed');
    assert.deepEqual(end({ move: copying, claim: { ...claim, deadline: future } }).move, copying);
    assert.equal(end({ move: { ...copying, phase: 'Starting' }, claim }).lastMove, undefined);
  });

  it('fails an evacuation attempt that has waited too long, and names the operation that holds the claim', () => {
    const waited = end(
      { move: { ...queued, message: 'waiting for BackupRestore r' }, claim: overwrite },
      'Running',
    );
    assert.equal(waited.lastMove?.message, 'it has not begun within 10 minutes: waiting for BackupRestore r');
    assert.equal(
      end({ move: { ...queued, startedAt: now }, claim: overwrite }, 'Running').lastMove,
      undefined,
    );
  });
});
