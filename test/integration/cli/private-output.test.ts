import assert from 'node:assert/strict';
import { readFileSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { musterdProgram, musterProgram } from '../../../scripts/lab/musterd-program.ts';
import { tryCommand } from '../../../scripts/lab/run-command.ts';
import { eventually } from '../../support/eventually.ts';
import { DaemonCluster } from '../../support/members/daemon-cluster.ts';

const compose = `services:
  web: { image: busybox, secrets: [password] }
secrets:
  password: { file: ./password }
`;

describe('cli: standard output that is redirected to a file', function () {
  this.timeout(60_000);
  let hosts: DaemonCluster;
  const at = (name: string): string => path.join(hosts.root, name);

  /** Returns the mode of the file. */
  async function redirect(line: string): Promise<number> {
    const [name, ...words] = line.split(' ');
    const program = name === 'musterd' ? musterdProgram() : musterProgram();
    const env = { ...process.env, KUBECONFIG: at('a/admin.kubeconfig') };
    const script = 'umask 022; rm -f out; "$@" >out';
    const { code, stderr } = await tryCommand('sh', ['-c', script, 'sh', ...program, ...words], {
      env,
      cwd: hosts.root,
    });
    assert.equal(code, 0, stderr);
    assert.notEqual(readFileSync(at('out'), 'utf8'), '');
    return statSync(at('out')).mode & 0o777;
  }

  before(async () => {
    hosts = await DaemonCluster.create();
    writeFileSync(at('compose.yaml'), compose);
    writeFileSync(at('password'), 'secret');
    await hosts.init('a');
    await hosts.start('a', [], 'sim');
    await eventually('the member', 30_000, () => redirect('muster cluster show a'));
  });
  after(() => hosts[Symbol.asyncDispose]());

  for (const line of [
    'muster auth add ann',
    'muster cluster add b',
    'muster cluster link create rome',
    'muster compose compose.yaml',
    'muster ui --link',
    'musterd token c --data-dir a',
  ])
    it(`is private after "${line}"`, async () => assert.equal(await redirect(line), 0o600));

  it('keeps its mode if it holds no secret', async () =>
    assert.equal(await redirect('muster cluster list'), 0o644));
});
