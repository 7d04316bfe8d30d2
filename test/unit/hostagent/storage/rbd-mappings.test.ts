import assert from 'node:assert/strict';
import { mkdtempDisposable, readdir, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createCephTools } from '../../../../src/hostagent/storage/ceph/ceph-tools.ts';
import { RbdMappings } from '../../../../src/hostagent/storage/ceph/rbd-mappings.ts';
import { temporaryEntryPrefix } from '../../../../src/hostagent/storage/content/tree-entries.ts';
import { createPoolFiles } from '../../../../src/hostagent/storage/pool-files.ts';
import { neverAborted } from '../../../support/build-objects.ts';

describe('hostagent/storage/ceph/rbd-mappings', () => {
  it('lets an unreadable record affect only its own disk', async () => {
    await using directory = await mkdtempDisposable(join(tmpdir(), 'muster-mappings-'));
    const mappings = new RbdMappings(directory.path);
    // No client is started, so each counts as ended.
    const files = createPoolFiles({ run: () => Promise.resolve('/dev/loop999\n') });
    const settings = { ceph: { client: 'Userspace' } } as const;
    const tools = createCephTools(
      files,
      { name: 'disks', uid: 'p1', source: 'disks', settings },
      neverAborted,
    );
    // Drafts need no lock.
    const spoilt = { name: `${temporaryEntryPrefix}spoilt`, id: 'spoilt' };
    const other = { name: `${temporaryEntryPrefix}other`, id: 'other' };
    await mappings.map(tools, spoilt, false);
    for (const name of await readdir(directory.path)) await writeFile(join(directory.path, name), '{');
    await mappings.map(tools, other, false);

    assert.deepEqual(await mappings.markSevered(tools, [spoilt, other]), [
      spoilt,
      { ...other, isSevered: true },
    ]);
    await assert.rejects(mappings.map(tools, spoilt, false), /reading .*\.json/);
  });
});
