import assert from 'node:assert/strict';
import { findPendingRestore } from '../../../../src/hostagent/erasure/restore-disk.ts';
import { lastRestoreOf } from '../../../../src/hostagent/agents/volume/restore-volume.ts';

describe('hostagent/volume: a restore that was done', () => {
  const older = { snapshot: 'monday' };
  const newer = { snapshot: 'friday' };
  const record = { pool: 'local', isMade: true, restored: newer };

  it('is not repeated when the database is rolled back to an older restore request', () => {
    const spec = { pool: 'local', restore: older };
    assert.equal(findPendingRestore({ spec, status: { restored: older } }, record), undefined);
    const status = { restored: lastRestoreOf({ spec }, record) };
    assert.equal(findPendingRestore({ spec, status }, record), undefined);
  });

  it('is still reported after the request was removed', () => {
    assert.deepEqual(lastRestoreOf({ spec: { pool: 'local' } }, record), newer);
  });
});
