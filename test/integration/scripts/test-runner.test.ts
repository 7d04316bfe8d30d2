import assert from 'node:assert/strict';
import { cp, mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';

import { musterProgram } from '../../../scripts/lab/musterd-program.ts';
import { tryCommand } from '../../../scripts/lab/run-command.ts';
import { root } from '../../../scripts/root.ts';
import { listVariations } from '../../../scripts/test/build-environment.ts';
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

describe('npm test and npm start, in a checkout with tiny tests and without Git', function () {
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

  it('records that a long test passed, and schedules it last until its file changes', async () => {
    const list = async () => (await run(...runner, '--suite=long', '--list')).stdout;
    for (const name of ['a', 'b']) await write(`test/slow/${name}.test.ts`, passing);
    assert.equal((await run(...isolatedRunner, '--suite=long', '--minutes=1', '--lanes=1')).code, 0);
    assert.equal(await list(), 'slow/b.test.ts\nslow/a.test.ts\n');
    assert.equal((await run(...isolatedRunner, 'slow/b.test.ts')).code, 0);
    assert.equal(await list(), 'slow/a.test.ts\nslow/b.test.ts\n');
    await write('test/slow/b.test.ts', passing + passing);
    assert.equal(await list(), 'slow/b.test.ts\nslow/a.test.ts\n');
  });

  it('fails a long test that leaves a mount, and records only the passes of the others', async () => {
    for (const name of ['a', 'c']) await write(`test/slow/${name}.test.ts`, passing);
    await write('test/slow/b.test.ts', leavingMount);
    const { code, stdout } = await run(...isolatedRunner, '--suite=long', '--lanes=1');
    assert.match(stdout, /failed: slow\/b\.test\.ts .*\n+test: .* has left behind:\nmount \S+\/left\n/);
    assert.equal(code, 1);
    const passes = JSON.parse(await read('test/last-passes.json')) as object;
    assert.deepEqual(Object.keys(passes), ['slow/a.test.ts', 'slow/c.test.ts']);
    assert.equal((await run(...runner, '--failed', '--list')).stdout, 'slow/b.test.ts\n');
  });

  it('fails a long test that leaves a process, even one with an empty environment', async () => {
    await write('test/slow/a.test.ts', leavingProcess);
    const { code, stdout } = await run(...isolatedRunner, 'slow/a.test.ts');
    assert.match(stdout, /this run has left behind:\n(?:.*\n)*process \d+: \/bin\/sh -c while/);
    assert.equal(code, 1);
  });

  it('allows a release only between the pass of a long test and the next change of code', async () => {
    const check = () => run(process.execPath, 'scripts/check-release.ts');
    await write('test/slow/a.test.ts', passing);
    await rm(path.join(checkout, 'packaging')); // a link to the real directory
    await write('packaging/previous-release', '');
    await write('.gitignore', 'build\n');
    const release = `git init -q && ${commitAll} && git rev-parse HEAD >packaging/previous-release`;
    assert.equal((await run('sh', '-c', `${release} && ${commitAll}`)).code, 0);
    const untested = await check();
    assert.match(untested.stdout, /^slow\/a.test.ts: no pass[^]*not counting 1 without a recorded duration/);
    assert.equal(untested.code, 1);

    const unset = listVariations(process.env).flatMap((variable) => ['-u', variable]);
    assert.equal((await run(...unset, ...isolatedRunner, 'slow/a.test.ts')).code, 0);
    const passed = await check();
    assert.match(passed.stdout, /may be released/);
    assert.equal(passed.code, 0);

    await write('scripts/new-code', '');
    assert.equal((await check()).code, 2);
    assert.equal((await run('sh', '-c', commitAll)).code, 0);
    const changed = await check();
    assert.match(changed.stdout, /^slow\/a.test.ts: changed since its pass at \w+: scripts\/new-code/);
    assert.equal(changed.code, 1);
  });

  it('names the commit only in a pass of the whole run, and withdraws the pass after a failure', async () => {
    await write('test/slow/a.test.ts', failingSecondTime);
    await write('test/slow/b.test.ts', passing);
    await write('.gitignore', 'attempts\nbuild\n');
    assert.equal((await run('sh', '-c', `git init -q && ${commitAll}`)).code, 0);
    async function passAfter(name: string, ...variables: string[]) {
      const unset = listVariations(process.env).flatMap((variable) => ['-u', variable]);
      await run(...unset, ...variables, ...isolatedRunner, name);
      return Object.keys((JSON.parse(await read('test/last-passes.json')) as Record<string, object>)[name]);
    }
    assert.deepEqual(await passAfter('slow/a.test.ts'), ['at', 'commit', 'files']);
    assert.deepEqual(await passAfter('slow/a.test.ts'), ['files']);
    assert.deepEqual(await passAfter('slow/b.test.ts', 'MUSTER_TEST_KILLS=1'), ['at', 'files']);
  });
});
