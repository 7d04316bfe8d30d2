import assert from 'node:assert/strict';
import { mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { silentLogger } from '../../../src/base/logger.ts';
import { isHostError } from '../../../src/hostagent/exec/host-error.ts';
import { createInstanceRecords } from '../../../src/hostagent/storage/instance-records.ts';
import { createRecordStore } from '../../../src/hostagent/shared/record-store.ts';
import {
  createIdRangeAllocator,
  type IdRangeRecord,
} from '../../../src/hostagent/storage/id-range-allocator.ts';

describe('hostagent/shared/record-store, on a real directory', () => {
  let directory = '';
  const at = (name: string): string => join(directory, name);

  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'muster-records-'));
  });
  afterEach(() => {
    rmSync(directory, { recursive: true });
  });

  it('does not treat unreadable records as absent, and finds them later', async () => {
    const uid = 'u1';
    const api = { apiVersion: 'muster.dev/v1alpha1', kind: 'Instance' };
    const object = {
      ...api,
      metadata: { name: 'web', namespace: 'default', uid },
      spec: { image: 'busybox' },
    };
    await createInstanceRecords(directory, silentLogger).put({ uid, object }, 'default_web');
    const records = createInstanceRecords(directory, silentLogger);
    const [id = ''] = await createRecordStore(at('instances')).list();

    const aside = at('aside');
    renameSync(at('instances'), aside);
    writeFileSync(at('instances'), '');
    await assert.rejects(records.get(id), (error) => isHostError(error));
    rmSync(at('instances'));
    renameSync(aside, at('instances'));

    assert.deepEqual(await records.get(id), { uid, object });
  });

  it('creates volumes although the ID range of another volume cannot be read', async () => {
    const all = { base: 1_000_000, count: 65_536 * 10 };
    const records = createRecordStore<IdRangeRecord>(at('ids'));
    const given = await createIdRangeAllocator(all, records).take('a');
    writeFileSync(join(at('ids'), 'a.json'), '\0\0');
    const book = createIdRangeAllocator(all, records);
    assert.deepEqual(await book.take('a'), given);
    assert.notEqual((await book.take('b')).base, given.base);
    await book.release('a');
    assert.deepEqual(await records.list(), ['b']);
  });
});
