import assert from 'node:assert/strict';
import { listMissingBackupItems } from '../../../src/backup/backup-index.ts';

describe('backup: an instance that was captured without its volume', () => {
  const volume = { kind: 'StorageVolume', namespace: 'shop', name: 'uploads' };
  const buildItem = (state: string) => ({
    kind: 'Instance',
    namespace: 'shop',
    name: 'web',
    object: { kind: 'Instance', status: { state } },
    capture: { consistency: 'Instant', missingVolumes: ['uploads'] },
  });

  it('makes the backup partial if it was running', () =>
    assert.match(
      listMissingBackupItems({ items: [buildItem('Running'), volume], missing: [] }).join(),
      /^a sound copy of instance shop\/web: its volume uploads was taken at another instant/,
    ));

  it('leaves the backup complete if it was stopped', () =>
    assert.deepEqual(listMissingBackupItems({ items: [buildItem('Stopped'), volume], missing: [] }), []));

  it('names a volume that the backup lacks only once', () =>
    assert.deepEqual(
      listMissingBackupItems({ items: [buildItem('Running')], missing: [{ ...volume, reason: 'lost' }] }),
      ['volume shop/uploads: lost'],
    ));
});
