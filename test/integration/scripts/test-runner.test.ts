import assert from 'node:assert/strict';
import { cp, mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';

import { musterProgram } from '../../../scripts/lab/musterd-program.ts';
import { tryCommand } from '../../../scripts/lab/run-command.ts';
import { root } from '../../../scripts/root.ts';
import { createScratchCheckout } from '../../support/scratch-checkout.ts';

// As root in a default Docker container.
const unprivileged = ['setpriv', '--bounding-set=-sys_admin,-net_admin', '--inh-caps=-sys_admin,-net_admin'];
const runner = [process.execPath, 'scripts/test.ts'];
// The runner would take the mounts and loop devices of the tests beside this one for leftovers.
const hideLoopDevices = 'mount -t tmpfs none /sys/block && exec "$@"';
const isolatedRunner = ['unshare', '--mount', 'sh', '-c', hideLoopDevices, 'sh', ...runner];
const leavingMount = `import { execSync } from 'node:child_process';
  it('leaves a mount', () => void execSync('mkdir left && mount -t tmpfs none left'));`;
// Its environment is empty, as for Muster's helpers. It exits when the checkout is removed.
const leavingProcess = `import { spawn } from 'node:child_process';
  const wait = ['-c', 'while [ -e scripts ]; do sleep 1; done'];
  it('leaves a process', () => spawn('/bin/sh', wait, { env: {}, detached: true, stdio: 'ignore' }).unref());`;
const commitAll = 'git add . && git -c user.name=a -c user.email=a@example.com commit -qm a';
const passing = "it('passes', () => {});";
const failingSecondTime = `import { appendFileSync, readFileSync } from 'node:fs';
  it('fails the second time', () => {
    appendFileSync('attempts', Math.random() + ' ');
    if (readFileSync('attempts', 'utf8').split(' ').length === 3) throw new Error('a race');
  });`;

describe('npm test and npm start, in a checkout with tiny tests', function () {
  this.timeout(120_000);
  let checkout = '';
  const run = (...words: string[]) =>
    tryCommand('env', ['-C', checkout, '-u', 'KUBECONFIG', ...words], { timeoutMs: 100_000 });
  const read = (file: string) => readFile(path.join(checkout, file), 'utf8');
  async function write(file: string, text: string): Promise<void> {
    await mkdir(path.dirname(path.join(checkout, file)), { recursive: true });
    await writeFile(path.join(checkout, file), text);
  }

  beforeEach(async () => {
    checkout = await mkdtemp(path.join(tmpdir(), 'muster-runner-'));
    await createScratchCheckout(checkout);
    await rm(path.join(checkout, 'build'));
    await write('build/installed', '');
    for (const script of ['setup', 'install-conda-tools'])
      await write(`scripts/${script}`, 'echo "$@" >>build/installed');
    for (const file of [
      '.mocharc.json',
      'test/support/reporter.ts',
      'test/support/fix-seeds.ts',
      'test/support/fail-on-unlisted-writes.ts',
      'test/proof/random.ts',
    ])
      await cp(path.join(root, file), path.join(checkout, file));
    for (const level of ['conformance', 'main-job']) await write(`test/${level}/a.test.ts`, passing);
  });
  afterEach(() => rm(checkout, { recursive: true }));

  it('ends by naming the runs that need missing privileges', async () => {
    const { code, stdout } = await run(...unprivileged, ...runner);
    assert.match(
      stdout,
      /left out: main-job .*\n.*lacks CAP_SYS_ADMIN, CAP_NET_ADMIN\n\n1 passed, 0 failed\n$/,
    );
    assert.equal(code, 0);
  });

  it('refuses --require-all and --real without the privileges, before it installs anything', async () => {
    for (const command of [
      [...runner, '--require-all'],
      ['sh', 'scripts/start', '--real'],
    ]) {
      const { code, stderr } = await run(...unprivileged, ...command);
      assert.match(stderr, /lacks CAP_SYS_ADMIN, CAP_NET_ADMIN/);
      assert.equal(code, 2);
    }
    assert.equal(await read('build/installed'), '');
  });

  it('lists the missing privileges in "muster doctor" too', async () => {
    const { stdout } = await run(...unprivileged, ...musterProgram(), 'doctor');
    assert.match(stdout, /^FAIL +rights .*CAP_SYS_ADMIN, CAP_NET_ADMIN[^]*^FAIL +containers/m);
  });

  it('stops --until-failure at a failure, and repeats only that run, with its seed, for --failed', async () => {
    await write('test/conformance/a.test.ts', failingSecondTime);
    const repeated = await run('MUSTER_TEST_SEED=77', ...runner, '--until-failure');
    assert.match(repeated.stdout, /failed: conformance \(MUSTER_TEST_SEED=77\)[^]*\n3 passed, 1 failed\n$/);
    assert.equal(repeated.code, 1);
    assert.match((await run(...runner, '--failed')).stdout, /\n1 passed, 0 failed\n$/);
    assert.match(await read('attempts'), /^(\S+ )\1\1$/);
    assert.match((await run(...runner, '--failed')).stdout, /nothing to repeat/);
  });

  it('fails a long test that leaves a mount, and resumes with that one', async () => {
    for (const name of ['a', 'c']) await write(`test/slow/${name}.test.ts`, passing);
    await write('test/slow/b.test.ts', leavingMount);
    await write('.gitignore', 'build\n');
    assert.equal((await run('sh', '-c', `git init -q && ${commitAll}`)).code, 0);
    const { code, stdout } = await run(...isolatedRunner, '--suite=long', '--lanes=1');
    assert.match(stdout, /failed: slow\/b\.test\.ts .*\n+test: .* has left behind:\nmount \S+\/left\n/);
    assert.equal(code, 1);
    assert.equal((await run(...runner, '--failed', '--list')).stdout, 'slow/b.test.ts\n');
    const resumed = await run(...isolatedRunner, '--suite=long', '--lanes=1');
    assert.deepEqual(resumed.stdout.match(/(?<=started ).*/g), ['slow/b.test.ts']);
  });

  it('fails a long test that leaves a process, even one with an empty environment', async () => {
    await write('test/slow/a.test.ts', leavingProcess);
    const { code, stdout } = await run(...isolatedRunner, 'slow/a.test.ts');
    assert.match(stdout, /this run has left behind:\n(?:.*\n)*process \d+: \/bin\/sh -c while/);
    assert.equal(code, 1);
  });
});
