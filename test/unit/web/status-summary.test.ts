import assert from 'node:assert/strict';

import { cannotMoveReason } from '../../../src/api/placement/move.ts';
import { isProblem } from '../../../src/api/status-summary.ts';

describe('api/status-summary: moves', () => {
  const ready = { type: 'Ready', status: 'True' };
  const move = { to: 'n2', phase: 'Copying' };
  const lastMove = { to: 'n2', result: 'Failed', generation: 2 };
  const cases = [
    ['a first attempt', { move }, false],
    ['a retry', { move, lastMove }, true],
    ['a move after a change of the spec', { move, lastMove: { ...lastMove, generation: 1 } }, false],
    ['a move to another member', { move, lastMove: { ...lastMove, to: 'n3' } }, false],
    [
      'the wait for a retry',
      { lastMove, conditions: [ready, { type: 'Placed', reason: cannotMoveReason, message: 'x' }] },
      true,
    ],
    ['a failed move that is no longer requested', { lastMove }, false],
  ] as const;
  for (const [title, status, want] of cases)
    it(`${title} is ${want ? 'a' : 'no'} problem`, () => {
      const instance = {
        apiVersion: 'muster.dev/v1alpha1',
        kind: 'Instance',
        metadata: { name: 'web', generation: 2 },
        status: { state: 'Running', member: 'n1', conditions: [ready], ...status },
      };
      assert.equal(isProblem(instance, 0), want);
    });
});

describe('api/status-summary: an instance that is not ready', () => {
  for (const [reason, seconds, want] of [
    ['DependencyNotReady', 5, false],
    ['DependencyNotReady', 30, true],
    ['Preparing', 600, false],
  ] as const)
    it(`is ${want ? 'a' : 'no'} problem after ${seconds} s with the reason ${reason}`, () => {
      const conditions = [
        { type: 'Ready', status: 'False', reason, lastTransitionTime: '1970-01-01T00:00:00Z' },
      ];
      const instance = {
        apiVersion: 'muster.dev/v1alpha1',
        kind: 'Instance',
        metadata: { name: 'web' },
        status: { member: 'n1', conditions },
      };
      assert.equal(isProblem(instance, seconds * 1_000), want);
    });
});

describe('api/status-summary: protection that was asked for and is missing', () => {
  const standby = { standby: { everySeconds: 60 } };
  const copying = { standby: { next: { serial: 1 } } };
  for (const [title, kind, spec, type, reason, more, seconds, want] of [
    ['a copy that is too old', 'Instance', standby, 'StandbyFresh', 'TooOld', copying, 0, true],
    ['a copy for which there is no member', 'Instance', standby, 'StandbyFresh', 'NoCopy', {}, 0, true],
    ['a first copy that has just begun', 'Instance', standby, 'StandbyFresh', 'NoCopy', copying, 29, false],
    ['a first copy that does not end', 'Instance', standby, 'StandbyFresh', 'NoCopy', copying, 30, true],
    ['a copy that no healing would use', 'Instance', standby, 'Healable', 'HealingOff', {}, 0, true],
    ['a lost image', 'Instance', { healing: 'recreate' }, 'Healable', 'NoImage', {}, 0, true],
    ['a shared disk without healing', 'Instance', {}, 'Healable', 'HealingOff', {}, 600, false],
    ['a disk over its size', 'Instance', {}, 'OverSize', 'OverSize', {}, 0, true],
    ['a volume over its size', 'StorageVolume', {}, 'OverSize', 'OverSize', {}, 0, true],
    ['a refused snapshot', 'Instance', {}, 'SnapshotsTaken', 'SnapshotRefused', {}, 0, true],
    ['a failed snapshot of a volume', 'StorageVolume', {}, 'SnapshotsTaken', 'SnapshotFailed', {}, 0, true],
  ] as const)
    it(`${title} is ${want ? 'a' : 'no'} problem`, () => {
      const missing = {
        type,
        status: 'False',
        reason,
        message: 'why',
        lastTransitionTime: '1970-01-01T00:00:00Z',
      };
      const conditions = [{ type: 'Ready', status: 'True' }, missing];
      const status = { state: 'Running', member: 'n1', conditions, ...more };
      const object = { apiVersion: 'muster.dev/v1alpha1', kind, metadata: { name: 'db' }, spec, status };
      assert.equal(isProblem(object, seconds * 1_000), want);
    });
});
