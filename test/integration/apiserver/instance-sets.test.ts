import assert from 'node:assert/strict';
import type { InstanceSet } from '../../../src/api/generated/instance-set.ts';
import { buildReplica } from '../../../src/api/instance/instance-set.ts';
import { createTestClient, type TestClient } from '../../support/apiserver/api-client.ts';
import { type TestApiServer, startTestApiServer } from '../../support/apiserver/api-server.ts';

const root = '/apis/muster.dev/v1alpha1/namespaces/default';
const rbac = 'rbac.authorization.k8s.io';
const merge = { 'content-type': 'application/merge-patch+json' };
const replacing = { updateStrategy: { type: 'Replace' } };
const inPlace = { updateStrategy: { type: 'InPlace' } };
const rootIn = (pool: string) => ({ root: { type: 'disk', disk: { path: '/', pool } } });
const claim = { metadata: { name: 'data' }, spec: { pool: 'fast' } };
const claiming = {
  volumeClaimTemplates: [claim],
  template: {
    spec: { image: 'a', devices: { data: { type: 'disk', disk: { path: '/srv', volume: 'data' } } } },
  },
};

describe('apiserver: the rollout settings of an InstanceSet', () => {
  let server: TestApiServer;
  let admin: TestClient;
  const build = (kind: string, name: string, spec: object) => ({
    apiVersion: 'muster.dev/v1alpha1',
    kind,
    metadata: { name },
    spec,
  });
  const buildSet = (name: string, spec: object) =>
    build('InstanceSet', name, { replicas: 1, template: { spec: { image: 'a' } }, ...spec });
  const answer = ({ code, text }: { code: number; text: string }): string => (code < 300 ? 'accepted' : text);
  const tryCreate = async (spec: object, headers = {}) =>
    answer(await admin.send('POST', `${root}/instancesets?dryRun=All`, buildSet('web', spec), headers));
  const tryChange = async (spec: object, headers = {}) =>
    answer(
      await admin.send('PATCH', `${root}/instancesets/db?dryRun=All`, { spec }, { ...merge, ...headers }),
    );

  before(async () => {
    server = await startTestApiServer();
    admin = createTestClient(server.url, server.adminTls);
    const template = { spec: { image: 'a', devices: rootIn('fast') } };
    const { text } = await admin.send(
      'POST',
      `${root}/instancesets`,
      buildSet('db', { ...inPlace, template }),
    );
    await admin.send('POST', `${root}/instances`, buildReplica(JSON.parse(text) as InstanceSet, 'db-0'));
    const status = { imageDigest: 'none' };
    assert.equal(
      answer(await admin.send('PATCH', `${root}/instances/db-0/status`, { status }, merge)),
      'accepted',
    );
  });
  after(async () => {
    await admin.close();
    await server.close();
  });

  for (const [spec, want] of [
    [{ updateStrategy: { maxUnavailable: 0, maxSurge: '25%' } }, /^accepted/],
    [{ ...inPlace, ...claiming }, /^accepted/],
    [{ updateStrategy: { maxUnavailable: '0%' } }, /maxUnavailable: .*cannot be 0 without maxSurge/],
    [{ updateStrategy: { maxUnavailable: '2' } }, /maxUnavailable: .*or a percentage/],
    [{ updateStrategy: { maxSurge: '101%' } }, /maxSurge: .*up to 100%/],
    [{ updateStrategy: { maxSurge: -1 } }, /maxSurge: .*from 0 to 1000/],
    [{ updateStrategy: { type: 'InPlace', maxSurge: 1 } }, /not supported with InPlace/],
    [{ ...claiming, updateStrategy: { maxSurge: 1 } }, /not supported with volumeClaimTemplates/],
    [{ minReadySeconds: 600 }, /less than progressDeadlineSeconds/],
    [{ volumeClaimTemplates: [claim] }, /no device of the template attaches it/],
    [{ ...claiming, volumeClaimTemplates: [claim, claim] }, /\[1\].metadata.name: .*another claim/],
    [
      { ...claiming, volumeClaimTemplates: [{ ...claim, spec: { pool: 'fast', size: 'big' } }] },
      /\[0\].spec.size/,
    ],
    [
      { ...claiming, template: { spec: { image: 'a', devices: { data: 5 } } } },
      /spec.template.spec.devices.data/,
    ],
  ] as const) {
    it(`answers ${want.source} to a new set`, async () => assert.match(await tryCreate(spec), want));
  }

  for (const [spec, want] of [
    [{ resources: { cpus: 2 } }, /^accepted/],
    [{ image: 'b' }, /the image cannot be changed in place on db-0; set spec.updateStrategy.type to Replace/],
    [{ type: 'virtual-machine' }, /the type cannot/],
    [{ devices: rootIn('slow') }, /the pool of the root disk cannot/],
    [{ rebuild: 'now' }, /spec.rebuild: .*no longer has an effect/],
    [{ ephemeral: true }, /spec.ephemeral: .*cannot be changed in place/],
  ] as const) {
    it(`answers ${want.source} to a change in place`, async () =>
      assert.match(await tryChange({ template: { spec } }), want));
  }

  it('accepts an image change with the Replace strategy, but no change of the volume claims', async () => {
    assert.equal(await tryChange({ ...replacing, template: { spec: { image: 'b' } } }), 'accepted');
    assert.match(await tryChange(claiming), /volumeClaimTemplates: .*cannot be changed/);
  });

  it('requires the rights for what the controller will do', async () => {
    const named = { apiVersion: `${rbac}/v1`, metadata: { name: 'sets' } };
    const rules = [
      { apiGroups: ['muster.dev'], resources: ['instancesets'], verbs: ['create', 'patch'] },
      { apiGroups: ['muster.dev'], resources: ['instances'], verbs: ['create'] },
      { apiGroups: ['muster.dev'], resources: ['images/content'], verbs: ['get'] },
    ];
    await admin.send('POST', `/apis/${rbac}/v1/clusterroles`, { ...named, kind: 'ClusterRole', rules });
    await admin.send('POST', `/apis/${rbac}/v1/clusterrolebindings`, {
      ...named,
      kind: 'ClusterRoleBinding',
      roleRef: { apiGroup: rbac, kind: 'ClusterRole', name: 'sets' },
      subjects: [{ apiGroup: rbac, kind: 'User', name: 'ann' }],
    });
    const asAnn = { 'impersonate-user': 'ann' };
    assert.equal(await tryCreate(replacing, asAnn), 'accepted');
    assert.match(await tryCreate(claiming, asAnn), /cannot create resource \\"storagevolumes/);
    assert.match(await tryCreate({}, asAnn), /cannot patch resource \\"instances/);
    assert.match(await tryChange({ restartedAt: 'now' }, asAnn), /cannot patch resource \\"instances/);
  });

  it("applies the namespace's Restriction to snapshots and claims", async () => {
    assert.equal(
      answer(
        await admin.send(
          'POST',
          `${root}/restrictions`,
          build('Restriction', 'default', { pools: ['slow'] }),
        ),
      ),
      'accepted',
    );
    assert.match(
      await tryCreate({ updateStrategy: { onFailure: 'Restore' } }),
      /does not allow the snapshots of onFailure: Restore \(requires snapshots: true\)/,
    );
    assert.match(await tryCreate(claiming), /does not allow pool fast in volume claim data/);
  });
});
