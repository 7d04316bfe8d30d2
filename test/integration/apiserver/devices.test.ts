import assert from 'node:assert/strict';
import { restoredByAnnotation, restoredFromAnnotation } from '../../../src/api/cluster/backup.ts';
import { exportedAnnotation } from '../../../src/api/storage/snapshot-content.ts';
import { createTestClient, type TestClient } from '../../support/apiserver/api-client.ts';
import { startTestApiServer, type TestApiServer } from '../../support/apiserver/api-server.ts';

const apiVersion = 'muster.dev/v1alpha1';
const root = `/apis/${apiVersion}/namespaces/default`;
const disk = (source: string, path = '/mnt/x') => ({ type: 'disk', disk: { source, path } });
const node = { devices: { x: disk('/dev/kmsg') } };

describe('apiserver: devices that can never work', () => {
  let server: TestApiServer;
  let admin: TestClient;
  let count = 0;

  async function create(kind: string, spec: object, metadata: object = {}): Promise<string> {
    const object = { apiVersion, kind, metadata: { name: `o${count++}`, ...metadata }, spec };
    const { code, text } = await admin.send('POST', `${root}/${kind.toLowerCase()}s`, object);
    return code < 300 ? 'accepted' : text;
  }
  async function patch(name: string, spec: object): Promise<string> {
    const headers = { 'content-type': 'application/merge-patch+json' };
    const { code, text } = await admin.send('PATCH', `${root}/instances/${name}`, { spec }, headers);
    return code < 300 ? 'accepted' : text;
  }
  const createInstance = (spec: object, metadata?: object) =>
    create('Instance', { image: 'busybox', ...spec }, metadata);

  before(async () => {
    server = await startTestApiServer();
    admin = createTestClient(server.url, server.adminTls);
  });
  after(async () => {
    await admin.close();
    await server.close();
  });

  it('refuses a device node as the source of a disk, in an instance, a profile and a set', async () => {
    const answers = [
      await createInstance(node),
      await createInstance({ devices: { x: disk('//dev/shm/../dri/') } }),
      await createInstance({ type: 'virtual-machine', devices: { x: disk('/dev/zero') } }),
      await create('Profile', node),
      await create('InstanceSet', { replicas: 1, template: { spec: { image: 'busybox', ...node } } }),
    ];
    for (const answer of answers) assert.match(answer, /devices\.x\.disk\.source.*device node.*unix-char/);
  });

  it('accepts the standard container device nodes, and paths in /dev that are not device nodes', async () => {
    for (const source of ['/dev/null', '/dev/net/tun', '/dev/shm/x', '/dev/log', '/dev/disk/by-id', '/devel'])
      assert.equal(await createInstance({ devices: { x: disk(source) } }), 'accepted');
  });

  const faults = [
    [{ a: disk('/a', '/srv'), b: disk('/b', '/srv/') }, /b\.disk\.path.*is also mounted at \/srv/],
    [{ a: disk('/a', '/srv/..') }, /only the root disk can be mounted at the root/],
    [{ a: disk('/a', '/one\ntwo') }, /cannot contain a line break/],
    [{ a: { type: 'unix-char' } }, /needs its settings in unixDevice/],
  ] as const;
  for (const [devices, want] of faults)
    it(`refuses ${JSON.stringify(devices)}`, async () =>
      assert.match(await createInstance({ devices }), want));

  describe('that an earlier release has stored', () => {
    before(async () => {
      const metadata = { name: 'old', namespace: 'default', uid: 'old' };
      const value = Buffer.from(
        JSON.stringify({ apiVersion, kind: 'Instance', metadata, spec: { image: 'busybox', ...node } }),
      );
      const key = '/registry/muster.dev/instances/default/old';
      await server.store.commit({ conditions: [], operations: [{ kind: 'put', key, value }] });
      assert.equal(
        await create('Snapshot', { of: { kind: 'Instance', name: 'old' } }, { name: 'old.s' }),
        'accepted',
      );
    });

    it('may stay in an update, but get no other', async () => {
      assert.equal(await patch('old', { running: false, devices: { y: disk('/srv', '/srv') } }), 'accepted');
      assert.match(await patch('old', { devices: { x: disk('/dev/kvm') } }), /device node/);
    });

    it('may stay in a copy or a rename, but get no other', async () => {
      for (const origin of [{ from: { kind: 'Snapshot', name: 'old.s' } }, { renamedFrom: 'old' }]) {
        assert.match(await createInstance({ devices: { x: disk('/dev/kvm') }, ...origin }), /device node/);
        assert.equal(await createInstance({ ...node, ...origin }), 'accepted');
      }
    });
  });

  it('takes no name or annotation as proof that a device was stored before', async () => {
    const upload = { name: 'upload', annotations: { [exportedAnnotation]: 'true' } };
    assert.equal(await create('Image', { source: { file: 'x.tar', member: 'm1' } }, upload), 'accepted');
    const origins = [
      { from: { kind: 'Snapshot', name: 'absent' } },
      { from: { kind: 'Transfer', name: 'absent' } },
      { renamedFrom: 'absent' },
      { image: 'import' },
      { image: 'upload' },
    ];
    for (const origin of origins) assert.match(await createInstance({ ...node, ...origin }), /device node/);
    for (const key of [restoredByAnnotation, restoredFromAnnotation])
      assert.match(await createInstance(node, { annotations: { [key]: 'x' } }), /device node/);
  });
});
