import assert from 'node:assert/strict';
import { readFileSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { imageFile } from '../../../scripts/demo/demo-lab.ts';
import { musterdProgram, musterProgram } from '../../../scripts/lab/musterd-program.ts';
import { tryCommand, type CommandResult } from '../../../scripts/lab/run-command.ts';
import { eventually } from '../../support/eventually.ts';
import { DaemonCluster } from '../../support/members/daemon-cluster.ts';

const compose = `services:
  web: { image: busybox, secrets: [password] }
secrets:
  password: { file: ./password }
`;

describe('cli: the files that commands write', function () {
  this.timeout(60_000);
  let hosts: DaemonCluster;
  const at = (name: string): string => path.join(hosts.root, name);

  /** Runs the command with its standard output in the file `out`. */
  function run(line: string): Promise<CommandResult> {
    const [name, ...words] = line.split(' ');
    const program = name === 'musterd' ? musterdProgram() : musterProgram();
    const env = { ...process.env, KUBECONFIG: at('a/admin.kubeconfig') };
    const script = 'umask 022; rm -f out; "$@" >out';
    return tryCommand('sh', ['-c', script, 'sh', ...program, ...words], { env, cwd: hosts.root });
  }

  /** Returns the mode of that file. */
  async function redirect(line: string): Promise<number> {
    const { code, stderr } = await run(line);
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
    it(`makes standard output private in "${line}"`, async () => assert.equal(await redirect(line), 0o600));

  it('keeps the mode of standard output that holds no secret', async () =>
    assert.equal(await redirect('muster cluster list'), 0o644));

  it('writes no download through a link whose name the user has not typed', async () => {
    const imported = await run(`muster image import ${imageFile} --alias box`);
    assert.equal(imported.code, 0, imported.stderr);
    writeFileSync(at('marker'), 'marker');
    for (const name of ['box.image', 'web.tar', 'new.part']) symlinkSync('marker', at(name));
    for (const line of ['muster image export box', 'muster export web'])
      assert.match((await run(line)).stderr, /is a symbolic link/);
    const exported = await run('muster image export box new');
    assert.equal(exported.code, 0, exported.stderr);
    assert.equal(readFileSync(at('marker'), 'utf8'), 'marker');
  });
});
