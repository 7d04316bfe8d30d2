import assert from 'node:assert/strict';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';

import config from '../../../oxlint.config.ts';
import { tryCommand } from '../../../scripts/lab/run-command.ts';
import { root } from '../../../scripts/root.ts';

describe('lint: a client never writes a status', function () {
  this.timeout(60_000);

  /** Lints the lines as this file of an empty checkout, without types. Returns the numbers of the rejected lines. */
  async function findRejected(file: string, lines: readonly string[]): Promise<number[]> {
    const tree = await mkdtemp(path.join(tmpdir(), 'muster-lint-'));
    try {
      const jsPlugins = [path.join(root, 'scripts/lint/plugin.ts')];
      await writeFile(path.join(tree, 'lint.json'), JSON.stringify({ ...config, jsPlugins, options: {} }));
      await mkdir(path.join(tree, path.dirname(file)), { recursive: true });
      await writeFile(path.join(tree, file), lines.join('\n'));
      const args = ['-c', path.join(tree, 'lint.json'), '--format', 'unix', path.join(tree, file)];
      const { stdout } = await tryCommand(path.join(root, 'node_modules/.bin/oxlint'), args);
      return Array.from(stdout.matchAll(/:(\d+):\d+: A client never writes a status/g), ([, line]) =>
        Number(line),
      );
    } finally {
      await rm(tree, { recursive: true });
    }
  }

  const lines = [
    "api.mergePatch(instances, name, patch, { subresource: 'status' });",
    "send('PUT', '/apis/muster.dev/v1alpha1/members/n1/status');",
    "send('PATCH', `${path}/status?fieldManager=me`);",
    "import { commit } from '../runtime/commit.ts';",
    "const { status } = await api.get(name, { subresource: 'peer' }); command('status');",
  ];

  for (const file of ['src/cli/main.ts', 'web/views/sections.ts', 'src/membership/client/address.ts'])
    it(`rejects each form of status write in ${file}`, async () => {
      assert.deepEqual(await findRejected(file, lines), [1, 2, 3, 4]);
    });

  it('allows status writes in controllers', async () => {
    assert.deepEqual(await findRejected('src/controllers/member.ts', lines), []);
  });
});
