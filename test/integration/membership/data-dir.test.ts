import assert from 'node:assert/strict';
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { clearDataDir, findForeignEntry } from '../../../src/daemon/data-dir-entries.ts';
import { describeDataDir } from '../../../src/membership/files/data-dir.ts';
import { createAgentDirectories } from '../../../src/hostagent/shared/host-agent-paths.ts';

describe('membership/files/data-dir: data that the host agent has created', () => {
  const held: { root?: string } = {};
  const root = (): string => held.root ?? '';

  beforeEach(async () => {
    held.root = await mkdtemp(join(tmpdir(), 'muster-data-'));
    await createAgentDirectories(root());
  });
  afterEach(() => rm(root(), { recursive: true, force: true }));

  it('is accepted for a returning member, and counts as foreign files for a new member', async () => {
    const dataDir = describeDataDir(root());
    assert.equal(await findForeignEntry(dataDir, { mayHoldInstances: true }), undefined);
    assert.notEqual(await findForeignEntry(dataDir, { mayHoldInstances: false }), undefined);
  });

  it('may also contain the audit log of the former member', async () => {
    await writeFile(join(root(), 'musterd.log'), '{}');
    const dataDir = describeDataDir(root());
    assert.deepEqual(await clearDataDir(dataDir), []);
    assert.equal(await findForeignEntry(dataDir, { mayHoldInstances: false }), undefined);
  });

  it("is removed by a reset, which keeps the user's own files", async () => {
    await writeFile(join(root(), 'notes.txt'), 'mine');
    assert.deepEqual(await clearDataDir(describeDataDir(root())), ['notes.txt']);
    assert.deepEqual((await readdir(root())).toSorted(), ['import', 'notes.txt']);
  });
});
