import assert from 'node:assert/strict';
import path from 'node:path';
import { findCondition, isTrue } from '../../../src/api/conditions.ts';
import { instances, instanceSets, networkForwards } from '../../../src/api/generated/resources.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import type { Plan } from '../../../src/api/plan.ts';
import { listKinds } from '../../../src/manifests/kinds.ts';
import { readKubeconfig } from '../../../src/membership/client/read-kubeconfig.ts';
import { createClusterApi, type ClusterApiConnection } from '../../../src/runtime/create-cluster-api.ts';
import { createTestClient, type TestClient } from '../../support/apiserver/api-client.ts';
import { buildBinding, buildPolicy } from '../../support/apiserver/admission-policies.ts';
import { neverAborted } from '../../support/build-objects.ts';
import { tryMuster } from '../../support/clients/run-muster.ts';
import { SimMembers } from '../../support/members/sim-members.ts';
import { buildObject, listEffects, requestPlan } from '../../support/plan.ts';

const kinds = listKinds([]);
const nic = (fields: object) => ({ devices: { eth0: { type: 'nic', nic: fields } } });
const buildInstance = (name: string, spec: object) =>
  buildObject('Instance', name, { image: 'busybox', placement: { member: 'n1' }, ...spec });
const buildCore = (kind: string, name: string, fields: object = {}) => ({
  apiVersion: 'v1',
  kind,
  metadata: { name },
  ...fields,
});
const forwardGrant = { instances: ['default/www'], listenAddresses: ['192.0.2.10/32'] };
const routeGrant = { instances: ['default/db'], routes: ['198.51.100.0/28'] };
const fabric = (spec: object) => buildObject('Network', 'fabric', spec);
const plain = (spec: object) => buildObject('Network', 'plain', spec);
const messagesOf = ({ objects }: Plan): string => JSON.stringify(objects.flatMap(({ effects }) => effects));

describe('plan: outages and obstacles', function () {
  this.timeout(120_000);
  let members: SimMembers;
  let admin: TestClient;
  let api: ClusterApiConnection;
  let kubeconfig: string;
  let warnings: string[] = [];

  const resourceOf = (object: KubernetesObject) => kinds.find(object) ?? assert.fail(object.kind);
  const plan = (...objects: readonly KubernetesObject[]): Promise<Plan> =>
    requestPlan(admin, { changes: objects.map((object) => ({ action: 'Patch', object })) });
  const harmsOf = (found: Plan): readonly string[] =>
    listEffects(found)
      .map((line) => line.replace(' Change', ''))
      .filter((line) => !line.endsWith(':'));

  async function create(...objects: readonly KubernetesObject[]): Promise<void> {
    for (const object of objects) await api.create(resourceOf(object), kinds.complete(object), neverAborted);
  }

  /** Returns the Warnings of a merge patch. */
  async function patch(object: KubernetesObject, { isDryRun } = { isDryRun: true }): Promise<string> {
    warnings = [];
    const { metadata } = kinds.complete(object);
    await api.mergePatch(resourceOf(object), metadata, object, { isDryRun }, neverAborted);
    return warnings.join('\n');
  }

  before(async () => {
    members = await SimMembers.start();
    kubeconfig = path.join(members.daemons.dataDir('n1'), 'admin.kubeconfig');
    const access = readKubeconfig(kubeconfig);
    admin = createTestClient(access.server, access);
    api = createClusterApi({ ...access, onWarning: (text) => warnings.push(text) });
    const hostAccess = [{ instances: ['default/solo'], nesting: true }];
    await patch(buildObject('Cluster', 'cluster', { hostAccess }), { isDryRun: false });
    await create(
      fabric({
        type: 'bridge',
        bridge: { mode: 'vxlan' },
        grants: [forwardGrant, routeGrant],
        // The address that web gets depends on its UID, and must not be one that a case reserves.
        ipv4: { address: '10.70.0.1/24', dhcpRanges: ['10.70.0.100-10.70.0.199'] },
        ipv6: { address: 'fd42:70::1/64' },
      }),
      plain({ type: 'bridge', ipv4: { address: '10.72.0.1/24' } }),
      buildObject('Profile', 'app', nic({ network: 'fabric' })),
      buildObject('NetworkACL', 'guard', {}),
      buildCore('Secret', 'db', { stringData: { A: 'a' } }),
      buildCore('ConfigMap', 'settings', { data: { B: 'b' } }),
      buildInstance('web', { profiles: ['default', 'app'] }),
      buildInstance('db', {
        ...nic({ network: 'fabric', ipv4Address: '10.70.0.50', ipv4Routes: routeGrant.routes }),
        envFrom: [{ configMapRef: { name: 'settings' } }, { secretRef: { name: 'db' } }],
      }),
      buildInstance('solo', {
        ...nic({ network: 'plain', ipv4Address: '10.72.0.50', acls: ['guard'] }),
        security: { nesting: true },
      }),
      buildInstance('off', { ...nic({ network: 'plain' }), running: false }),
      buildObject('NetworkForward', 'www', {
        network: 'fabric',
        listenAddress: '192.0.2.10',
        targets: [{ instance: 'web' }],
      }),
    );
    for (const name of ['web', 'db', 'solo', 'off'])
      await members.until(instances, name, ({ status }) => isTrue(status, 'Ready'));
    await members.until(networkForwards, 'www', ({ status }) => status?.targets?.length === 1);
  });

  after(async () => {
    await Promise.all([admin.close(), api.close()]);
    await members.daemons[Symbol.asyncDispose]();
  });

  const web = 'Instance web';
  const db = 'Instance db';
  const solo = 'Instance solo';
  const www = 'NetworkForward www';
  const outages: readonly (readonly [string, KubernetesObject, readonly string[], RegExp])[] = [
    [
      'a new IPv4 subnet',
      fabric({ ipv4: { address: '10.71.0.1/24', dhcpRanges: null } }),
      [`${db}: Stop Blocked`, `${web}: Stop`, `${www}: Stop`],
      /Instance web: eth0 is cut off until a restart, because network fabric changes .* restart the instance/,
    ],
    [
      'a new subnet of a standard bridge',
      plain({ ipv4: { address: '10.73.0.1/24' } }),
      [`${solo}: Stop Blocked`],
      /Instance solo: eth0 is cut off: the reserved address 10.72.0.50 is outside 10.73.0.0\/24/,
    ],
    [
      'a new gateway',
      plain({ ipv4: { address: '10.72.0.2/24' } }),
      [`${solo}: Stop`],
      /cut off until a restart/,
    ],
    [
      'a new IPv6 subnet',
      fabric({ ipv6: { address: 'fd42:71::1/64' } }),
      [`${db}: Stop`, `${web}: Stop`],
      /Instance db, web: eth0 is cut off until a restart/,
    ],
    [
      'a subnet that is taken',
      plain({ ipv4: { address: '10.70.0.1/24' } }),
      ['Network plain: Blocked'],
      /overlaps 10.70.0.1\/24 of network fabric/,
    ],
    [
      'another mode',
      fabric({ bridge: { mode: 'gre' } }),
      [`${db}: Stop`, `${web}: Stop`],
      /eth0 is interrupted while network fabric changes its bridge.mode/,
    ],
    [
      'the end of NAT',
      plain({ ipv4: { nat: false } }),
      [`${solo}: Stop`],
      /eth0 loses ipv4.nat on network plain/,
    ],
    [
      'a namespace that is no longer allowed',
      fabric({ namespaces: ['other'] }),
      [`${db}: Stop Blocked`, `${web}: Stop Blocked`, `${www}: Stop Blocked`],
      /Instance db, web: eth0 is cut off: network fabric is not available to namespace default/,
    ],
    [
      'a revoked listen address',
      fabric({ grants: [routeGrant] }),
      [`${www}: Stop Blocked`],
      /NetworkForward www: network fabric does not grant it the address 192.0.2.10/,
    ],
    [
      'a revoked route',
      fabric({ grants: [forwardGrant] }),
      [`${db}: Stop Blocked`],
      /Instance db: .* does not grant it the route/,
    ],
    [
      'revoked host access',
      buildObject('Cluster', 'cluster', { hostAccess: null }),
      [`${solo}: Blocked`],
      /Instance solo: the cluster does not allow solo nesting/,
    ],
    [
      'a stop of the last target',
      buildObject('Instance', 'web', { running: false }),
      [`${web}: Stop`, `${www}: Stop`],
      /^NetworkForward www: loses its last target, and refuses connections$/,
    ],
    [
      'targets that match nothing',
      buildObject('NetworkForward', 'www', { targets: [{ instance: 'solo' }] }),
      [`${www}: Stop`],
      /loses its last target/,
    ],
    [
      'a new reserved address',
      buildObject('Instance', 'db', nic({ ipv4Address: '10.70.0.60' })),
      [`${db}: Stop`],
      /^Instance db: eth0 is cut off until a restart, because its address changes to 10.70.0.60; restart the instance$/,
    ],
    [
      'a NIC that a profile moves',
      buildObject('Profile', 'app', nic({ network: 'plain' })),
      [`${web}: Stop`, `${www}: Stop`],
      /Instance web: eth0 moves to network plain, and loses its addresses; restart the instance unless/,
    ],
    [
      'a replugged NIC',
      buildObject('Instance', 'solo', nic({ hwaddr: '02:00:00:00:00:07' })),
      [`${solo}: Stop`],
      /^Instance solo: eth0 is replugged/,
    ],
  ];
  for (const [name, object, harms, warning] of outages)
    it(`reports ${name}, in the plan and in a Warning`, async () => {
      const found = await plan(object);

      assert.deepEqual(harmsOf(found), harms, messagesOf(found));
      assert.match((await patch(object)).replaceAll('default/', ''), warning);
    });

  it('reports nothing for changes that interrupt no traffic', async () => {
    const { status } = await members.until(networkForwards, 'www', () => true);
    const harmless = [
      fabric({ dns: { domain: 'example' }, ipv4: { dhcpExpirySeconds: 600 }, bridge: { mtu: 1_400 } }),
      fabric({ ipv4: { address: '10.70.0.1/23' }, namespaces: ['default'] }),
      plain({ ipv6: { address: 'auto' } }),
      buildObject('Instance', 'off', nic({ network: 'fabric', ipv4Address: '10.70.0.70' })),
      buildObject('Instance', 'web', nic({ network: 'fabric', ipv4Address: status?.targets?.[0]?.address })),
      buildObject('Instance', 'web', { devices: { eth1: { type: 'nic', nic: { network: 'plain' } } } }),
      buildObject('Instance', 'db', nic({ ingressLimit: '10Mbit', acls: ['guard'] })),
      buildObject('NetworkForward', 'www', { targets: [{ instance: 'db' }] }),
    ];
    for (const object of harmless) {
      const found = await plan(object);
      assert.deepEqual([found.level, await patch(object)], ['changes', ''], messagesOf(found));
    }
  });

  it('reports the denial of a policy, which simulated members enforce too', async () => {
    const validations = [{ expression: "object.metadata.name != 'banned'" }];
    await create(buildPolicy('names', { validations }), buildBinding('names'));

    const object = buildInstance('banned', {});
    const found = await requestPlan(admin, { changes: [{ action: 'Apply', object }] });
    assert.match(messagesOf(found), /'names' denied request/);
    await assert.rejects(create(object), /'names' denied request/);
  });

  it('reports the deletion of a network, an ACL or a target that is in use', async () => {
    const remove = async (kind: string, name: string) =>
      harmsOf(
        await requestPlan(admin, { changes: [{ action: 'Delete', object: buildObject(kind, name, {}) }] }),
      );
    assert.deepEqual(await remove('Network', 'plain'), ['Network plain: Delete Blocked']);
    assert.deepEqual(await remove('NetworkACL', 'guard'), [
      `${solo}: Stop Blocked`,
      'NetworkACL guard: Delete',
    ]);
    assert.deepEqual(await remove('Instance', 'web'), [`${web}: Delete Erase`, `${www}: Stop`]);
  });

  it("attributes a missing-Secret error to the Secret's deletion, not to a ConfigMap change in the same plan", async () => {
    const found = await requestPlan(admin, {
      changes: [
        { action: 'Patch', object: buildCore('ConfigMap', 'settings', { data: { B: 'c' } }) },
        { action: 'Delete', object: buildCore('Secret', 'db') },
      ],
    });
    assert.match(
      messagesOf(found),
      /does not exist; create it, or set optional","cause":"Secret default\/db"/,
    );
  });

  it('makes "muster device set" warn that the NIC is disconnected until the instance restarts', async () => {
    const words = ['device', 'set', 'solo', 'eth0', 'ipv4.address=10.72.0.60'];
    const { stderr } = await tryMuster({ kubectlEnv: { ...process.env, KUBECONFIG: kubeconfig } }, words);
    assert.match(
      stderr,
      /^Warning: Instance solo: eth0 is cut off until a restart.*; restart the instance$/m,
    );
  });

  it('does not predict success for an instance move that has already failed', async () => {
    const pinned = buildObject('Instance', 'off', { placement: { member: 'n2' } });
    const { metadata } = await members.until(instances, 'off', () => true);
    const lastMove = {
      from: 'n1',
      to: 'n2',
      reason: 'Requested',
      result: 'Failed',
      message: 'the disk is full',

      generation: (metadata.generation ?? 0) + 1,
      endedAt: new Date().toISOString().replace(/\.\d+/, ''),
    };
    await members.patch(instances, 'off', { status: { lastMove } });
    await patch(pinned, { isDryRun: false });
    for (const object of [pinned, buildObject('Instance', 'off', { description: 'again' })]) {
      const found = await plan(object);
      assert.deepEqual([found.level, /the disk is full/.test(messagesOf(found))], ['failure', true]);
    }
  });

  it('warns if the quota refuses a replacement replica, and if raising the quota unblocks a disk erasure', async () => {
    const metadata = { namespace: 'default' };
    const quota = (hard: string) =>
      buildCore('ResourceQuota', 'most', { spec: { hard: { 'limits.cpu': hard } } });
    const buildSet = (cpus: number) =>
      buildObject(
        'InstanceSet',
        'pool',
        {
          replicas: 2,
          updateStrategy: { type: 'Replace' },
          template: { spec: { image: 'busybox', resources: { cpus } } },
        },
        metadata,
      );
    for (const name of ['web', 'db', 'solo', 'off']) await members.remove(instances, name);
    for (const name of ['web', 'db', 'solo', 'off']) await members.untilGone(instances, name);
    await create(quota('2'), buildSet(1));
    await members.until(instanceSets, 'pool', ({ status }) => isTrue(status, 'Ready'));
    assert.match(await patch(buildSet(2), { isDryRun: false }), /Instance pool-1: .*exceeded quota: most/);
    await members.until(instanceSets, 'pool', ({ status }) =>
      (findCondition(status, 'Ready')?.message ?? '').includes('exceeded quota'),
    );
    assert.deepEqual(listEffects(await plan(quota('4'))), [
      'Instance pool-0: Create Restart Erase',
      'Instance pool-1: Create',
      'ResourceQuota most: Change',
    ]);
    assert.match(await patch(quota('4')), /^Instance pool-0: the root disk and its snapshots are erased/);
    assert.deepEqual([(await plan(quota('1'))).level, await patch(quota('1'))], ['changes', '']);
  });
});
