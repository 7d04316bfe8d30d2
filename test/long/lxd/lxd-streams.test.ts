import assert from 'node:assert/strict';
import { once } from 'node:events';
import path from 'node:path';
import { PassThrough } from 'node:stream';
import { tryCommand } from '../../../scripts/lab/run-command.ts';
import { readKubeconfig } from '../../../src/membership/client/read-kubeconfig.ts';
import { execInInstance } from '../../../src/runtime/exec-in-instance.ts';
import { musterPath } from '../../support/apiserver/web-bench.ts';
import { runMuster } from '../../support/clients/run-muster.ts';
import { clusterTimeoutMs, useTestCluster } from '../../support/cluster.ts';
import { eventually } from '../../support/eventually.ts';
import { createLxdClient } from '../../support/lxd-api.ts';
import { lxdPrograms } from '../../support/old-hosts/old-programs.ts';
import { applyImage, buildInstance, waitUntilReady } from '../../support/workloads/instances.ts';

describe("long: exec, files, backups and the guest socket of LXD's API", function () {
  this.timeout(clusterTimeoutMs);
  const cluster = useTestCluster({ name: 'streams', members: 2, prepare: applyImage });
  const inData = (...parts: readonly string[]) => path.join(cluster().lab.member(1).dataDirectory, ...parts);
  const client = () => createLxdClient(inData('lxd/unix.socket'));
  const attempt = (script: string) => {
    const { directory } = cluster();
    const env = {
      PATH: `${lxdPrograms}:/usr/bin:/bin`,
      LXD_DIR: inData('lxd'),
      LXD_CONF: path.join(directory, 'lxc'),
    };
    return tryCommand('sh', ['-ec', `cd ${directory}; exec </dev/null\n${script}`], {
      env,
      timeoutMs: 120_000,
    });
  };
  const run = async (script: string): Promise<string> => {
    const { code, stdout, stderr } = await attempt(script);
    assert.equal(code, 0, `${script}\n${stderr}`);
    return stdout.trim();
  };

  before(async () => {
    await cluster().apply(buildInstance('near', { placement: { member: 'n1' } }));
    await cluster().apply(buildInstance('far', { placement: { member: 'n2' } }));
    await waitUntilReady(cluster(), ['near', 'far']);
    await run('lxc exec near -- true; head -c 20M /dev/urandom >big');
  });

  it('publishes with each compression, and starts the image in a project that shares it', async () => {
    const lxc = 'lxc --project shared';
    await run('lxc exec far -- sh -c "echo kept >/root/mark"; lxc snapshot far packed');
    await run('lxc project create shared -c features.images=false -c features.profiles=false');
    for (const [compression, ending] of Object.entries({ none: 'tar', xz: 'tar.xz', bzip2: 'tar.bz2' })) {
      await run(
        `lxc publish -q far/packed --alias packed --compression ${compression}; lxc image export -q packed`,
      );
      await run(`ls *.${ending}; ${lxc} launch -q packed one --target n1`);
      assert.equal(await run(`${lxc} exec one -- cat /root/mark`), 'kept');
      await run(`${lxc} delete -f one; lxc image delete packed`);
    }
    await run('lxc project delete shared; lxc delete far/packed');
  });

  it('exports a volume, and imports it with its files', async () => {
    const volume = 'lxc storage volume';
    const pool = await run('lxc profile device get default root pool');
    await run(`${volume} create ${pool} saved; ${volume} attach ${pool} saved near saved /saved`);
    await run(
      `lxc exec near -- sh -c "echo kept >/saved/mark"; ${volume} export -q ${pool} saved saved.tar.gz`,
    );
    await run(`${volume} import -q ${pool} saved.tar.gz twin; ${volume} attach ${pool} twin near twin /twin`);
    assert.equal(await run('lxc exec near -- cat /twin/mark'), 'kept');
    await run('lxc config device remove near saved twin');
  });

  for (const name of ['near', 'far']) {
    it(`runs commands in an instance that is ${name}`, async () => {
      const script = 'cat; id -u; pwd; echo $A >&2; exit 3';
      assert.partialDeepStrictEqual(
        await attempt(`echo in | lxc exec ${name} --user 5 --cwd /tmp --env A=b -- sh -c '${script}'`),
        { code: 3, stdout: 'in\n5\n/tmp\n', stderr: 'b\n' },
      );
      await run(`lxc exec ${name} -- cat <big | cmp - big`);
      assert.match(await run(`lxc exec ${name} -t -- tty`), /^\/dev\/pts\//);
      assert.equal((await attempt(`lxc exec ${name} -- missing`)).code, 127);
    });

    it(`copies files to and from an instance that is ${name}`, async () => {
      await run(
        `lxc file push -q -p big ${name}/srv/a/big --uid 3 --mode 0640; lxc file pull ${name}/srv/a/big - | cmp - big`,
      );
      const { headers } = await client().send('HEAD', `/1.0/instances/${name}/files?path=srv/a/big`);
      assert.partialDeepStrictEqual(headers, {
        'x-lxd-uid': '3',
        'x-incus-mode': '0640',
        'x-lxd-type': 'file',
      });
      await run(`lxc file delete ${name}/srv/a/big`);
      assert.deepEqual(await client().call('GET', `/1.0/instances/${name}/files?path=/srv/a`), []);
    });
  }

  it('passes a signal on, and kills the command of a client that has gone', async () => {
    const start = (script: string) =>
      `rm -f out; lxc exec far -- sh -c '${script}' >out & until [ -s out ]; do sleep 0.1; done`;
    const trapping = 'trap "exit 9" TERM; echo up; while :; do sleep 0.1; done';
    assert.equal((await attempt(`${start(trapping)}; kill $!; wait $!`)).code, 9);
    await run(`${start('echo up; exec sleep 777')}; kill -9 $!`);
    await eventually('the command to end', 30_000, async () =>
      assert.doesNotMatch(await run('lxc exec far -- ps'), /sleep 777/),
    );
  });

  it('pulls a file whose reported size is not its length', async () => {
    assert.equal(await run('lxc file pull far/sys/class/net/lo/mtu -'), '65536');
  });

  it('restarts an instance that has a NIC without an address, twice', async () => {
    await cluster().apply(buildInstance('spare', { placement: { member: 'n1' } }));
    await waitUntilReady(cluster(), ['spare']);
    await run('lxc network create second </dev/null && lxc network attach second spare eth7 eth7');
    const pid = () => run('lxc info spare | grep PID');
    const before = await pid();
    await run('lxc restart -f spare; lxc restart -f spare; lxc exec spare -- ip link show eth7');
    assert.notEqual(await pid(), before);
  });

  it('stops an instance whose disk cannot get the size in its spec', async () => {
    const devices = { root: { type: 'disk', disk: { path: '/', pool: 'local', size: '1Gi' } } } as const;
    await cluster().apply(buildInstance('spare', { placement: { member: 'n1' }, devices }));
    await run('lxc delete -f spare');
    assert.equal(await run('lxc list -f csv spare'), '');
  });

  it('records output up to its limit', async () => {
    const record = (...command: readonly string[]) =>
      client().call<{ output: Record<string, string> }>('POST', '/1.0/instances/far/exec', {
        command,
        'record-output': true,
      });
    const { 1: file = '' } = (await record('echo', 'kept')).output;
    assert.equal(String((await client().send('GET', file)).bytes), 'kept\n');
    await client().call('DELETE', file.replace('/logs/', '/logs/exec-output/'));
    assert.equal((await client().send('GET', file)).code, 404);
    await assert.rejects(record('head', '-c', '17000000', '/dev/zero'), /too large to record/);
    await assert.rejects(record('echo', 'x'.repeat(20_000)), /too long to forward/);
  });

  it('imports what it exports, and leaves nothing of a truncated file', async () => {
    await run(
      'echo saved | lxc file push -q - far/note; lxc export -q far far.tar.gz; lxc import -q far.tar.gz twin',
    );
    assert.equal(await run('lxc file pull twin/note -'), 'saved');
    assert.match((await attempt('lxc exec twin -- true')).stderr, /Instance is not running/);
    assert.match(
      (await attempt('head -c 200000 far.tar.gz >cut.gz; lxc import -q cut.gz cut')).stderr,
      /Cannot read the backup/,
    );
    assert.equal((await client().send('GET', '/1.0/instances/cut')).code, 404);
    assert.match((await attempt('lxc import -q big junk')).stderr, /^Error: cannot import the file/);
  });

  it('serves SFTP with the rights of instances/files, also of a stopped container', async () => {
    const endpoint = readKubeconfig(path.join(cluster().directory, 'kubeconfig'));
    /** Returns the status code of an SFTP MKDIR. */
    const mkdirAs = async (user: string, sftp: string, name: string): Promise<number> => {
      const stdin = new PassThrough();
      const stdout = new PassThrough();
      const stderr = new PassThrough().resume();
      const program = await execInInstance(
        { ...endpoint, extraHeaders: { 'impersonate-user': user } },
        `${musterPath}/namespaces/default/instances/${name}/files?stdin=true&sftp=${sftp}`,
        { stdin, stdout, stderr },
      );
      const ask = async (hex: string) => {
        stdin.write(Buffer.from(hex, 'hex'));
        return ((await once(stdout, 'data')) as [Buffer])[0];
      };
      await ask('000000050100000003');
      const reply = await ask(`000000120e0000000100000005${Buffer.from('/made').toString('hex')}00000000`);
      program.close();
      return reply.readUInt32BE(9);
    };
    for (const [user, verbs] of Object.entries({
      reader: ['get'],
      writer: ['update'],
      full: ['get', 'update', 'delete'],
    })) {
      const rules = [{ apiGroups: ['muster.dev'], resources: ['instances/files'], verbs }];
      await cluster().apply({
        apiVersion: 'rbac.authorization.k8s.io/v1',
        kind: 'Role',
        metadata: { name: user },
        rules,
      });
      await cluster().kubectl(['create', 'rolebinding', user, `--role=${user}`, `--user=${user}`]);
    }
    const permissionDenied = 3;
    await eventually('the roles', 30_000, async () =>
      assert.equal(await mkdirAs('full', 'read', 'far'), permissionDenied),
    );
    assert.equal(await mkdirAs('reader', 'read', 'far'), permissionDenied);
    await assert.rejects(mkdirAs('reader', 'write', 'far'), /cannot update/);
    await assert.rejects(mkdirAs('writer', 'write', 'far'), /cannot (get|delete)/);
    for (const name of ['far', 'twin']) {
      assert.equal(await mkdirAs('full', 'write', name), 0);
      assert.deepEqual(await client().call('GET', `/1.0/instances/${name}/files?path=/made`), []);
    }
  });

  it('gives a guest socket only on request, and serves it again after a restart of musterd', async () => {
    await run('lxc exec near -- test ! -e /dev/lxd; lxc config set near security.devlxd=true user.color=red');
    await runMuster(cluster(), ['restart', 'near', '--force']);
    await run('lxc exec near -- test -S /dev/lxd/sock -a -S /dev/incus/sock');
    const guest = createLxdClient(inData('instances/default_near/guest/sock'));
    const read = async (asked: string) => String((await guest.send('GET', asked)).bytes);
    assert.equal(
      (await read('/1.0/meta-data')).trim(),
      await run('lxc exec near -- cat /var/lib/cloud/seed/nocloud-net/meta-data'),
    );
    await run('lxc config set near user.color=blue');
    await eventually('the new value', 30_000, async () =>
      assert.equal(await read('/1.0/config/user.color'), 'blue'),
    );
    await cluster().kill(cluster().lab.member(1));
    await cluster().lab.start(cluster().lab.member(1));
    await eventually('the socket', 60_000, async () =>
      assert.equal(await read('/1.0/config/user.color'), 'blue'),
    );
  });
});
