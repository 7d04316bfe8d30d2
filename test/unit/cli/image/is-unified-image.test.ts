import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';

import { isUnifiedImage } from '../../../../src/cli/image/is-unified-image.ts';

describe('cli/image/is-unified-image', () => {
  let directory = '';
  before(async () => (directory = await mkdtemp(path.join(tmpdir(), 'muster-unified-'))));
  after(() => rm(directory, { recursive: true }));

  for (const [what, script, expected] of [
    ['a tarball with metadata and a root', 'tar -czf image metadata.yaml rootfs', true],
    ['the root of a split image', 'tar -czf image -C rootfs .', false],
    ['a disk', 'truncate -s 1M image', false],
    ['a missing file', ':', false],
  ] as const) {
    it(`is ${expected} for ${what}`, async () => {
      const prepare = 'rm -f image; mkdir -p rootfs/etc; touch metadata.yaml';
      execFileSync('sh', ['-ec', `${prepare}; ${script}`], { cwd: directory });
      assert.equal(await isUnifiedImage(path.join(directory, 'image')), expected);
    });
  }
});
