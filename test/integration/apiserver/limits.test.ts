import assert from 'node:assert/strict';
import { backupLabel } from '../../../src/api/cluster/backup.ts';
import type { RestrictionSpec } from '../../../src/api/generated/restriction.ts';
import { controllersGroup } from '../../../src/api/names.ts';
import { quotaResourceNames } from '../../../src/apiserver/quota/quota-resource.ts';
import { type TestClient, type TestResponse, createTestClient } from '../../support/apiserver/api-client.ts';
import { type TestApiServer, startTestApiServer } from '../../support/apiserver/api-server.ts';
import { eventually } from '../../support/eventually.ts';
import { readDefinitions } from '../../support/kinds.ts';

const root = '/apis/muster.dev/v1alpha1';
const rbac = '/apis/rbac.authorization.k8s.io/v1';
const merge = { 'content-type': 'application/merge-patch+json' };
const contact = (whom: string) => ({ annotations: { 'muster.dev/contact': whom } });
const coreKinds = ['ConfigMap', 'LimitRange', 'ResourceQuota', 'Secret'];

const device = (type: string, settings: object, key = type) => ({
  devices: { d: { type, [key]: settings } },
});
const disk = (settings: object) => device('disk', { path: '/d', ...settings });
const ofWeb = { of: { kind: 'Instance', name: 'web' } };
const renamedFrom = {
  name: 'a',
  uid: '0a1b2c3d-0a1b-4c3d-8e4f-0a1b2c3d4e5f',
  takenAt: '2026-01-01T00:00:00Z',
};

describe('apiserver: a tenant at its limits', function () {
  this.timeout(30_000);
  let server: TestApiServer;
  let [admin, tenant, controller] = [] as unknown as [TestClient, TestClient, TestClient];
  let count = 0;

  before(async () => {
    server = await startTestApiServer({
      subresources: ['content', 'transfer', 'files'].map((name) => ({
        group: 'muster.dev',
        plural: name === 'files' ? 'instances' : 'snapshots',
        name,
        verbs: ['get', 'update'],
        handle: ({ response }) => Promise.resolve(void response.end('disk')),
      })),
    });
    admin = createTestClient(server.url, server.adminTls);
    tenant = createTestClient(server.url, await server.tlsFor('ann'));
    const asController = { 'impersonate-user': 'controller', 'impersonate-group': controllersGroup };
    controller = {
      ...admin,
      send: (method, path, body, headers) => admin.send(method, path, body, { ...headers, ...asController }),
    };
    const rules = [{ apiGroups: ['*'], resources: ['*'], verbs: ['*'] }];
    succeed(await admin.send('POST', `${rbac}/clusterroles`, { metadata: { name: 'all' }, rules }));
    for (const [name, group] of Object.entries({ n1: 'blue', n2: 'red' })) {
      const spec = { address: `${name}:8443`, groups: [group] };
      const member = { apiVersion: 'muster.dev/v1alpha1', kind: 'Member', metadata: { name }, spec };
      succeed(await admin.send('POST', `${root}/members`, member));
    }
  });
  after(async () => {
    for (const client of [admin, tenant]) await client.close();
    await server.close();
  });

  /** A new namespace, in which the tenant has every right. */
  async function openNamespace(metadata: object = contact('ops@example.org')) {
    const namespace = `t${(count += 1)}`;
    succeed(await admin.send('POST', '/api/v1/namespaces', { metadata: { name: namespace, ...metadata } }));
    const binding = {
      subjects: [{ kind: 'User', name: 'ann' }],
      roleRef: { kind: 'ClusterRole', name: 'all' },
    };
    const bindings = `${rbac}/namespaces/${namespace}/rolebindings`;
    succeed(await admin.send('POST', bindings, { metadata: { name: 'ann' }, ...binding }));
    const path = (kind: string): string =>
      `${coreKinds.includes(kind) ? '/api/v1' : root}/namespaces/${namespace}/${kind.toLowerCase()}s`;
    const create = (who: TestClient, kind: string, name: string, spec?: object, more: object = {}) => {
      const apiVersion = coreKinds.includes(kind) ? 'v1' : 'muster.dev/v1alpha1';
      return who.send('POST', path(kind), { apiVersion, kind, metadata: { name, ...more }, spec });
    };
    const patch = (who: TestClient, kind: string, name: string, spec: object) =>
      who.send('PATCH', `${path(kind)}/${name}`, { spec }, merge);
    const restrict = async (spec: RestrictionSpec) =>
      succeed(await create(admin, 'Restriction', 'default', spec));
    return { namespace, path, create, patch, restrict };
  }

  describe('quotas', () => {
    const big = {
      image: 'i',
      resources: { cpus: 5, memory: '3Gi', processes: 500 },
      devices: {
        root: { type: 'disk', disk: { path: '/', pool: 'local', size: '3GiB' } },
        eth0: { type: 'nic', nic: { network: 'lan' } },
      },
    };
    const cases: readonly (readonly [name: string, hard: string, kind: string, over: string])[] = [
      ['count/instances.muster.dev', '0', 'Instance', '1'],
      ...['cpu', 'limits.cpu', 'requests.cpu'].map((name) => [name, '2', 'Instance', '3'] as const),
      ...['memory', 'limits.memory', 'requests.memory'].map(
        (name) => [name, '1Gi', 'Instance', '2Gi'] as const,
      ),
      ['configmaps', '0', 'ConfigMap', '1'],
      ['secrets', '0', 'Secret', '1'],
      ['muster.dev/object-bytes', '10', 'ConfigMap', '\\d+'],
      ['requests.storage', '1Gi', 'Instance', '2Gi'],
      ['muster.dev/addresses', '0', 'Instance', '1'],
      ['muster.dev/containers', '0', 'Instance', '1'],
      ['muster.dev/virtual-machines', '0', 'Instance', '1'],
      ['muster.dev/processes', '400', 'Instance', '100'],
    ];
    it('does not apply the snapshot quota to backups and renames', async () => {
      const { create } = await openNamespace();
      succeed(await create(admin, 'ResourceQuota', 'team', { hard: { 'muster.dev/object-bytes': '10' } }));
      refuse(await create(controller, 'Snapshot', 'web.auto', ofWeb), 'exceeded quota');
      succeed(await create(controller, 'Snapshot', 'web.b', { ...ofWeb, renamedFrom }));
      succeed(await create(controller, 'Snapshot', 'web.a', ofWeb, { labels: { [backupLabel]: 'nightly' } }));
    });
    it('lets no tenant gather snapshots by one rename after another', async () => {
      const { create, path } = await openNamespace();
      succeed(await create(admin, 'ResourceQuota', 'team', { hard: { 'count/snapshots.muster.dev': '1' } }));
      succeed(await create(tenant, 'Snapshot', 'web.a', ofWeb));
      succeed(await create(tenant, 'Instance', 'shop', { image: 'i', renamedFrom: 'web' }));
      succeed(await create(controller, 'Snapshot', 'web.b', { ...ofWeb, renamedFrom }));
      const again = await create(tenant, 'Instance', 'mall', { image: 'i', renamedFrom: 'shop' });
      assert.match(again.text, /which would exceed quota team; delete some first/);
      // Nor by heirs that were made while there was room.
      const status = { renamedTo: { name: 'early', uid: renamedFrom.uid } };
      const promise = await controller.send('PATCH', `${path('Instance')}/shop/status`, { status }, merge);
      assert.match(promise.text, /which would exceed quota team; delete some first/);
    });
    for (const [kind, spec] of [
      ['ResourceQuota', { hard: { memory: '1Gi' } }],
      ['LimitRange', { limits: [{ type: 'Container', max: { memory: '1Gi' } }] }],
    ] as const) {
      it(`refuses memory in percent under a ${kind}`, async () => {
        const { create } = await openNamespace();
        succeed(await create(admin, kind, 'team', spec));
        const share = { image: 'i', resources: { memory: '1%' } };
        refuse(await create(tenant, 'Instance', 'one', share), 'memory must be a size, not a percentage');
      });
    }
    it('has a test case for each quota resource', () => {
      const names = cases.map(([name]) => name.replace(/^count\/.*/, 'count/PLURAL.GROUP'));
      // No tenant writes the size of an image: quota.test.ts has that case.
      assert.deepEqual([...names, 'muster.dev/image-bytes'].toSorted(), quotaResourceNames.toSorted());
    });
    for (const [name, hard, kind, over] of cases) {
      it(name, async () => {
        const { create } = await openNamespace();
        succeed(await create(admin, 'ResourceQuota', 'team', { hard: { [name]: hard } }));
        const spec = name.endsWith('machines') ? { image: 'i', type: 'virtual-machine' } : big;
        refuse(
          await create(tenant, kind, 'one', kind === 'Instance' ? spec : undefined),
          new RegExp(
            `quota: team, .*limited: ${name}=${hard}, over by: ${name}=${over}\\w*; ask ops@example.org$`,
          ),
        );
      });
    }

    for (const [bound, resource, value, want] of [
      ['max', 'cpu', '4', 'maximum cpu usage per Container is 4, but limit is 5, over by 1'],
      ['max', 'memory', '1Gi', 'maximum memory usage per Container is 1Gi, but limit is 3Gi, over by 2Gi'],
      ['min', 'cpu', '8', 'minimum cpu usage per Container is 8, but limit is 5, under by 3'],
      ['min', 'memory', '4Gi', 'minimum memory usage per Container is 4Gi, but limit is 3Gi, under by 1Gi'],
    ] as const) {
      it(`${bound} ${resource} of a LimitRange`, async () => {
        const { create } = await openNamespace();
        const limits = [{ type: 'Container', [bound]: { [resource]: value } }];
        succeed(await create(admin, 'LimitRange', 'sizes', { limits }));
        refuse(
          await create(tenant, 'Instance', 'one', big),
          `limit range sizes: ${want}; ask ops@example.org`,
        );
      });
    }

    it('names the contact of the limit, of the namespace, of the cluster, or an administrator', async () => {
      const ask = async (onNamespace: object, onLimit: object): Promise<string | undefined> => {
        const { create } = await openNamespace(onNamespace);
        succeed(await create(admin, 'ResourceQuota', 'team', { hard: { secrets: '0' } }, onLimit));
        return (await create(tenant, 'Secret', 'one')).body.message.split('; ask ')[1];
      };
      assert.equal(await ask({}, {}), 'a cluster administrator');
      const cluster = { kind: 'Cluster', metadata: { name: 'cluster', ...contact('c') }, spec: {} };
      succeed(
        await admin.send('POST', `${root}/clusters`, { apiVersion: 'muster.dev/v1alpha1', ...cluster }),
      );
      assert.equal(await ask({}, {}), 'c');
      assert.equal(await ask(contact('n\u001b[2J'), {}), 'n\\u001b[2J');
      assert.equal(await ask(contact('n'), contact('q')), 'q');
    });
  });

  type Case = readonly [asked: object, told: string, allows: RestrictionSpec, forbids?: RestrictionSpec];
  const ofType = (type: NonNullable<RestrictionSpec['devices']>[number], asked: object): Case => [
    asked,
    `${type} device d (allowed devices: none)`,
    { devices: [type] },
    { devices: [] },
  ];
  const unix = (type: string) => device(type, { source: '/dev/x' }, 'unixDevice');
  const settings: readonly Case[] = [
    [
      { security: { privileged: true } },
      'spec.security.privileged (requires privileged: true)',
      { privileged: true },
    ],
    [{ security: { nesting: true } }, 'spec.security.nesting (requires nesting: true)', { nesting: true }],
    [
      { security: { interceptMknod: true } },
      'spec.security.interceptMknod (requires interception: true)',
      { interception: true },
    ],
    [{ raw: { lxc: 'lxc.cap.drop=' } }, 'spec.raw.lxc (requires lowLevel: true)', { lowLevel: true }],
    [
      { resources: { hugePages: true } },
      'spec.resources.hugePages (requires lowLevel: true)',
      { lowLevel: true },
    ],
    [
      { security: { idmapSize: 300_000 } },
      'spec.security.idmapSize (requires lowLevel: true)',
      { lowLevel: true },
    ],
    [{ boot: { stopSeconds: 0 } }, 'spec.boot.stopSeconds (requires lowLevel: true)', { lowLevel: true }],
    [
      disk({ source: '/srv' }),
      'a host directory in device d (requires hostPaths: true)',
      { hostPaths: true },
    ],
    [
      disk({ source: '/srv', shifted: true }),
      'shifted ids in device d (requires lowLevel: true)',
      { lowLevel: true },
      { hostPaths: true },
    ],
    ofType('disk', disk({ volume: 'v' })),
    ofType('nic', device('nic', { network: 'lan' })),
    ofType('tpm', device('tpm', {})),
    ofType('unix-char', unix('unix-char')),
    ofType('unix-block', unix('unix-block')),
    ofType('usb', device('usb', { vendorId: '1050' })),
    ofType('pci', device('pci', { address: '0000:01:00.0' })),
    ofType('proxy', device('proxy', { listen: 'tcp:0.0.0.0:80', connect: 'tcp:127.0.0.1:80' })),
    [device('gpu', {}), 'gpu device d (allowed devices: disk, nic, tpm)', { devices: ['gpu'] }],
    [
      device('nic', { network: 'dmz' }),
      'network dmz in device d (allowed networks: lan)',
      { networks: ['dmz'] },
      { networks: ['lan'] },
    ],
    [
      disk({ path: '/', pool: 'fast' }),
      'pool fast in device d (allowed pools: slow)',
      { pools: ['fast'] },
      { pools: ['slow'], devices: [] },
    ],
  ];
  const targets = { targets: true };
  const inBlue = { targets: true, clusterGroups: ['blue'] };
  const daily: Case = [
    { snapshots: { schedule: '@daily' } },
    'spec.snapshots.schedule (requires snapshots: true)',
    { snapshots: true },
  ];
  const anyMember = [{ labelSelector: { matchLabels: { 'kubernetes.io/hostname': 'n1' } } }];
  const ofInstances: readonly Case[] = [
    daily,
    [{ placement: { member: 'n1' } }, 'spec.placement.member (requires targets: true)', targets],
    [
      { placement: { clusterGroup: 'blue' } },
      'spec.placement.clusterGroup (requires targets: true)',
      targets,
    ],
    [
      { placement: { memberAffinity: anyMember } },
      'spec.placement.memberAffinity (requires targets: true)',
      targets,
    ],
    [
      { standby: { everySeconds: 60, member: 'n1' } },
      'spec.standby.member (requires targets: true)',
      targets,
    ],
    [
      { standby: { everySeconds: 60 } },
      'spec.standby (requires standby: true)',
      { standby: true },
      { standby: false },
    ],
    [
      { standby: { everySeconds: 60 } },
      'spec.standby.everySeconds (standbyEverySeconds requires at least 61)',
      { standbyEverySeconds: 60 },
      { standbyEverySeconds: 61 },
    ],
    [
      { placement: { member: 'n2' } },
      'member n2 in spec.placement.member (allowed clusterGroups: blue)',
      { clusterGroups: ['red'] },
      inBlue,
    ],
    [
      { placement: { clusterGroup: 'red' } },
      'cluster group red (allowed clusterGroups: blue)',
      { clusterGroups: ['red'] },
      inBlue,
    ],
  ];
  const volume = ([asked, ...rest]: Case): Case => [{ pool: 'fast', ...asked }, ...rest];
  const others: readonly (readonly [kind: string, Case])[] = [
    ['Snapshot', [ofWeb, 'a snapshot (requires snapshots: true)', { snapshots: true }]],
    [
      'Image',
      [{ source: { snapshot: 's' } }, 'spec.source.snapshot (requires backups: true)', { backups: true }],
    ],
    [
      'Instance',
      [
        { image: 'i', expiresAt: '2090-01-01T00:00:00Z' },
        'spec.expiresAt 2090-01-01T00:00:00Z (maxLifetimeSeconds is 60)',
        { maxLifetimeSeconds: 2 ** 31 - 1 },
        { maxLifetimeSeconds: 60 },
      ],
    ],
    ['StorageVolume', volume(daily)],
    ['StorageVolume', volume([{}, 'pool fast (allowed pools: none)', { pools: ['fast'] }, { pools: [] }])],
    ['StorageVolume', volume([{ member: 'n1' }, 'spec.member (requires targets: true)', targets])],
    [
      'StorageVolume',
      volume([
        { member: 'n2' },
        'member n2 in spec.member (allowed clusterGroups: blue)',
        { clusterGroups: ['red'] },
        inBlue,
      ]),
    ],
    [
      'NetworkForward',
      [
        { network: 'dmz', listenAddress: '192.0.2.1', targets: [{ instance: 'web' }] },
        'network dmz (allowed networks: lan)',
        { networks: ['dmz'] },
        { networks: ['lan'] },
      ],
    ],
  ];

  describe('restrictions', () => {
    it('has a test case for each Restriction field and each device type', () => {
      const definition = readDefinitions().find(({ kind }) => kind.kind === 'Restriction');
      const fields = definition?.kind.schema.properties?.['spec']?.properties ?? {};
      const allowing = [...settings, ...ofInstances, ...others.map(([, one]) => one)].map(
        ([, , allows]) => allows,
      );
      assert.deepEqual(new Set(allowing.flatMap(Object.keys)), new Set(Object.keys(fields)));
      assert.deepEqual(
        new Set(allowing.flatMap(({ devices = [] }) => devices)),
        new Set(fields['devices']?.items?.enum),
      );
    });

    for (const one of [...settings, ...ofInstances]) {
      const [asked, told, allows, forbids = {}] = one;
      it(`${told}: enforced on every write path`, async () => {
        const { namespace, create, patch, restrict } = await openNamespace();
        await restrict(forbids);
        const plain = { image: 'i', type: 'virtual-machine' };
        succeed(await create(tenant, 'Instance', 'old', plain));
        succeed(await create(tenant, 'Profile', 'old', {}));
        const ways = [
          () => create(tenant, 'Instance', 'new', { ...plain, ...asked }),
          () => patch(tenant, 'Instance', 'old', asked),
          () =>
            create(tenant, 'InstanceSet', 'set', { replicas: 1, template: { spec: { ...plain, ...asked } } }),
          // As a replica of a set that is older than the Restriction.
          () => create(controller, 'Instance', 'set-0', { ...plain, ...asked }),
          ...(settings.includes(one)
            ? [() => create(tenant, 'Profile', 'new', asked), () => patch(tenant, 'Profile', 'old', asked)]
            : []),
        ];
        const message = `the Restriction of namespace ${namespace} does not allow ${told}; ask ops@example.org`;
        for (const way of ways) refuse(await way(), message);
        succeed(await patch(admin, 'Restriction', 'default', allows));
        for (const way of ways) succeed(await way());
      });
    }

    for (const [kind, [asked, told, allows, forbids = {}]] of others) {
      it(`${kind}: ${told}`, async () => {
        const { create, patch, restrict } = await openNamespace();
        await restrict(forbids);
        refuse(await create(tenant, kind, 'one', asked), `${told}; ask ops@`);
        succeed(await patch(admin, 'Restriction', 'default', allows));
        succeed(await create(tenant, kind, 'one', asked));
      });
    }

    it('applies to rsync of an entire disk, but not to single files', async () => {
      const { path, create, patch, restrict } = await openNamespace();
      await restrict({});
      succeed(await create(admin, 'Instance', 'web', { image: 'i' }));
      const fetch = (query: string) => tenant.send('GET', `${path('Instance')}/web/files?${query}`);
      refuse(await fetch('rsync=send'), 'a copy of the whole disk (requires backups: true)');
      assert.equal((await fetch('path=/etc/hosts')).text, 'disk');
      succeed(await patch(admin, 'Restriction', 'default', { backups: true }));
      assert.equal((await fetch('rsync=send')).text, 'disk');
    });

    it('applies to an export, except for a user who may change the Restriction', async () => {
      const { path, create, patch, restrict } = await openNamespace();
      await restrict({});
      succeed(await create(admin, 'Snapshot', 'web.one', ofWeb));
      const fetch = (who: TestClient) => who.send('GET', `${path('Snapshot')}/web.one/content`);
      refuse(await fetch(tenant), 'the content of a snapshot (requires backups: true); ask ops@example.org');
      assert.equal((await fetch(admin)).text, 'disk');
      const transfer = `${path('Snapshot')}/web.one/transfer`;
      refuse(await tenant.send('PUT', transfer), 'requires backups: true');
      const asMember = { 'impersonate-user': 'system:member:n1', 'impersonate-group': 'system:members' };
      assert.equal((await admin.send('PUT', transfer, undefined, asMember)).text, 'disk');
      succeed(await create(admin, 'Instance', 'moved', { image: 'i', placement: { member: 'n1' } }));
      // As when its member is renamed.
      succeed(await patch(controller, 'Instance', 'moved', { placement: { member: 'n2' } }));
      refuse(await create(admin, 'Profile', 'p', { security: { nesting: true } }), 'nesting');
      succeed(await patch(admin, 'Restriction', 'default', { backups: true }));
      assert.equal((await fetch(tenant)).text, 'disk');
    });

    it('denies a tenant access to the snapshots of a cluster backup', async () => {
      const { path, create, patch } = await openNamespace();
      const ofBackup = { labels: { 'muster.dev/backup': 'nightly' } };
      const one = `${path('Snapshot')}/web.one`;
      const why = 'for the temporary snapshots of cluster backups';
      refuse(await create(tenant, 'Snapshot', 'web.one', ofWeb, ofBackup), why);
      succeed(await create(controller, 'Snapshot', 'web.one', ofWeb, ofBackup));
      refuse(await patch(tenant, 'Snapshot', 'web.one', { expiresAt: '2099-01-01T00:00:00Z' }), why);
      refuse(await tenant.send('PATCH', one, { metadata: { labels: null } }, merge), why);
      refuse(await tenant.send('DELETE', one), why);
      succeed(await controller.send('DELETE', one));
    });

    it('lets controllers take snapshots for a rename and a standby copy, and lets no user imitate that', async () => {
      const { path, create, restrict } = await openNamespace();
      await restrict({});
      const standby = { labels: { 'muster.dev/standby': 'web' } };
      refuse(await create(controller, 'Snapshot', 'web.auto', ofWeb), 'a snapshot');
      for (const one of [{ create }, await openNamespace()]) {
        refuse(
          await one.create(tenant, 'Snapshot', 'web.a', { ...ofWeb, renamedFrom }),
          'set by the cluster',
        );
        refuse(await one.create(tenant, 'Snapshot', 'web.b', ofWeb, standby), 'standby copy');
      }
      succeed(await create(controller, 'Snapshot', 'web.a', { ...ofWeb, renamedFrom }));
      succeed(await create(controller, 'Snapshot', 'web.b', ofWeb, standby));
      for (const metadata of [{ labels: null }, { finalizers: ['example.org/ever'] }])
        refuse(await tenant.send('PATCH', `${path('Snapshot')}/web.b`, { metadata }, merge), 'standby copy');
    });

    it('lets a violating set be scaled, but refuses a template that violates the Restriction', async () => {
      const { create, patch, restrict } = await openNamespace();
      const template = { spec: { image: 'i', security: { nesting: true } } };
      succeed(await create(tenant, 'InstanceSet', 'set', { replicas: 2, template }));
      await restrict({});
      succeed(await patch(tenant, 'InstanceSet', 'set', { replicas: 1 }));
      refuse(await patch(tenant, 'InstanceSet', 'set', { template: { spec: { image: 'new' } } }), 'nesting');
      succeed(await patch(tenant, 'InstanceSet', 'set', { template: { spec: { security: null } } }));
    });

    it('lets a lost instance be adopted, and lets no tenant imitate an adoption', async () => {
      const { path, restrict } = await openNamespace();
      await restrict({});
      const adopt = (who: TestClient, annotations: object) =>
        who.send('POST', path('Instance'), {
          apiVersion: 'muster.dev/v1alpha1',
          kind: 'Instance',
          status: { member: 'n1' },
          metadata: { name: 'lost', uid: '0a1b2c3d-0a1b-4c3d-8e4f-0a1b2c3d4e5f', annotations },
          spec: { image: 'i', security: { nesting: true } },
        });
      refuse(await adopt(tenant, {}), 'nesting');
      refuse(await adopt(tenant, { 'muster.dev/restore': 'true' }), 'cannot restore');
      succeed(await adopt(admin, { 'muster.dev/restore': 'true' }));
    });

    it('cannot be changed by an administrator of the namespace', async () => {
      const { namespace, path, create, patch, restrict } = await openNamespace();
      assert.equal((await create(tenant, 'Restriction', 'default', {})).code, 403);
      assert.equal((await create(admin, 'Restriction', 'other', {})).code, 422);
      await restrict({});
      const own = `${path('Restriction')}/default`;
      const ownerReferences = [{ apiVersion: 'v1', kind: 'Secret', name: 'gone', uid: 'u' }];
      const answers = [
        await patch(tenant, 'Restriction', 'default', { privileged: true }),
        await tenant.send('PATCH', own, { metadata: { ownerReferences } }, merge),
        await tenant.send('PATCH', `${own}/status`, { status: { violationCount: 9 } }, merge),
        await tenant.send('DELETE', own),
        await tenant.send('DELETE', path('Restriction')),
        await tenant.send('GET', own),
      ];
      assert.deepEqual(
        answers.map(({ code }) => code),
        [403, 403, 403, 403, 403, 200],
      );
      succeed(await admin.send('DELETE', `/api/v1/namespaces/${namespace}`));
      await eventually('it goes with its namespace', 10_000, async () => {
        assert.equal((await admin.send('GET', own)).code, 404);
      });
    });

    it('lets an existing violator be stopped, started, fixed and deleted, but not add violations', async () => {
      const { path, create, patch, restrict } = await openNamespace();
      const spec = {
        image: 'i',
        profiles: ['deep'],
        security: { privileged: true },
        ...disk({ source: '/srv/a' }),
      };
      succeed(await create(tenant, 'Profile', 'deep', { security: { nesting: true } }));
      succeed(await create(tenant, 'Instance', 'old', spec));
      succeed(await create(tenant, 'Instance', 'plain', { image: 'i' }));
      await restrict({});
      for (const running of [false, true]) succeed(await patch(tenant, 'Instance', 'old', { running }));
      refuse(await patch(tenant, 'Instance', 'old', disk({ source: '/etc' })), 'a host directory');
      const hidden = { profiles: ['deep'], security: { nesting: false } };
      refuse(await patch(tenant, 'Instance', 'plain', hidden), 'spec.security.nesting from profile deep');
      const copy = { ...spec, from: { kind: 'Snapshot', name: 'old.one' } };
      refuse(await create(tenant, 'Instance', 'copy', copy), 'spec.security.privileged');
      succeed(await patch(tenant, 'Instance', 'old', { security: null }));
      refuse(await patch(tenant, 'Instance', 'old', { security: { privileged: true } }), 'privileged');
      succeed(await tenant.send('DELETE', `${path('Instance')}/old`));
    });
  });
});

function succeed({ code, text }: TestResponse): void {
  assert(code < 300, text);
}

function refuse({ code, text, body }: TestResponse, want: RegExp | string): void {
  assert.equal(code, 403, text);
  if (typeof want === 'string') assert(body.message.includes(want), body.message);
  else assert.match(body.message, want);
}
