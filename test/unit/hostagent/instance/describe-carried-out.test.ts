import assert from 'node:assert/strict';
import { isRebuildDue } from '../../../../src/hostagent/erasure/rebuild-disk.ts';
import { findPendingRestore } from '../../../../src/hostagent/erasure/restore-disk.ts';
import { buildRestoreRebuildStatus } from '../../../../src/hostagent/instance/status/build-restore-rebuild-status.ts';
import { buildInstance } from '../../../support/build-objects.ts';

const done = (word: string) => ({ rebuilt: word, restored: { snapshot: word } });
const build = (wanted: string, told: string) =>
  buildInstance('web', { spec: { rebuild: wanted, restore: { snapshot: wanted } }, status: done(told) });
const disk = { pool: 'local', isMade: true, ...done('new') };

describe('hostagent/instance/status/build-restore-rebuild-status', () => {
  it('reports what was done to the disk', () => {
    assert.deepEqual(buildRestoreRebuildStatus(build('new', 'old'), disk), done('new'));
  });

  it('does not erase a disk again for restore or rebuild requests in an older backup', () => {
    const old = build('old', 'old');
    const reported = { ...old, status: buildRestoreRebuildStatus(old, disk) };
    assert.deepEqual([isRebuildDue(reported, disk), findPendingRestore(reported, disk)], [false, undefined]);
  });
});
