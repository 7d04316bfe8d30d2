import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { WebSocket } from 'ws';
import { buildBusyboxImage } from '../../../scripts/build-image.ts';
import type { Instance } from '../../../src/api/generated/instance.ts';
import { instances } from '../../../src/api/generated/resources.ts';
import type { InstanceView } from '../../../src/lxd/views/instance-view.ts';
import { eventually } from '../../support/eventually.ts';
import { importLine, sections } from '../../support/lxc/command-lines.ts';
import { runLine, type Side } from '../../support/lxc/run-lines.ts';
import { startLxdMember, type LxdMember } from '../../support/lxd-api.ts';

const { signal } = new AbortController();

describe("lxd-api: instances through LXD's API", function () {
  this.timeout(120_000);
  let member: LxdMember;
  let side: Side;

  before(async () => {
    member = await startLxdMember();
    const home = path.join(member.cluster.root, 'lxc');
    const image = path.join(member.cluster.root, 'box.tar.xz');
    await buildBusyboxImage(image, 1);
    side = {
      lxdDirectory: member.directory,
      home,
      image,
      octet: 0,
      names: { POOL: 'local', NET: 'simbr0', LAN: 'none1' },
    };
    const attach = 'lxc network create $NET && lxc network attach-profile $NET default eth0 eth0';
    for (const line of [importLine, attach]) assert.match(await runLine(side, line), /^exit 0/);
  });
  after(() => member[Symbol.asyncDispose]());

  const at = (name: string) => ({ name, namespace: 'default' });
  const create = (name: string, more: object = {}) =>
    member.call('POST', '/1.0/instances', { name, source: { type: 'image', alias: 'box' }, ...more });
  const show = (name: string) => member.call<InstanceView>('GET', `/1.0/instances/${name}`);
  const specOf = async (name: string) => (await member.api.get(instances, at(name), signal))?.spec;
  const apply = (name: string, spec: Instance['spec']) =>
    member.api.apply(
      instances,
      { apiVersion: instances.apiVersion, kind: 'Instance', metadata: at(name), spec },
      { fieldManager: 'kubectl', isForced: false },
      signal,
    );
  const ownKeys = ({ config }: InstanceView) =>
    Object.fromEntries(Object.entries(config).filter(([key]) => !/^(image|volatile)\./.test(key)));

  for (const { name, lines } of sections.filter(({ isQuick }) => isQuick)) {
    it(`answers the real lxc as LXD does: ${name}`, async () => {
      const recorded = JSON.parse(await readFile('test/fixtures/lxc-answers.json', 'utf8')) as Record<
        string,
        string[]
      >;
      for (const [index, line] of lines.entries())
        assert.equal(
          `$ ${line}\n${await runLine(side, line)}`,
          `$ ${line}\n${recorded[name]?.[index] ?? ''}`,
        );
    });
  }

  it('returns values as they were written, until kubectl changes their field', async () => {
    const config = {
      'limits.memory': '256MiB',
      'boot.autostart': '0',
      'user.user-data': '#cloud-config\n',
      'limits.memory.enforce': 'hard',
    };
    await create('written', { config });
    assert.deepEqual(ownKeys(await show('written')), config);
    assert.deepEqual((await specOf('written'))?.cloudInit, { userData: '#cloud-config\n' });
    await member.api.mergePatch(
      instances,
      at('written'),
      { spec: { resources: { memory: '1Gi' }, cloudInit: null } },
      {},
      signal,
    );
    assert.deepEqual(ownKeys(await show('written')), {
      'limits.memory': '1GiB',
      'boot.autostart': '0',
      'limits.memory.enforce': 'hard',
    });
  });

  it("lets kubectl change an instance created by lxc, and neither client undoes the other's changes", async () => {
    await create('of-lxc', { config: { 'limits.cpu': '1' } });
    const ofKubectl = {
      healing: 'never',
      config: { 'user.a': 'kubectl' },
      readiness: { command: ['true'] },
    } as Instance['spec'];
    await apply('of-lxc', ofKubectl);
    const read = await show('of-lxc');
    await member.call('PUT', '/1.0/instances/of-lxc', {
      ...read,
      config: { ...read.config, 'limits.cpu': '2', 'user.b': 'lxc' },
    });
    await apply('of-lxc', ofKubectl);
    const { healing, readiness, config, resources } = (await specOf('of-lxc')) ?? {};
    assert.deepEqual(
      [healing, readiness, config, resources],
      ['never', ofKubectl.readiness, { 'user.a': 'kubectl', 'user.b': 'lxc' }, { cpus: 2 }],
    );
  });

  it('changes nothing when an instance created by kubectl is read and written back', async () => {
    const tmp = { type: 'disk', disk: { source: 'tmpfs:', path: '/t', size: '1Mi', mode: '1777' } } as const;
    const spec = {
      image: 'box',
      running: false,
      boot: { restartPolicy: 'OnFailure' as const },
      devices: { tmp },
    };
    const { metadata } = await apply('of-kubectl', spec);
    const read = await show('of-kubectl');
    await member.call('PUT', '/1.0/instances/of-kubectl', read);
    assert.equal(
      (await member.api.get(instances, at('of-kubectl'), signal))?.metadata.generation,
      metadata.generation,
    );
    await member.call('PUT', '/1.0/instances/of-kubectl', {
      ...read,
      devices: { tmp: { ...read.devices['tmp'], path: '/u' } },
    });
    assert.deepEqual(await specOf('of-kubectl'), {
      ...spec,
      devices: { tmp: { ...tmp, disk: { ...tmp.disk, path: '/u' } } },
    });
  });

  it('changes the ETag when the settings change, but not when the state changes', async () => {
    await create('tagged');
    const {
      headers: { etag = '' },
      metadata,
    } = await member.send<InstanceView>('GET', '/1.0/instances/tagged');
    await member.call('PUT', '/1.0/instances/tagged/state', { action: 'start' });
    const patch = (description: string) =>
      member.send('PATCH', '/1.0/instances/tagged', { ...metadata, description }, { 'if-match': etag });
    assert.deepEqual([(await patch('one')).code, (await patch('two')).code], [200, 412]);
  });

  it('reports operations, and what kubectl does, as events', async () => {
    const socket = new WebSocket(`ws+unix://${member.directory}/unix.socket:/1.0/events`);
    const seen: string[] = [];
    socket.on('message', (data: Buffer) => {
      const { metadata } = JSON.parse(data.toString()) as { metadata: Record<string, string> };
      seen.push(
        `${metadata['action'] ?? metadata['description'] ?? ''} ${metadata['source'] ?? metadata['status'] ?? ''}`,
      );
    });
    await once(socket, 'open');
    await create('watched');
    await member.api.mergePatch(instances, at('watched'), { spec: { running: true } }, {}, signal);
    await eventually('events', 20_000, () => {
      for (const event of ['Creating instance Success', 'instance-started /1.0/instances/watched'])
        assert(seen.includes(event), seen.join());
      return Promise.resolve();
    });
    socket.close();
  });

  it('refuses and names unsupported features, and leaves no partial objects', async () => {
    const refused = [
      [{ name: 'a_b' }, /^400 Invalid instance name "a_b"/],
      [{ config: { 'nvidia.runtime': 'true' } }, /^400 .*"nvidia\.runtime"/],
      [{ config: { 'limits.cpu': 2 } }, /^400 The field "config" must be a map of strings/],
      [{ config: { 'volatile.eth0.hwaddr': '00:16:3e:00:00:01' } }, /^400 .*set hwaddr on the NIC/],
      [{ devices: { eth0: { type: 'nic', network: 'nowhere' } } }, /^400 .*"nowhere" does not exist/],
      [{ profiles: ['nothing'] }, /^400 Requested profile "nothing"/],
      [{ instance_type: 't2.micro' }, /^400 Muster has no named instance types/],
      [{ source: { type: 'image', alias: 'box', properties: { os: 'x' } } }, /"properties" is not supported/],
      [{ source: { type: 'migration', mode: 'pull' } }, /^501 .*--mode relay/],
      [{ source: { type: 'migration', mode: 'push', live: true } }, /^501 .*--stateless/],
      [{ source: { type: 'migration', mode: 'push' }, type: 'virtual-machine' }, /^501 .*virtual machine/],
    ] as const;
    for (const [body, message] of refused) await assert.rejects(create('refused', body), { message });
    assert.equal(await specOf('refused'), undefined);
    await assert.rejects(member.call('GET', '/1.0/warnings'), {
      message: '501 GET /1.0/warnings is not supported by Muster',
    });
    await assert.rejects(
      member.call('PUT', '/1.0/profiles/default', Buffer.alloc(4 * 1024 ** 2)),
      /413|EPIPE/,
    );
  });

  it('rolls back a change that the cluster cannot resolve', async () => {
    await create('undone');
    const devices = { etc: { type: 'disk', source: '/etc', path: '/mnt' } };
    await assert.rejects(member.call('PATCH', '/1.0/instances/undone', { devices }), /muster cluster grant/);
    assert.deepEqual((await show('undone')).devices, {});
  });
});
