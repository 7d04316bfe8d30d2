import assert from 'node:assert/strict';
import { ownFeatureLevels } from '../../../src/api/cluster/feature-level.ts';
import { failoverTargetAnnotation } from '../../../src/api/link/failover.ts';
import { replicaModeLabel } from '../../../src/api/link/replica.ts';
import { createTestClient, type TestClient } from '../../support/apiserver/api-client.ts';
import { startTestApiServer, type TestApiServer } from '../../support/apiserver/api-server.ts';

const apiVersion = 'muster.dev/v1alpha1';
const root = `/apis/${apiVersion}`;
const of = { kind: 'Instance', name: 'web' };

describe('apiserver: what members of an earlier release would ignore', () => {
  let server: TestApiServer;
  let admin: TestClient;

  async function send(method: 'PATCH' | 'POST', path: string, body: object): Promise<string> {
    const headers = method === 'PATCH' ? { 'content-type': 'application/merge-patch+json' } : {};
    const { code, text } = await admin.send(method, path, body, headers);
    return `${code} ${text}`;
  }
  const create = (kind: string, name: string, spec: object) =>
    send('POST', `${root}/namespaces/default/${kind.toLowerCase()}s`, {
      apiVersion,
      kind,
      spec,
      metadata: { name },
    });
  const changeWeb = (spec: object) => send('PATCH', `${root}/namespaces/default/instances/web`, { spec });
  async function setLevel(featureLevel: number): Promise<void> {
    assert.match(
      await send('PATCH', `${root}/clusters/cluster/status`, { status: { featureLevel } }),
      /^200/,
    );
  }

  before(async () => {
    server = await startTestApiServer();
    admin = createTestClient(server.url, server.adminTls);
    const metadata = { name: 'cluster' };
    await send('POST', `${root}/clusters`, { apiVersion, kind: 'Cluster', metadata, spec: {} });
    await setLevel(1);
    assert.match(await create('Instance', 'web', { image: 'busybox' }), /^201/);
  });
  after(async () => {
    await admin.close();
    await server.close();
  });

  const labels = { [replicaModeLabel]: 'standby' };
  const cases: Readonly<Record<string, () => Promise<string>>> = {
    'the hold of an instance': () => changeWeb({ hold: 'x' }),
    'the hold of a volume': () => create('StorageVolume', 'data', { pool: 'local', hold: 'x' }),
    'a snapshot of another cluster': () =>
      create('Snapshot', 'web.far', { of, from: { cluster: 'rome', name: 'x', uid: 'u' } }),
    'a standby': () => send('POST', '/api/v1/namespaces', { metadata: { name: 'shop', labels } }),
    'an heir': () =>
      send('PATCH', '/api/v1/namespaces/default', {
        metadata: { annotations: { [failoverTargetAnnotation]: 'rome' } },
      }),
    'a Transfer': () => create('Transfer', 'web', { of, to: 'rome' }),
    'a Replicator': () => create('Replicator', 'safe', { cluster: 'rome' }),
    'a Restriction': () => create('Restriction', 'default', {}),
  };
  for (const [what, write] of Object.entries(cases)) {
    it(`refuses ${what} until all members are upgraded`, async () => {
      await setLevel(1);
      assert.match(
        await write(),
        /^403 .*needs feature level 2, and the cluster's is 1.*upgrade all members/,
      );
      await setLevel(ownFeatureLevels.newest);
      assert.match(await write(), /^20[01]/);
    });
  }

  it('refuses a preallocated pool until all members are upgraded', async () => {
    const spec = { driver: 'btrfs', btrfs: { preallocate: true } };
    const pool = { apiVersion, kind: 'StoragePool', metadata: { name: 'fast' }, spec };
    await setLevel(2);
    assert.match(await send('POST', `${root}/storagepools`, pool), /^403 .*spec.btrfs needs feature level 3/);
    await setLevel(3);
    assert.match(await send('POST', `${root}/storagepools`, pool), /^201/);
  });

  const patchCluster = (spec: object) => send('PATCH', `${root}/clusters/cluster`, { spec });
  const oidc = { issuerURL: 'https://id.example', clientID: 'muster', clientSecretName: 'oidc' };
  for (const [field, write] of Object.entries({
    'spec.proxy': () => patchCluster({ proxy: { https: 'http://proxy.example:3128' } }),
    'spec.oidc.clientSecretName': () => patchCluster({ oidc }),
    'spec.linux': () => changeWeb({ linux: { sysctl: { 'net.ipv4.ip_forward': '1' } } }),
    'this value of spec.resources.memory': () => changeWeb({ resources: { memory: '50%' } }),
    'spec.devices.*.config': () =>
      changeWeb({ devices: { eth0: { type: 'none', config: { 'user.a': 'b' } } } }),
    'spec.snapshots': () => create('Profile', 'daily', { snapshots: { expiry: '1d' } }),
    'spec.template.spec.ephemeral': () =>
      create('InstanceSet', 'jobs', {
        replicas: 1,
        template: { spec: { image: 'busybox', ephemeral: true } },
      }),
    'spec.hostAccess.*.networks': () =>
      patchCluster({ hostAccess: [{ networks: ['lan'], rawDnsmasq: true }] }),
    'a BackupRestore': () =>
      send('POST', `${root}/backuprestores`, {
        apiVersion,
        kind: 'BackupRestore',
        metadata: { name: 'all' },
        spec: { backup: 'b', items: [] },
      }),
    'spec.evacuation.remove': () =>
      send('POST', `${root}/members`, {
        apiVersion,
        kind: 'Member',
        metadata: { name: 'n9' },
        spec: { address: 'n9:8443', evacuated: true, evacuation: { remove: true } },
      }),
    'spec.group': () =>
      send('POST', `${root}/fencedevices`, {
        apiVersion,
        kind: 'FenceDevice',
        metadata: { name: 'left' },
        spec: { member: 'n1', agent: 'fence_apc', group: 'power' },
      }),
  })) {
    it(`refuses ${field} until all members have feature level 4`, async () => {
      await setLevel(3);
      assert.match(await write(), new RegExp(`^403 .*${field} needs feature level 4`));
      await setLevel(4);
      assert.match(await write(), /^20[01]/);
    });
  }

  it('refuses to finish an upgrade that has not begun, or to exclude an unknown member from it', async () => {
    await setLevel(5);
    const finish = (wanted: object) => patchCluster({ upgradeHold: { finish: wanted } });
    assert.match(await finish({ level: 6 }), /^422 .*no member supports level 6/);
    await send('PATCH', `${root}/clusters/cluster/status`, { status: { upgradeHold: { level: 6 } } });
    assert.match(await finish({ level: 6, withoutMembers: ['n8'] }), /^422 .*there is no member n8/);
    assert.match(await finish({ level: 6 }), /^200/);
  });

  it('lets existing objects stay and be deleted', async () => {
    await setLevel(1);
    assert.match(await changeWeb({ description: 'held' }), /^200/);
    assert.match(await changeWeb({ hold: null }), /^200/);
  });
});
