import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chown, mkdir, readFile, readlink, stat, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { text } from 'node:stream/consumers';

import { findMember } from '../../scripts/lab/member-process.ts';
import { musterProgram } from '../../scripts/lab/musterd-program.ts';
import { readKubeconfig } from '../../src/membership/client/read-kubeconfig.ts';
import { musterPath, openShellSocket } from '../support/apiserver/web-bench.ts';
import { runMuster } from '../support/clients/run-muster.ts';
import { useKubectlInside } from '../support/clients/use-kubectl-inside.ts';
import { clusterTimeoutMs, useTestCluster } from '../support/cluster.ts';
import { eventually } from '../support/eventually.ts';
import { waitUntil } from '../support/wait-until.ts';
import { applyImage, buildInstance, waitUntilReady } from '../support/workloads/instances.ts';

describe('cluster: shells in an instance, through another member', function () {
  this.timeout(clusterTimeoutMs);
  const cluster = useTestCluster({ name: 'shells', members: 2, prepare: applyImage });

  before(async () => {
    await cluster().apply(buildInstance('far', { placement: { member: 'n2' } }));
    await waitUntilReady(cluster(), ['far']);
  });

  const start = (...args: readonly string[]) => {
    const [program, ...first] = musterProgram();
    const child = spawn(program, [...first, ...args], { env: cluster().kubectlEnv });
    const exited = new Promise<number | null>((resolve) => child.once('exit', resolve));
    const done = async (input = '') => {
      child.stdin.end(input);
      const [stdout, stderr, code] = await Promise.all([text(child.stdout), text(child.stderr), exited]);
      return { stdout, stderr, code };
    };
    return { child, done };
  };
  const count = async (pattern: string): Promise<number> => {
    const { stdout } = await start(
      'exec',
      'far',
      '--',
      'sh',
      '-c',
      `ps -o args | grep -cx '${pattern}'`,
    ).done();
    return Number(stdout);
  };

  it('runs a command with exec, with its streams and exit code', async () => {
    assert.deepEqual(
      await start('exec', '-i', 'far', '--', 'sh', '-c', 'hostname; cat; echo so >&2; exit 9').done('in'),
      {
        stdout: 'far\nin',
        stderr: 'so\n',
        code: 9,
      },
    );
  });

  for (const [what, command, input, want] of [
    ['a shell with a line editor', 'sh', 'sleep 1\necho $((6 * 7))\n', /42/],
    ['a shell that is busy with its last line', 'sh', 'sleep 1; echo $((6 * 7))\n', /42/],
    ['a program, after a line without a newline', 'wc -c', 'abc', /3/],
    ['each of several readers', 'cat; cat; echo both', '', /both/],
  ] as const) {
    it(`passes the end of the input through a terminal to ${what}`, async () => {
      const { child, done } = start('exec', '-t', 'far', '--', 'sh', '-c', command);
      const timer = setTimeout(() => child.kill('SIGKILL'), 30_000);
      const { stdout, code } = await done(input);
      clearTimeout(timer);
      assert.equal(code, 0);
      assert.match(stdout, want);
    });
  }

  it('exits silently when its output is closed, as behind "| head"', async () => {
    const { child } = start('exec', 'far', '--', 'yes');
    child.stdout.once('data', () => child.stdout.destroy());
    assert.deepEqual(await Promise.all([text(child.stderr), once(child, 'exit')]), ['', [141, null]]);
    await eventually('its end', 30_000, async () => assert.equal(await count('yes'), 0));
  });

  it('says in one line that its output cannot be written', async () => {
    const command = ['-c', '"$@" exec far -- echo word >/dev/full', 'sh', ...musterProgram()];
    const child = spawn('sh', command, { env: cluster().kubectlEnv });
    const [said] = await Promise.all([text(child.stderr), once(child, 'exit')]);
    assert.match(said, /^muster: .*no space left.*\n$/);
    assert.equal(child.exitCode, 1);
  });

  it('exits when the remote program exits, even with unread input', async () => {
    const { child } = start('exec', 'far', '--', 'sleep', '1');
    child.stdin.on('error', () => undefined).write(Buffer.alloc(64 * 1024 * 1024));
    // After 30 s the WebSocket would give up by itself.
    assert.deepEqual(await once(child, 'exit', { signal: AbortSignal.timeout(29_000) }), [0, null]);
  });

  it('keeps a persistent shell running without a client, and ends it when it is closed normally', async () => {
    const {
      server,
      caPem: ca,
      certPem: cert,
      keyPem: key,
    } = readKubeconfig(path.join(cluster().directory, 'kubeconfig'));
    const exec = `${server}${musterPath}/namespaces/default/instances/far/exec`;
    const open = () =>
      openShellSocket(`${exec}?command=sh&stdin=true&stdout=true&tty=true&keep=abcdefgh`, { ca, cert, key });
    const first = await open();
    await first.type('a=6; sleep 1; seq 50000; echo $((a * 7))!; sleep 876');
    first.socket.send(Buffer.from('\0\n'), () => first.socket.terminate());
    await waitUntil(async () => assert.equal(await count('sleep 876'), 1), 60_000);
    const second = await open();
    await waitUntil(() => assert.match(second.shown().slice(-100), /50000\r\n42!/));
    second.socket.close(1000);
    await waitUntil(async () => assert.equal(await count('sleep 876'), 0), 60_000);
  });

  it('copies files both ways, and trees', async () => {
    const directory = path.join(cluster().directory, 'files');
    await mkdir(path.join(directory, 'tree', 'below'), { recursive: true });
    await writeFile(path.join(directory, 'tree', 'below', 'letter'), 'dear', { mode: 0o600 });
    const muster = async (line: string, input = '') => {
      const { stdout, stderr, code } = await start(...line.split(' ')).done(input);
      assert.deepEqual([stderr, code], ['', 0], line);
      return stdout;
    };
    const lost = await start('file', 'push', '-', 'far/srv/none/word').done('said');
    assert.match(lost.stderr, /no such file or directory; pass --create-dirs to create/);
    await muster('file push -p - far/srv/word --mode 600', 'said');
    assert.equal(await muster('file pull far/srv/word -'), 'said');
    await muster('file push - far/tmp/settings --uid 33 --gid 34 --mode 640', 'old');
    await muster('file push - far/tmp/settings --gid 35', 'new');
    assert.equal(await muster('exec far -- stat -c %u:%g:%a /tmp/settings'), '33:35:640\n');
    await muster(`file push --recursive --uid 7 ${directory}/tree far/srv`);
    assert.equal(await muster('exec far -- stat -c %u:%a /srv/tree/below/letter'), '7:600\n');
    assert.match(
      await muster('file list far/srv'),
      /^TYPE .*\ndirectory +0755 +7:7 .* tree\nfile +0600 +0:0 +4 .* word\n$/,
    );
    await mkdir(path.join(directory, 'back'));
    await muster('exec far -- chmod 6700 /srv/tree/below/letter');
    await muster(`file pull --recursive far/srv/tree ${directory}/back`);
    assert.equal((await stat(path.join(directory, 'back/tree/below/letter'))).mode & 0o7777, 0o700);
    assert.equal(await readFile(path.join(directory, 'back', 'tree', 'below', 'letter'), 'utf8'), 'dear');
    await muster('file delete --recursive far/srv/tree');
    const { stderr, code } = await start('file', 'pull', 'far/srv/tree/below/letter', directory).done();
    assert.deepEqual([stderr, code], ['muster: get /srv/tree/below/letter: no such file or directory\n', 1]);
  });

  it('applies --mode and --gid to a pushed tree, each without the others', async () => {
    const tree = path.join(cluster().directory, 'flags');
    await mkdir(tree, { mode: 0o750 });
    await writeFile(path.join(tree, 'file'), '', { mode: 0o600 });
    const push = async (...flags: string[]) => {
      await runMuster(cluster(), ['file', 'push', '-r', tree, 'far/tmp', ...flags]);
      return (
        await start('exec', 'far', '--', 'stat', '-c', '%u:%g:%a', '/tmp/flags', '/tmp/flags/file').done()
      ).stdout;
    };
    assert.equal(await push('--uid', '7'), '7:7:750\n7:7:600\n');
    assert.equal(await push('--gid', '8'), '7:8:750\n7:8:600\n');
    assert.equal(await push('--mode', '640'), '7:8:750\n7:8:640\n');
    const { stderr, code } = await start('file', 'push', '-r', tree, 'far/tmp', '--mode', 'rw').done();
    assert.deepEqual([stderr, code], ['muster: mode must be an octal number such as 644, not "rw"\n', 1]);
  });

  it('refuses --uid and --gid outside the ID map, and pushes a file whose local owner is outside it', async () => {
    const tree = path.join(cluster().directory, 'unmapped');
    const file = path.join(tree, 'file');
    await mkdir(tree);
    await writeFile(file, Buffer.alloc(3_000_000));
    await chown(file, 70_000, 70_000);
    const push = (...words: string[]) => start('file', 'push', '-rp', ...words).done();
    const ownerOf = async (name: string) =>
      (await start('exec', 'far', '--', 'stat', '-c', '%u:%g', `/tmp/ids/${name}`).done()).stdout;
    for (const source of [file, tree]) {
      for (const flag of ['--uid', '--gid']) {
        const { stderr, code } = await push(source, 'far/tmp/ids/', flag, '70000');
        assert.match(stderr, /^muster: .* (user|group) 70000 is outside the instance's ID map; .*\n$/);
        assert.equal(code, 1);
      }
    }
    assert.equal(await ownerOf(''), '');
    await push(file, 'far/tmp/ids/', '--uid', '5');
    assert.equal(await ownerOf('file'), '5:0\n');
    await push(tree, 'far/tmp/ids/', '--gid', '6');
    assert.equal(await ownerOf('unmapped/file'), '0:6\n');
  });

  it('exits when a recursive push is refused before all of it is sent', async () => {
    const tree = path.join(cluster().directory, 'large');
    await mkdir(tree);
    await writeFile(path.join(tree, 'file'), Buffer.alloc(60_000_000));
    const { child, done } = start('file', 'push', '-r', tree, 'far/etc/passwd/below');
    const timer = setTimeout(() => child.kill('SIGKILL'), 30_000);
    const { stderr, code } = await done();
    clearTimeout(timer);
    assert.deepEqual([stderr, code], ['muster: unpack /etc/passwd/below: not a directory\n', 1]);
  });

  it('follows a symlink that is the source of a recursive copy, and copies a dangling one as a link', async () => {
    const local = (name: string) => path.join(cluster().directory, 'links', name);
    await mkdir(local('release'), { recursive: true });
    await writeFile(local('release/page'), 'new');
    await symlink('page', local('release/index'));
    await symlink('release', local('current'));
    await symlink('nowhere', local('dangling'));
    await runMuster(cluster(), ['file', 'push', '-r', local('current'), local('dangling'), 'far/tmp/']);
    await runMuster(cluster(), [
      'file',
      'pull',
      '-rp',
      'far/tmp/current',
      'far/tmp/dangling',
      local('back/'),
    ]);
    assert.equal(await readFile(local('back/current/page'), 'utf8'), 'new');
    assert.equal(await readlink(local('back/current/index')), 'page');
    assert.equal(await readlink(local('back/dangling')), 'nowhere');
    const { stderr, code } = await start('file', 'pull', '-r', 'far/dev/null', local('back')).done();
    assert.deepEqual([stderr, code], ['muster: pack /dev/null: neither a file nor a directory\n', 1]);
  });

  for (const version of ['', '-1.32', '-1.30', '-1.27']) {
    it(`serves kubectl${version} exec, cp, logs and port-forward`, () =>
      useKubectlInside(cluster(), version));
  }

  it('follows what the console shows', async () => {
    const { child } = start('log', 'far', '--follow', '--lines', '1');
    const shown: string[] = [];
    child.stdout.on('data', (chunk: Buffer) => shown.push(String(chunk)));
    await eventually('the line', 30_000, async () => {
      await start('exec', 'far', '--', 'sh', '-c', 'echo here I am >/dev/console').done();
      assert.match(shown.join(''), /here I am/);
    });
    child.kill('SIGKILL');
  });

  it('terminates the remote program when its client exits', async () => {
    const { child } = start('exec', 'far', '--', 'sleep', '4321');
    await eventually('the program', 30_000, async () => assert.equal(await count('sleep 4321'), 1));
    child.kill('SIGKILL');
    await eventually('its end', 30_000, async () => assert.equal(await count('sleep 4321'), 0));
  });

  it('writes no file of a stopped container to where a volume will hide it', async () => {
    for (const line of ['launch busybox still -v data:/data', 'stop still --force'])
      await runMuster(cluster(), line.split(' '));
    const { stderr, code } = await start('file', 'push', '-', 'still/data/word').done('said');
    assert.match(stderr, /\/data is mounted only while it runs/);
    assert.equal(code, 1);
    await runMuster(cluster(), ['file', 'push', '-', 'still/word'], { input: 'said' });
  });

  it('writes no file while the member does not know what will be mounted', async () => {
    const devices = { later: { type: 'disk', disk: { path: '/srv', volume: 'later' } } };
    await cluster().kubectl([
      'patch',
      'instance/still',
      '--type=merge',
      '-p',
      JSON.stringify({ spec: { devices } }),
    ]);
    await cluster().kubectl(['wait', 'instance/still', '--for=condition=Resolved=false']);
    const { stderr } = await start('file', 'push', '-p', '-', 'still/srv/word').done('said');
    assert.match(stderr, /the mounts.*later/);
    assert.equal((await start('file', 'pull', 'still/word', '-').done()).stdout, 'said');
  });

  it('pulls a kernel file whose reported size is zero', async () => {
    assert.match((await start('file', 'pull', 'far/proc/version', '-').done()).stdout, /^Linux version/);
  });

  it('times out on a stalled member', async () => {
    const { pid } = (await findMember(cluster().lab.member(2))) ?? assert.fail();
    await start('exec', 'far', '--', 'truncate', '-s', '200M', '/large').done();
    const session = start('exec', 'far', '--', 'sleep', '4320');
    const download = start('file', 'pull', 'far/large', '-');
    await Promise.all([
      eventually('the program', 30_000, async () => assert.equal(await count('sleep 4320'), 1)),
      once(download.child.stdout, 'readable'),
    ]);
    process.kill(pid, 'SIGSTOP');
    const ends = Promise.all([session, download].map(async ({ done }) => (await done()).code));
    try {
      const answers = await Promise.all([
        start('file', 'push', '-', 'far/word').done('said'),
        cluster().tryKubectl(['logs', 'far']),
        start('exec', 'far', '--', 'true').done(),
      ]);
      for (const { stderr } of answers)
        assert.match(stderr, /member n2, which has the instance, (does not answer|is offline)/);
      assert.match((await start('exec', 'far', '--', 'true').done()).stderr, /n2.* is offline/);
      assert.deepEqual(await ends, [1, 1]);
    } finally {
      process.kill(pid, 'SIGCONT');
    }
    await waitUntilReady(cluster(), ['far']);
  });

  for (const number of [1, 2]) {
    it(`reports it when member ${number} is killed, and leaves nothing behind`, async () => {
      // The test before may have left a member that is still starting.
      await eventually('a way in', 60_000, async () =>
        assert.equal((await start('exec', 'far', '--', 'true').done()).code, 0),
      );
      const { done } = start('exec', 'far', '--', 'sh', '-c', 'sleep 4322 & sleep 4323');
      await eventually('the program', 30_000, async () => assert.equal(await count('sleep 4323'), 1));
      const byKubectl = cluster().tryKubectl(['exec', 'far', '--', 'sleep', '4324']);
      await eventually('that of kubectl', 30_000, async () => assert.equal(await count('sleep 4324'), 1));
      const member = cluster().lab.member(number);
      const ended = done();
      await cluster().kill(member);
      const { stderr, code } = await ended;
      assert.match(stderr, /the connection was lost; the member will kill the program/);
      assert.equal(code, 1);
      assert.equal((await byKubectl).code, 1);
      await cluster().lab.start(member);
      await eventually('its end', 60_000, async () => assert.equal(await count('sleep 432[234]'), 0));
    });
  }
});
