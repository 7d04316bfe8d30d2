import assert from 'node:assert/strict';
import path from 'node:path';

import { tryCommand } from '../../../scripts/lab/run-command.ts';
import { root } from '../../../scripts/root.ts';

const limitMs = 30 * 60_000;

describe('long: a VM that has nothing but Debian with git and npm', function () {
  this.timeout(limitMs);

  for (const suite of ['bookworm', 'trixie']) {
    it(`runs the demo on ${suite}, as the README says`, async () => {
      const show = 'build/bin/kubectl --kubeconfig .muster/kubeconfig get instances';
      const command = `npm start -- --detach && ${show} && npm run stop -- --purge`;
      const program = path.join(root, 'scripts', 'bare-debian.ts');
      const result = await tryCommand(process.execPath, [program, suite, command], { timeoutMs: limitMs });
      assert.equal(result.code, 0, `${result.stdout}\n${result.stderr}`);
      assert.equal(result.stdout.match(/^\S+ +container +Running /gm)?.length, 4, result.stdout);
    });
  }
});
