import assert from 'node:assert/strict';
import { isVmOfCurrentLiveMove } from '../../../../src/hostagent/move/joined-disks.ts';
import { buildInstance } from '../../../support/build-objects.ts';

describe('hostagent/move/joined-disks', () => {
  const joined = { attempt: '7', atMs: 0, rootfs: '/rootfs', volumes: [] };
  const record = {
    uid: 'u',
    object: buildInstance('vm', { status: { epoch: 1 } }),
    move: 'arriving',
    disk: { pool: 'shared', isMade: true, joined },
  } as const;
  const move = { to: 'b', reason: 'Requested', phase: 'Starting', live: true, attempt: '7' } as const;
  const cases = [
    ['resumes the VM that was handed over', { epoch: 2, move }, true],
    ['does not resume it before the handover', { epoch: 1, move: { ...move, phase: 'Copied' } }, false],
    ['does not resume that of an earlier attempt', { epoch: 2, move: { ...move, attempt: '9' } }, false],
    ['does not resume it after a healing instead of the handover', { epoch: 2 }, false],
    ['does not resume it after a healing that followed the handover', { epoch: 3, move }, false],
  ] as const;
  for (const [name, status, want] of cases)
    it(name, () => assert.equal(isVmOfCurrentLiveMove(record, buildInstance('vm', { status })), want));
});
