import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { loadAll } from 'js-yaml';
import { root } from '../../../scripts/root.ts';
import { controllersGroup } from '../../../src/api/names.ts';
import {
  bindingsPath,
  buildBinding,
  buildPolicy,
  buildRule,
  policiesPath,
} from '../../support/apiserver/admission-policies.ts';
import { createTestClient, type TestClient } from '../../support/apiserver/api-client.ts';
import { startTestApiServer, type TestApiServer } from '../../support/apiserver/api-server.ts';
import {
  askCase,
  askInvalid,
  installCase,
  invalidPolicies,
  policyCases,
} from '../../support/apiserver/policy-cases.ts';
import { eventually } from '../../support/eventually.ts';

const own = (plural: string) => `/apis/muster.dev/v1alpha1/namespaces/default/${plural}`;
const mergePatch = { 'content-type': 'application/merge-patch+json' };
const small = {
  validations: [
    {
      expression: "byteSize(object.spec.?resources.?memory.orValue('0')) <= byteSize('1GiB')",
      message: 'too large',
    },
  ],
};

describe('apiserver: admission policies', () => {
  let server: TestApiServer;
  let api: TestClient;
  beforeEach(async () => {
    server = await startTestApiServer();
    api = createTestClient(server.url, server.adminTls);
  });
  afterEach(async () => {
    await api.close();
    await server.close();
  });
  async function bind(spec: object, binding: object = {}, name = 'rule') {
    for (const [path, object] of [
      [policiesPath, buildPolicy(name, spec)],
      [bindingsPath, buildBinding(name, binding)],
    ] as const) {
      const { code, text } = await api.send('POST', path, object);
      assert.equal(code, 201, text);
    }
  }
  const create = (kind: string, name: string, spec: object, labels = {}, client = api) =>
    client.send('POST', own(`${kind.toLowerCase()}s`), {
      apiVersion: 'muster.dev/v1alpha1',
      kind,
      metadata: { name, labels },
      spec,
    });
  const patch = (path: string, body: object, client = api) => client.send('PATCH', path, body, mergePatch);
  const listViolations = async (client = api) => {
    const { code, text } = await client.send('GET', own('policyviolations'));
    assert.equal(code, 200, text);
    return ((JSON.parse(text) as { items?: { name: string; policy: string }[] }).items ?? []).map(
      ({ name, policy }) => `${name} ${policy}`,
    );
  };

  it('answers as kube-apiserver does', async () => {
    for (const [index, one] of policyCases.entries()) {
      await installCase(api, `case-${index}`, one);
      assert.match(await askCase(api, `case-${index}`, one), one.answer, one.what);
    }
    for (const [field, spec] of invalidPolicies) assert.deepEqual(await askInvalid(api, spec), [422, field]);
  });

  it('refuses by name what it leaves out', async () => {
    for (const [rule, name] of [
      [buildRule('instances', ['CONNECT']), /CONNECT/],
      [buildRule('instances/exec'), /instances\/exec/],
    ] as const) {
      const policy = buildPolicy('p', { ...small, matchConstraints: { resourceRules: [rule] } });
      assert.match((await api.send('POST', policiesPath, policy)).body.message, name);
    }
  });

  it('refuses a rule that can match nothing, and says what to write', async () => {
    const ofMuster = { apiGroups: ['muster.dev'] };
    for (const rule of [
      { ...buildRule('instance'), ...ofMuster },
      { ...buildRule('instances'), ...ofMuster, scope: 'Cluster' },
      { ...buildRule('instances'), apiGroups: [''] },
      { ...buildRule('pods'), apiGroups: [''] },
      { ...buildRule('deployments'), apiGroups: ['apps'] },
    ]) {
      const match = { resourceRules: [rule] };
      for (const [path, object] of [
        [policiesPath, buildPolicy('p', { ...small, matchConstraints: match })],
        [bindingsPath, buildBinding('p', { matchResources: match })],
      ])
        assert.match(
          (await api.send('POST', path, object)).body.message,
          /no effect.*resources: \[instances(ets)?\]/,
        );
    }
    await bind({
      ...small,
      matchConstraints: { resourceRules: [{ ...buildRule('widgets'), apiGroups: ['example.org'] }] },
    });
  });

  it('takes a field of the null oldObject for absent, also where it ignores errors', async () => {
    const unlocked =
      "oldObject.?metadata.?labels[?'locked'].orValue('') != 'true' && !oldObject[?'a'].hasValue()";
    await bind({ validations: [{ expression: unlocked }] });
    const owned = "has(oldObject.spec) || 'owner' in object.metadata.labels";
    await bind({ failurePolicy: 'Ignore', validations: [{ expression: owned }] }, {}, 'owned');
    assert.equal((await create('Instance', 'a', { image: 'i' }, { owner: 'ann' })).code, 201);
    assert.equal((await create('Instance', 'b', { image: 'i' }, { tier: 'db' })).code, 422);
  });

  it("sees the request's options", async () => {
    await create('Instance', 'a', { image: 'i' });
    const forbidden = {
      propagationPolicy: "'Orphan'",
      gracePeriodSeconds: 0,
      fieldManager: "'x'",
      purge: true,
    };
    await bind({
      matchConstraints: { resourceRules: [buildRule('instances', ['*'])] },
      validations: Object.entries(forbidden).map(([name, value]) => ({
        expression: `!has(request.options.${name}) || request.options.${name} != ${value}`,
      })),
    });
    const path = `${own('instances')}/a`;
    assert.equal((await patch(`${path}?fieldManager=x`, { spec: { description: 'd' } })).code, 422);
    assert.equal((await api.send('DELETE', path, { propagationPolicy: 'Orphan' })).code, 422);
    for (const query of ['orphanDependents=true', 'gracePeriodSeconds=0', 'purge=true'])
      assert.equal((await api.send('DELETE', `${path}?${query}`)).code, 422, query);
    assert.equal((await api.send('DELETE', path)).code, 200);
  });

  it('sees an instance with its profiles, and checks it again when a profile is changed or created', async () => {
    await bind(small);
    await create('Profile', 'big', { resources: { memory: '2GiB' } });
    await create('Profile', 'base', {});
    assert.match((await create('Instance', 'a', { image: 'i', profiles: ['big'] })).text, /too large/);
    assert.equal((await create('Instance', 'b', { image: 'i', profiles: ['base', 'later'] })).code, 201);
    const large = { resources: { memory: '2Gi' } };
    assert.match((await patch(`${own('profiles')}/base`, { spec: large })).text, /instance b: too large/);
    assert.match((await create('Profile', 'later', large)).text, /instance b: too large/);
    assert.equal(
      (await patch(`${own('profiles')}/base`, { spec: { resources: { memory: '1Gi' } } })).code,
      200,
    );
  });

  it('admits only one of an instance and a profile that violate it together', async () => {
    await bind(small);
    for (let round = 0; round < 10; round += 1) {
      const answers = await Promise.all([
        create('Instance', `i${round}`, { image: 'i', profiles: [`p${round}`] }),
        create('Profile', `p${round}`, { resources: { memory: '2Gi' } }),
      ]);
      assert.deepEqual(
        answers.map(({ code }) => code).toSorted((a, b) => a - b),
        [201, 422],
      );
    }
  });

  it("checks a set's template, and the replicas that a controller creates", async () => {
    await bind(small);
    const spec = { image: 'i', resources: { memory: '2Gi' } };
    assert.match((await create('InstanceSet', 'web', { replicas: 1, template: { spec } })).text, /too large/);
    const controller = createTestClient(
      server.url,
      await server.tlsFor('system:controller:n1', [controllersGroup]),
    );
    assert.match((await create('Instance', 'web-0', spec, {}, controller)).text, /too large/);
    await controller.close();
  });

  it('stops no status write, and not its own removal', async () => {
    await create('Instance', 'a', { image: 'i' });
    await bind({
      matchConstraints: { resourceRules: [buildRule('*', ['*'])] },
      validations: [{ expression: 'false' }],
    });
    assert.equal((await patch(`${own('instances')}/a`, { spec: { running: false } })).code, 422);
    assert.equal((await patch(`${own('instances')}/a/status`, { status: { state: 'Running' } })).code, 200);
    for (const path of [bindingsPath, policiesPath])
      assert.equal((await api.send('DELETE', `${path}/rule`)).code, 200);
  });

  it('checks a change that gets an instance deleted as its deletion, and does not stop the garbage collector', async () => {
    const { uid } = (await create('Profile', 'owner', {})).body.metadata;
    const ownerReferences = [{ apiVersion: 'muster.dev/v1alpha1', kind: 'Profile', name: 'owner', uid }];
    await create('Instance', 'a', { image: 'i' });
    await api.send('POST', '/api/v1/namespaces/default/configmaps', {
      metadata: { name: 'owned', ownerReferences },
    });
    const resourceRules = ['instances', 'configmaps'].map((plural) => buildRule(plural, ['DELETE']));
    await bind({ matchConstraints: { resourceRules }, validations: [{ expression: 'false' }] });
    const expiresAt = '2001-01-01T00:00:00Z';
    for (const change of [
      { spec: { expiresAt } },
      { spec: { ephemeral: true } },
      { metadata: { ownerReferences } },
    ])
      assert.match((await patch(`${own('instances')}/a`, change)).text, /can get it deleted/);
    assert.match(
      (await create('Instance', 'b', { image: 'i', renamedFrom: 'a', expiresAt })).text,
      /can get it deleted/,
    );
    assert.match(
      (await patch(`${own('instances')}/a`, { spec: { expiresAt: '2099-12-31T23:59:60Z' } })).text,
      /seconds below 60/,
    );
    await api.send('DELETE', `${own('profiles')}/owner`);
    await eventually('the end of the dependent', 20_000, async () =>
      assert.equal((await api.send('GET', '/api/v1/namespaces/default/configmaps/owned')).code, 404),
    );
  });

  it('limits the cost of all policies of a request together, even if they ignore errors', async () => {
    const list = JSON.stringify(Array.from({ length: 100 }, (_, index) => index));
    const expression = `${list}.all(a, ${list}.all(b, ${list}.all(c, true)))`;
    await bind({ failurePolicy: 'Ignore', validations: Array.from({ length: 12 }, () => ({ expression })) });
    assert.match((await create('Instance', 'a', { image: 'i' })).text, /running out of cost budget/);
  });

  it('lists the stored objects that violate a policy, among those that the caller may list', async () => {
    await create('Instance', 'large', { image: 'i', resources: { memory: '2Gi' } });
    await create('Instance', 'small', { image: 'i' });
    await bind(small, { validationActions: ['Audit'] });
    assert.deepEqual(await listViolations(), ['large rule']);
    const rbac = '/apis/rbac.authorization.k8s.io/v1/namespaces/default';
    const rules = [{ apiGroups: ['muster.dev'], resources: ['policyviolations'], verbs: ['list'] }];
    await api.send('POST', `${rbac}/roles`, { metadata: { name: 'auditor' }, rules });
    await api.send('POST', `${rbac}/rolebindings`, {
      metadata: { name: 'auditor' },
      roleRef: { kind: 'Role', name: 'auditor' },
      subjects: [{ kind: 'User', name: 'auditor' }],
    });
    const unauthorized = createTestClient(server.url, await server.tlsFor('auditor'));
    assert.deepEqual(await listViolations(unauthorized), []);
    await unauthorized.close();
  });

  it('has example policies that each find their violation, and pass a compliant object', async () => {
    const paths: Record<string, string> = {
      ValidatingAdmissionPolicy: policiesPath,
      ValidatingAdmissionPolicyBinding: bindingsPath,
      ConfigMap: '/api/v1/namespaces/muster-system/configmaps',
    };
    for (const file of globSync(`${root}/examples/policies/*.yaml`))
      for (const object of loadAll(readFileSync(file, 'utf8')) as { kind: string }[]) {
        const { code, text } = await api.send('POST', paths[object.kind] ?? '', object);
        assert.equal(code, 201, text);
      }
    const good = { image: 'i', resources: { memory: '16GiB' }, standby: { everySeconds: 60 } };
    for (const [kind, name, spec, labels] of [
      ['Image', 'good', { source: { remote: 'images', alias: 'debian/13' } }, {}],
      ['Image', 'bad', { source: { file: 'a.tar', member: 'n1' } }, {}],
      ['Instance', 'good', good, { owner: 'ann', role: 'database' }],
      ['Instance', 'bad', { image: 'i', resources: { memory: '50%' } }, { role: 'database' }],
    ] as const) {
      const { code, text } = await create(kind, name, spec, labels);
      assert.equal(code, 201, text);
    }
    assert.deepEqual((await listViolations()).toSorted(), [
      'bad approved-images',
      'bad databases-have-standby',
      'bad memory-limit',
      'bad owner-label',
    ]);
    await patch('/api/v1/namespaces/default', { metadata: { labels: { stage: 'production' } } });
    const rbac = '/apis/rbac.authorization.k8s.io/v1/namespaces/default';
    await api.send('POST', `${rbac}/roles`, {
      metadata: { name: 'r' },
      rules: [{ apiGroups: ['muster.dev'], resources: ['*'], verbs: ['*'] }],
    });
    await api.send('POST', `${rbac}/rolebindings`, {
      metadata: { name: 'r' },
      roleRef: { kind: 'Role', name: 'r' },
      subjects: [{ kind: 'User', name: 'ann' }],
    });
    const ann = createTestClient(server.url, await server.tlsFor('ann'));
    const remove = async (client: TestClient) =>
      (await client.send('DELETE', `${own('instances')}/good?dryRun=All`)).headers['warning'] ?? '';
    assert.match(String(await remove(ann)), /ask an administrator/);
    assert.doesNotMatch(String(await remove(api)), /ask an administrator/);
    await ann.close();
  });
});
