import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { json } from 'node:stream/consumers';
import { WebSocket } from 'ws';

import { imageFile } from '../../../scripts/demo/demo-lab.ts';
import { startLxcfs, stopLxcfs } from '../../../scripts/lab/lxcfs.ts';
import { tryCommand } from '../../../scripts/lab/run-command.ts';
import { instances } from '../../../src/api/generated/resources.ts';
import { createSelfSignedCertificate } from '../../../src/membership/pki/certificates.ts';
import { createPrivateKeyPem } from '../../../src/membership/pki/keys.ts';
import { useTestCluster } from '../../support/cluster.ts';
import { eventually } from '../../support/eventually.ts';
import { provideTestbedImage } from '../../support/images/testbed-image.ts';
import { findOldPrograms, lxdPrograms } from '../../support/old-hosts/old-programs.ts';

/** Debian 13 has neither pylxd nor Packer. The image for autopkgtest is prepared for Debian 12's release of it. */
const isDebian12 = readFileSync('/etc/debian_version', 'utf8').startsWith('12.');

const pylxdJob = `
import sys, pylxd
client = pylxd.Client()
if len(sys.argv) > 1:
    endpoint, token, cert, key, ca = sys.argv[1:]
    client = pylxd.Client(endpoint=endpoint, cert=(cert, key), verify=ca)
    assert not client.trusted
    client.authenticate(token)
    assert client.trusted
box = client.containers.create({'name': 'py', 'source': {'type': 'image', 'alias': 'base'}}, wait=True)
box.start(wait=True)
box.files.put('/root/note', b'from pylxd')
assert box.files.get('/root/note') == b'from pylxd'
result = box.execute(['sh', '-c', 'cat /root/note; echo oops >&2; exit 3'])
assert tuple(result) == (3, 'from pylxd', 'oops\\n'), result
box.config['limits.memory'] = '256MiB'
box.save(wait=True)
assert client.containers.get('py').config['limits.memory'] == '256MiB'
box.snapshots.create('first', wait=True)
assert [one.name for one in box.snapshots.all()] == ['first']
box.stop(wait=True)
box.delete(wait=True)
assert not client.containers.exists('py')
`;

/** With `debian/files`, autopkgtest takes the tree as built. The last test passes only in a new container. */
const sourcePackage = {
  greeting: 'hello\n',
  'debian/changelog': 'greet (1) unstable; urgency=low\n',
  'debian/control': 'Source: greet\n\nPackage: greet\nArchitecture: all\n',
  'debian/files': '',
  'debian/tests/control': `Test-Command: touch /broken; test -n "$AUTOPKGTEST_REBOOT_MARK" || /tmp/autopkgtest-reboot again
Features: test-name=reboot
Restrictions: needs-root, needs-reboot, breaks-testbed
Depends: coreutils

Test-Command: test ! -e /broken && echo "$(cat greeting) $(id -un)" >"$AUTOPKGTEST_ARTIFACTS/said"
Features: test-name=greet
Depends: coreutils
`,
};

describe("long: other clients of LXD's API", function () {
  this.timeout(300_000);
  // autopkgtest recognizes a reboot by /proc/uptime, which is the host's without lxcfs.
  const lxcfs = path.join(tmpdir(), `muster-lxcfs-${process.pid}`, 'mount');
  before(() => startLxcfs(lxcfs));
  const runtime = () => ({ environment: { MUSTER_LXCFS_DIR: lxcfs } });
  const cluster = useTestCluster({ name: 'lxdcli', members: 1, runtime });
  after(async () => {
    await stopLxcfs(lxcfs);
    await rm(path.dirname(lxcfs), { recursive: true, force: true });
  });
  const lxdDirectory = (): string => path.join(cluster().lab.member(1).dataDirectory, 'lxd');
  const fileOf = (name: string): string => path.join(cluster().directory, name);
  const socketUrl = (): string => `unix:${lxdDirectory()}/unix.socket`;

  async function run(...[program = '', ...args]: readonly string[]): Promise<string> {
    const env = {
      HOME: cluster().directory,
      PATH: `${lxdPrograms}:/usr/bin:/bin`,
      LC_ALL: 'C.UTF-8',

      LXD_DIR: lxdDirectory(),
      LXD_CONF: fileOf('lxc'),
      INCUS_DIR: lxdDirectory(),
      INCUS_CONF: fileOf('incus'),
      // Packer would ask its makers for a newer release.
      CHECKPOINT_DISABLE: '1',
    };
    const { code, stdout, stderr } = await tryCommand(program, args, { env, input: '', timeoutMs: 480_000 });
    assert.equal(code, 0, `${args.join(' ')}: ${stdout}${stderr}`);
    return stdout.trim();
  }
  const lxc = (line: string): Promise<string> => run(path.join(lxdPrograms, 'lxc'), ...line.split(' '));
  const incus = (line: string): Promise<string> =>
    run(...findOldPrograms('incus').client, ...line.split(' '));
  const issueToken = (name: string): Promise<string> => lxc(`config trust add --quiet --name ${name}`);

  async function save(name: string, content: object | string): Promise<string> {
    await writeFile(fileOf(name), typeof content === 'string' ? content : JSON.stringify(content));
    return fileOf(name);
  }

  before(async () => {
    await cluster().kubectl([
      'patch',
      'cluster/cluster',
      '--type=merge',
      '-p',
      '{"spec":{"lxdAPI":{"https":true}}}',
    ]);
    await lxc(`image import ${imageFile} --alias base`);
  });

  for (const remote of ['local', 'prod']) {
    it(`incus runs an instance through its life, ${remote === 'local' ? 'on the socket' : 'over HTTPS'}`, async () => {
      if (remote !== 'local') await incus(`remote add ${remote} ${await issueToken('incus')}`);
      const box = `${remote}:box`;
      await incus(`launch ${remote}:base ${box} -c limits.memory=128MiB`);
      assert.equal(await incus(`list ${box} -c ns -f csv`), 'box,RUNNING');
      await incus(`file push ${await save('note', 'before')} ${box}/root/note`);
      assert.equal(await incus(`exec ${box} -- cat /root/note`), 'before');
      await incus(`snapshot create ${box} first`);
      await incus(`file push ${await save('note', 'after')} ${box}/root/note`);
      await incus(`snapshot restore ${box} first`);
      await incus(`file pull ${box}/root/note ${fileOf('pulled')}`);
      assert.equal(await readFile(fileOf('pulled'), 'utf8'), 'before');
      await incus(`config set ${box} user.owner=me`);
      assert.equal((await cluster().get(instances, 'box')).spec.config?.['user.owner'], 'me');
      assert.match(await incus(`info ${box}`), /Status: RUNNING/);
      await incus(`delete --force ${box}`);
      assert.deepEqual(await cluster().list(instances), []);
    });
  }

  it('Ansible creates a container, changes nothing in a second run, and finds it in its inventory', async () => {
    const container = {
      url: socketUrl(),
      name: 'web',
      state: 'started',
      wait_for_ipv4_addresses: true,
      timeout: 120,
      source: { type: 'image', alias: 'base' },
      profiles: ['default'],
      ignore_volatile_options: true,
      config: { 'limits.memory': '256MiB', 'limits.cpu': '1', 'user.role': 'web' },
      devices: { scratch: { type: 'none' } },
    };
    const play = async (changes: object): Promise<string | undefined> => {
      const tasks = [{ 'community.general.lxd_container': { ...container, ...changes } }];
      const playbook = await save('play.yml', [
        { hosts: 'localhost', connection: 'local', gather_facts: false, tasks },
      ]);
      return /changed=(\d+)/.exec(await run('ansible-playbook', playbook))?.[1];
    };
    assert.deepEqual([await play({}), await play({})], ['1', '0']);
    const config = { ...container.config, 'limits.memory': '300MB' };
    assert.deepEqual([await play({ config }), await play({ config })], ['1', '0']);

    const source = await save('lxd.yml', { plugin: 'community.general.lxd', url: socketUrl() });
    const host = JSON.parse(await run('ansible-inventory', '-i', source, '--host', 'web')) as Record<
      string,
      unknown
    >;
    const address = await eventually('an address', 30_000, async () => {
      const { status } = await cluster().get(instances, 'web');
      return status?.addresses?.find(({ family }) => family === 'inet')?.address ?? assert.fail('none');
    });
    assert.deepEqual([host['ansible_host'], host['ansible_lxd_state']], [address, 'running']);
    assert.equal(await play({ state: 'absent' }), '1');
    assert.deepEqual(await cluster().list(instances), []);
  });

  it('ties a websocket that has only a secret to the Identity that started the command', async () => {
    await lxc('launch base held');
    const { address, dataDirectory } = cluster().lab.member(1);
    const key = createPrivateKeyPem();
    const cert = await createSelfSignedCertificate(key, 'eve', Date.now());
    await lxc(`config trust add ${await save('eve.crt', cert)} --name eve --restricted --projects default`);
    const ca = await readFile(path.join(dataDirectory, 'cluster.crt'), 'utf8');
    const sent = request(`https://${address}/1.0/instances/held/exec`, {
      method: 'POST',
      ca,
      cert,
      key,
      agent: false,
    });
    sent.end(JSON.stringify({ command: ['sleep', '600'], interactive: true, 'wait-for-websocket': true }));
    const [response] = (await once(sent, 'response')) as [IncomingMessage];
    const { operation, metadata } = (await json(response)) as {
      operation: string;
      metadata: { metadata: { fds: Record<string, string> } };
    };
    const open = async (secret = ''): Promise<WebSocket> => {
      const socket = new WebSocket(`wss://${address}${operation}/websocket?secret=${secret}`, { ca });
      await once(socket, 'open');
      return socket;
    };
    await assert.rejects(open('wrong'), /403/);
    const closed = once(await open(metadata.metadata.fds['0']), 'close');
    await cluster().kubectl(['delete', 'identity', 'lxd-eve']);
    await assert.rejects(open(metadata.metadata.fds['control']), /403/);
    await closed;
    await lxc('delete --force held');
  });

  if (!isDebian12) return;

  it('pylxd runs an instance through its life, on the socket', async () => {
    await run('/usr/bin/python3', await save('job.py', pylxdJob));
  });

  it("pylxd manages an instance's lifecycle over HTTPS, after authenticating with a token", async () => {
    const cert = fileOf('py.crt');
    const key = fileOf('py.key');
    await run(
      'openssl',
      ...'req -x509 -newkey rsa:2048 -nodes -subj /CN=py'.split(' '),
      '-out',
      cert,
      '-keyout',
      key,
    );
    const { address, dataDirectory } = cluster().lab.member(1);
    const login = [
      `https://${address}`,
      await issueToken('py'),
      cert,
      key,
      path.join(dataDirectory, 'cluster.crt'),
    ];
    await run('/usr/bin/python3', await save('job.py', pylxdJob), ...login);
  });

  it("autopkgtest runs a package's tests in a published image, with a reboot and a revert", async function () {
    this.timeout(600_000);
    await lxc(`image import ${await provideTestbedImage()} --alias debian`);
    await lxc('init debian prepared');
    await lxc('publish prepared --alias autopkgtest/debian --public --compression none');
    await lxc('delete prepared');
    await mkdir(fileOf('greet/debian/tests'), { recursive: true });
    for (const [name, text] of Object.entries(sourcePackage)) await save(`greet/${name}`, text);

    await run('autopkgtest', fileOf('greet'), '-o', fileOf('results'), '--', 'lxd', 'autopkgtest/debian');
    assert.match(await readFile(fileOf('results/summary'), 'utf8'), /^reboot +PASS\ngreet +PASS\n$/);
    assert.equal(await readFile(fileOf('results/artifacts/said'), 'utf8'), 'hello tester\n');
    assert.deepEqual(await cluster().list(instances), []);
  });

  it('Packer builds an image from which an instance starts', async () => {
    const builder = {
      type: 'lxd',
      image: 'base',
      output_image: 'baked',
      init_sleep: '1',
      publish_properties: { description: 'Baked' },
    };
    const provisioners = [
      { type: 'file', source: await save('payload', 'uploaded'), destination: '/root/payload' },
      { type: 'shell', inline: ['echo provisioned > /root/marker'] },
    ];
    await run(
      'packer',
      'build',
      '-color=false',
      await save('packer.json', { builders: [builder], provisioners }),
    );
    assert.deepEqual(await cluster().list(instances), []);
    assert.equal(await lxc('image list baked -c ld -f csv'), 'baked,Baked');
    await lxc('launch baked fresh');
    assert.equal(await lxc('exec fresh -- cat /root/marker /root/payload'), 'provisioned\nuploaded');
    await lxc('delete --force fresh');
  });
});
