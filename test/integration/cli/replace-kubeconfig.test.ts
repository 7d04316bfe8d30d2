import assert from 'node:assert/strict';
import { mkdtempDisposableSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { replaceKubeconfig } from '../../../src/cli/shared/replace-kubeconfig.ts';
import { replaceFile } from '../../../src/base/replace-file.ts';

describe('cli/shared/replace-kubeconfig', () => {
  it('succeeds while musterd rewrites the same file, and leaves one complete version', async () => {
    using directory = mkdtempDisposableSync(join(tmpdir(), 'muster-kubeconfig-'));
    const file = join(directory.path, 'admin.kubeconfig');
    for (let round = 0; round < 20; round += 1) {
      await Promise.all([replaceKubeconfig(file, 'from the CLI'), replaceFile(file, 'from musterd', 0o600)]);
      assert.match(readFileSync(file, 'utf8'), /^from (the CLI|musterd)$/);
    }
    assert.deepEqual(
      [readdirSync(directory.path), statSync(file).mode & 0o777],
      [['admin.kubeconfig'], 0o600],
    );
  });
});
