import assert from 'node:assert/strict';
import { ESLint, Linter } from 'eslint';
import { root } from '../../../scripts/root.ts';

describe('lint: a client never writes a status', function () {
  this.timeout(60_000);
  const eslint = new ESLint({ cwd: root });

  /** Runs only this rule, as configured for the file, so that no types have to be loaded. */
  async function countComplaints(file: string, code: string): Promise<number> {
    const { rules } = (await eslint.calculateConfigForFile(file)) as Linter.Config; // it is declared as any
    const config = { rules: { 'no-restricted-syntax': rules?.['no-restricted-syntax'] ?? 'off' } };
    const messages = new Linter().verify(code, config);
    assert.deepEqual(
      messages.filter(({ fatal }) => fatal),
      [],
    );
    return messages.filter(({ message }) => message.includes('never writes a status')).length;
  }

  const writes = [
    "api.mergePatch(instances, name, patch, { subresource: 'status' });",
    "send('PUT', '/apis/muster.dev/v1alpha1/members/n1/status');",
    "send('PATCH', `${path}/status?fieldManager=me`);",
    "import { commit } from '../runtime/commit.ts';",
  ];
  const others = "const { status } = await api.get(name, { subresource: 'peer' }); command('status');";

  for (const file of ['src/cli/main.ts', 'web/views/sections.ts', 'src/membership/client/address.ts'])
    it(`rejects each way to write one in ${file}`, async () => {
      for (const code of writes) assert.equal(await countComplaints(file, code), 1, code);
      assert.equal(await countComplaints(file, others), 0);
    });

  it('allows them in controllers', async () => {
    assert.equal(await countComplaints('src/controllers/member.ts', writes.join('\n')), 0);
  });
});
