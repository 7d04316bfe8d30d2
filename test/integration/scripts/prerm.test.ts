import assert from 'node:assert/strict';
import { mkdir, mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';

import { tryCommand } from '../../../scripts/lab/run-command.ts';
import { root } from '../../../scripts/root.ts';
import { ownFeatureLevels } from '../../../src/api/cluster/feature-level.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { readVersion } from '../../../src/base/release-root.ts';
import { migrateDataDir } from '../../../src/daemon/data-dir-version.ts';
import { describeDataDir } from '../../../src/membership/files/data-dir.ts';

/** Returns which of the two earlier releases, this one and the next may be installed. Without a level, there is no member. */
async function listAllowed(level?: number): Promise<readonly number[]> {
  await using host = await mkdtempDisposable(path.join(tmpdir(), 'muster-prerm-'));
  const dataDir = describeDataDir(path.join(host.path, 'var/lib/muster'));
  await mkdir(dataDir.root, { recursive: true });
  if (level !== undefined) await writeFile(dataDir.config, '{}');
  await migrateDataDir(dataDir, silentLogger, level);
  const [major, minor] = readVersion().split('.');
  const allowed = [];
  for (const step of [-2, -1, 0, 1]) {
    const words = [
      path.join(root, 'packaging/prerm'),
      'upgrade',
      `${major}.${Number(minor) + step}.0~trixie`,
    ];
    const { code, stderr } = await tryCommand('env', [`DPKG_ROOT=${host.path}`, 'sh', ...words]);
    if (code === 0) allowed.push(step);
    else assert.match(stderr, /^muster: cannot downgrade to/);
  }
  return allowed;
}

describe('packaging/prerm', () => {
  const { newest } = ownFeatureLevels;
  it('allows the previous release while the level is held', async () =>
    assert.deepEqual(await listAllowed(newest - 1), [-1, 0, 1]));
  it('refuses it at the newest level', async () => assert.deepEqual(await listAllowed(newest), [0, 1]));
  it('allows any release on a host without a member', async () =>
    assert.deepEqual(await listAllowed(), [-2, -1, 0, 1]));
});
