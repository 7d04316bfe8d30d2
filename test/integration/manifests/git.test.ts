import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import { once } from 'node:events';
import type { ServerResponse } from 'node:http';
import { connect } from 'node:http2';

import { generateX25519Identity, identityToRecipient } from 'age-encryption';

import {
  clusterRoleBindings,
  configMaps,
  events,
  resourceQuotas,
  roleBindings,
  secrets,
  serviceAccounts,
  type RoleBinding,
} from '../../../src/api/builtin.ts';
import { findCondition } from '../../../src/api/conditions.ts';
import type { GitRepository } from '../../../src/api/generated/git-repository.ts';
import {
  clusters,
  gitRepositories,
  instances,
  instanceSets,
  notifiers,
  storageVolumes,
} from '../../../src/api/generated/resources.ts';
import { planPath, plans } from '../../../src/api/plan.ts';
import { resourcePath } from '../../../src/api/resource.ts';
import { asText, valueAt } from '../../../src/base/json-object.ts';
import { isProblem, statusSummaryOf } from '../../../src/api/status-summary.ts';
import { encryptSecret } from '../../../src/documents/sops/encrypt-secret.ts';
import { readKubeconfig } from '../../../src/membership/client/read-kubeconfig.ts';
import type { ClusterApi } from '../../../src/runtime/cluster-api.ts';
import { createClusterApi } from '../../../src/runtime/create-cluster-api.ts';
import { createTestClient } from '../../support/apiserver/api-client.ts';
import { readWaitStatus } from '../../support/apiserver/wait-status.ts';
import { runPlanWorkflow } from '../../support/clients/plan-workflow.ts';
import { tryMuster } from '../../support/clients/run-muster.ts';
import { eventually } from '../../support/eventually.ts';
import { DaemonCluster } from '../../support/members/daemon-cluster.ts';
import {
  startGitServer,
  type GitFiles,
  type GitServer,
  type TestRepository,
} from '../../support/servers/git-server.ts';
import { WebhookServer } from '../../support/servers/webhook-server.ts';
import { buildConfigMap, buildRepository, makeTenant, syncNow } from '../../support/workloads/git-objects.ts';

const { signal } = new AbortController();
const rbac = 'rbac.authorization.k8s.io';
const build = (kind: string, name: string, spec: object) => ({
  apiVersion: 'muster.dev/v1alpha1',
  kind,
  metadata: { name },
  spec,
});
const bind = (kind: string, role: string, subject: object, roleKind = 'ClusterRole') => ({
  apiVersion: `${rbac}/v1`,
  kind,
  metadata: { name: role },
  roleRef: { apiGroup: rbac, kind: roleKind, name: role },
  subjects: [subject],
});

describe('daemon: a Git repository', function () {
  this.timeout(60_000);
  let cluster: DaemonCluster;
  let server: GitServer;
  let api: ClusterApi;
  let repository: TestRepository;
  let namespace: string;
  let count = 0;

  before(async () => {
    [cluster, server] = await Promise.all([DaemonCluster.create(), startGitServer()]);
    assert.equal((await cluster.init('n1')).code, 0);
    await cluster.start('n1', [], 'sim');
    api = cluster.api('n1');
    const patch = { spec: { gitServers: [server.url] } };
    await eventually('settings', 30_000, () =>
      api.mergePatch(clusters, { name: 'cluster' }, patch, {}, signal),
    );
  });
  after(async () => {
    await cluster[Symbol.asyncDispose]();
    await server[Symbol.asyncDispose]();
  });
  beforeEach(async () => {
    server.intercept = undefined;
    namespace = `t${(count += 1)}`;
    [repository] = await Promise.all([server.create(namespace), makeTenant(api, namespace)]);
  });

  const at = (name: string) => ({ name, namespace });
  const readAdmin = () => readKubeconfig(`${cluster.dataDir('n1')}/admin.kubeconfig`);
  const sync = (name = 'main'): Promise<string> => syncNow(api, at(name));
  const read = async (): Promise<GitRepository> =>
    (await api.get(gitRepositories, at('main'), signal)) ?? assert.fail();
  const valueOf = async (name: string) => (await api.get(configMaps, at(name), signal))?.data?.['value'];
  const waitForValue = (name: string, want: string | undefined): Promise<void> =>
    eventually(`${name} with ${String(want)}`, 10_000, async () => assert.equal(await valueOf(name), want));
  const editByHand = (name: string) =>
    api.mergePatch(
      configMaps,
      at(name),
      { data: { value: 'mine' } },
      { fieldManager: 'kubectl-edit' },
      signal,
    );
  const waitForEvent = (pattern: RegExp): Promise<void> =>
    eventually('Event', 10_000, async () => {
      const { items } = await api.list(events, { namespace }, signal);
      assert.match(
        items.map(({ reason, message }) => `${reason ?? ''}: ${message ?? ''}`).join('\n'),
        pattern,
      );
    });
  async function add(
    files: GitFiles,
    spec: Partial<GitRepository['spec']> = {},
    name = 'main',
  ): Promise<string> {
    await repository.commit(files, 'Begin');
    await api.create(gitRepositories, buildRepository(at(name), { url: repository.url, ...spec }), signal);
    return sync(name);
  }
  async function push(files: GitFiles): Promise<string> {
    await repository.commit(files);
    return sync();
  }
  async function change(spec: Partial<GitRepository['spec']>): Promise<string> {
    await api.mergePatch(gitRepositories, at('main'), { spec }, {}, signal);
    return sync();
  }

  it('holds a commit that would erase data until that commit is approved', async () => {
    const muster = (line: string) =>
      tryMuster(
        { kubectlEnv: { ...process.env, KUBECONFIG: `${cluster.dataDir('n1')}/admin.kubeconfig` } },
        [...line.split(' '), '-n', namespace],
        { input: JSON.stringify(buildConfigMap('a', '2')) },
      );
    await using webhook = await WebhookServer.start();
    const secret = {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: 'hook', namespace: 'muster-system' },
    };
    await api.create(secrets, { ...secret, stringData: { signingKey: 'k'.repeat(24) } }, signal);
    const notifier = build('Notifier', 'held', {});
    await api.create(
      notifiers,
      { ...notifier, spec: { url: webhook.url, secretName: 'hook', requestsPerMinute: 600 } },
      signal,
    );
    const volume = build('StorageVolume', 'data', { pool: 'local' });
    await add({ 'a.yaml': buildConfigMap('a'), 'v.yaml': volume }, { hold: 'DataLoss', prune: 'All' });
    assert.match(await push({ 'a.yaml': buildConfigMap('a', '2') }), /^Applied/);
    const planned = await muster('plan -f - --repository main');
    assert.deepEqual(
      [planned.code, /StorageVolume t\d+\/data +erase/.test(planned.stdout)],
      [5, true],
      planned.stderr,
    );

    const held = await push({ 'a.yaml': buildConfigMap('a', '3'), 'v.yaml': undefined });
    assert.match(
      held,
      /^CommitHeld: .* waits for approval \(change: 1, delete: 1, erase: 1\); \w{10} stays applied$/,
    );
    const first = (await read()).status?.held ?? assert.fail();
    assert.match(first.plan?.[0] ?? '', /^StorageVolume t\d+\/data: erase: /);
    await eventually('the notification', 10_000, () =>
      Promise.resolve().then(() =>
        assert.match(webhook.received.at(-1)?.body ?? '', /CommitHeld: .* waits for approval/),
      ),
    );
    await api.delete(notifiers, notifier.metadata, {}, signal);
    await editByHand('a');
    await waitForValue('a', '2');

    await push({ 'a.yaml': buildConfigMap('a', '4') });
    assert.match((await muster(`git approve main ${first.commit}`)).stderr, /holds \w{10}, not /);
    assert.match(await change({ approvedCommit: first.commit }), /^CommitHeld/);
    assert.notEqual(await api.get(storageVolumes, at('data'), signal), undefined);
    const approval =
      /muster (git approve main \w+)/.exec((await muster('git status main')).stdout)?.[1] ?? '';
    assert.match((await muster(approval)).stdout, /^applied /);
    assert.deepEqual([await valueOf('a'), (await read()).status?.held], ['4', undefined]);
    await eventually('the deletion', 10_000, async () =>
      assert.equal(await api.get(storageVolumes, at('data'), signal), undefined),
    );
  });

  it('plans a pull request with a role that can do nothing else, and learns no value of a Secret', async () => {
    const secret = (password: string, more = {}) => ({
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: 'login' },
      immutable: true,
      stringData: { password },
      ...more,
    });
    const volume = build('StorageVolume', 'data', { pool: 'local' });
    const key = await generateX25519Identity();
    await api.create(
      secrets,
      { apiVersion: 'v1', kind: 'Secret', metadata: at('age'), stringData: { 'a.agekey': key } },
      signal,
    );
    const encrypted = await encryptSecret(secret('right'), [await identityToRecipient(key)], Date.now());
    await add(
      { 'a.yaml': buildConfigMap('a'), 's.yaml': encrypted, 'v.yaml': volume },
      { prune: 'All', decryptionSecretName: 'age' },
    );
    await api.create(
      serviceAccounts,
      { apiVersion: 'v1', kind: 'ServiceAccount', metadata: at('ci') },
      signal,
    );
    const binding = bind('RoleBinding', 'muster:git-planner', { kind: 'ServiceAccount', ...at('ci') });
    await api.create(roleBindings, { ...binding, metadata: at('ci') } as RoleBinding, signal);
    const { server: address, ...admin } = readAdmin();
    const { caPem } = admin;
    const asAdmin = createTestClient(address, admin);
    const anonymous = createTestClient(address, { caPem });
    await using _ = { [Symbol.asyncDispose]: () => asAdmin.close().then(() => anonymous.close()) };
    const core = `/api/v1/namespaces/${namespace}`;
    const tokenRequest = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', spec: {} };
    const issued = await asAdmin.send('POST', `${core}/serviceaccounts/ci/token`, tokenRequest);
    const token = asText(valueAt(issued.body, ['status', 'token']));
    const kubeconfig = {
      'current-context': 'ci',
      clusters: [{ name: 'ci', cluster: { server: address, 'certificate-authority-data': btoa(caPem) } }],
      users: [{ name: 'ci', user: { token } }],
      contexts: [{ name: 'ci', context: { cluster: 'ci', user: 'ci' } }],
    };

    await using forge = await WebhookServer.start();
    const files = { '@all.yaml': buildConfigMap('a', '2'), 's.yaml': encrypted };
    const variables = {
      PLAN_KUBECONFIG: JSON.stringify(kubeconfig),
      NAMESPACE: namespace,
      REPOSITORY: 'main',
      ALLOW: 'disruption',
      GITHUB_API_URL: forge.url,
    };
    const steps = await runPlanWorkflow(files, variables);
    const built = await runPlanWorkflow(
      { ...files, 'kustomization.yaml': { resources: ['s.yaml'] } },
      variables,
    );
    assert.deepEqual(
      [...steps, ...built].map(({ code }) => code),
      [5, 0, 5, 0],
      JSON.stringify([steps, built]),
    );
    assert.match(
      asText(valueAt(JSON.parse(forge.received[0]?.body ?? ''), ['body'])),
      /^### Plan: data loss\n[^]*erase\*\* `StorageVolume[^]*Secrets are not compared[^]*`ConfigMap t\d+\/a` in `\S+@all.yaml/,
    );
    assert.equal(await valueOf('a'), '1');

    const send = (method: 'DELETE' | 'GET' | 'POST', path: string, body?: object) =>
      anonymous.send(method, path, body, { authorization: `Bearer ${token}` });
    const plan = (spec: object) =>
      send('POST', planPath, {
        apiVersion: plans.apiVersion,
        kind: plans.kind,
        spec: { namespace, ...spec },
      });
    const planFile = async (object: object) => {
      const changed = [{ file: 'f.yaml', text: JSON.stringify(object) }];
      const { body } = await plan({ repository: 'main', files: changed });
      // The deadline for undoing an erasure depends on the second in which the plan is made.
      return JSON.stringify(body).replaceAll(/until [\d:T-]+Z/g, 'until TIME');
    };
    assert.deepEqual(await planFile(secret('right')), await planFile(secret('wrong')));
    assert.deepEqual(await planFile(encrypted), await planFile(secret('wrong')));
    const asData = (guess: string) => secret('', { stringData: undefined, data: { password: btoa(guess) } });
    assert.deepEqual(await planFile(asData('right')), await planFile(asData('wrong')));
    assert.match(await planFile(buildConfigMap('a', '1', 'default')), /"Refused".*:git\\" cannot/);
    const changes = [{ action: 'Apply', object: buildConfigMap('a', '2') }];
    assert.match(JSON.stringify((await plan({ changes })).body), /"Refused".*:ci\\" cannot/);
    const refused = await Promise.all([
      plan({ repository: 'main', changes }),
      plan({ repository: 'main', namespace: 'default' }),
      send('GET', `${core}/secrets/login`),
      send('GET', `${core}/configmaps`),
      send('DELETE', `${core}/configmaps/a`),
      send('GET', resourcePath(gitRepositories, at('main'))),
      send('POST', `${core}/serviceaccounts/git/token`, tokenRequest),
    ]);
    assert.deepEqual(new Set(refused.map(({ code }) => code)), new Set([403]));
  });

  it("holds a commit that would violate an instance's mustSurvive requirement", async () => {
    await add({ 'a.yaml': buildConfigMap('a') }, { hold: 'DataLoss' });
    const db = build('Instance', 'db', { image: 'busybox', profiles: [], mustSurvive: {} });
    assert.match(await push({ 'a.yaml': buildConfigMap('a', '2'), 'db.yaml': db }), /^CommitHeld/);
    assert.match((await read()).status?.held?.plan?.join() ?? '', /db: .*it would not survive/);
    assert.notEqual(await valueOf('a'), '2');
  });

  it('applies, updates and prunes objects, and reports who changed what', async () => {
    const secret = (stringData: object) => ({
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: 's' },
      stringData,
    });
    const files = {
      'a.yaml': buildConfigMap('a'),
      'b.yaml': buildConfigMap('b'),
      's.yaml': secret({ x: 'x', y: 'y' }),
    };
    assert.match(await add(files), /^Applied: \w{10} "Begin" by "Ann <ann@example.com>"$/);
    assert.equal(readWaitStatus((await read()) as never), 'Current');
    await push({
      'a.yaml': buildConfigMap('a', '2'),
      'b.yaml': undefined,
      'c.yaml': buildConfigMap('c'),
      's.yaml': secret({ x: 'x' }),
    });
    assert.deepEqual([await valueOf('a'), await valueOf('b'), await valueOf('c')], ['2', undefined, '1']);
    assert.deepEqual((await api.get(secrets, at('s'), signal))?.data, { x: btoa('x') });
    await waitForEvent(
      /"Change it" by "Ann .*: created ConfigMap (t\d+)\/c; changed Secret \1\/s, ConfigMap \1\/a; deleted ConfigMap \1\/b/,
    );
    await waitForEvent(/Applied: GitRepository t\d+\/main, .* by "Ann .*: changed \.data\.value/);
  });

  it('changes nothing for a broken commit, reports the position, and keeps correcting drift', async () => {
    await add({ 'a.yaml': buildConfigMap('a'), 'b.yaml': buildConfigMap('b') });
    await repository.commit({ 'a.yaml': buildConfigMap('a', '2'), 'b.yaml': undefined });
    const cases = [
      ['a: 1\n\tb: 2', /z\.yaml:2: /],
      [
        `# one\n\n${JSON.stringify(build('Instance', 'web', { image: 'a', cpu: 1 }))}`,
        /z\.yaml:3: Instance t\d+\/web: unknown key "cpu" in spec/,
      ],
      [
        Buffer.from(JSON.stringify(buildConfigMap('z', '\u00e4')), 'latin1'),
        /z\.yaml:1: the text is not UTF-8/,
      ],
      [build('Instance', 'web', { image: 'a', running: 'yes' }), /z\.yaml:1: Instance .*running/],
      [build('Thing', 'x', {}), /Thing x: this cluster has no such kind/],
      [buildConfigMap('a'), /is already in a\.yaml/],
      [buildConfigMap('x', '1', 'default'), /User "system:serviceaccount:t\d+:git" cannot get .* "default"/],
      [bind('RoleBinding', 'cluster-admin', { kind: 'User', name: 'eve' }), /permissions not currently held/],
      [
        { apiVersion: 'v1', kind: 'Secret', metadata: { name: 's' }, data: { a: 'hunter2!' } },
        /^(?!.*hunter2).*Secret .* is invalid/,
      ],
    ] as const;
    for (const [content, message] of cases) {
      const said = await push({ 'z.yaml': content });
      assert.match(said, /^CommitRefused: .* stays applied$/);
      assert.match(said, message);
      assert.deepEqual([await valueOf('a'), await valueOf('b')], ['1', '1']);
    }
    await editByHand('a');
    await waitForValue('a', '1');
    assert.match(await push({ 'z.yaml': undefined }), /^Applied/);
    assert.deepEqual(
      [await valueOf('a'), await valueOf('b'), (await read()).status?.problems],
      ['2', undefined, undefined],
    );
  });

  it('reads UTF-16, and applies a file with a warning in an Event and a condition', async () => {
    const text =
      '\ufeffapiVersion: v1\r\nkind: ConfigMap\r\nmetadata: {name: a}\r\ndata: {value: 1.10}\r\n---\r\n{kind: List, items: [], metdata: {}}\r\n';
    assert.match(
      await add({ 'a.yaml': Buffer.from(text, 'utf16le'), 'b.yaml': buildConfigMap('b') }),
      /^Applied/,
    );
    assert.deepEqual([await valueOf('a'), await valueOf('b')], ['1.10', '1']);
    const warning = /a\.yaml:6: unknown key "metdata"; did you mean "metadata"/;
    await waitForEvent(warning);
    assert.match(findCondition((await read()).status, 'ManifestProblems')?.message ?? '', warning);
    await push({ 'a.yaml': buildConfigMap('a') });
    assert.equal(findCondition((await read()).status, 'ManifestProblems'), undefined);
  });

  it('refuses a commit with a misspelled key in metadata', async () => {
    assert.match(
      await add({
        'a.yaml': 'apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a, lables: {}}\ndata: {value: a}\n',
      }),
      /a\.yaml:3: ConfigMap t\d+\/a: unknown key "lables" in metadata; did you mean "labels"/,
    );
    assert.equal(await valueOf('a'), undefined);
  });

  it('applies a commit whose objects depend on each other', async () => {
    await api.create(
      clusterRoleBindings,
      bind('ClusterRoleBinding', 'cluster-admin', { kind: 'ServiceAccount', ...at('git') }) as never,
      signal,
    );
    const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
    await add({
      'a.yaml': buildConfigMap('a', '1', 'fresh'),
      'b.yaml': { apiVersion: 'example.com/v1', kind: 'Note', metadata: { name: 'b' } },
      'c.yaml': { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'fresh' } },
      'd.yaml': {
        apiVersion: 'apiextensions.k8s.io/v1',
        kind: 'CustomResourceDefinition',
        metadata: { name: 'notes.example.com' },
        spec: {
          group: 'example.com',
          scope: 'Namespaced',
          names: { kind: 'Note', plural: 'notes' },
          versions: [{ name: 'v1', served: true, storage: true, schema }],
        },
      },
    });
    await eventually('whole commit', 20_000, async () => assert.match(await sync(), /^Applied/));
    assert(
      await api.get(
        { apiVersion: 'example.com/v1', kind: 'Note', plural: 'notes', namespaced: true },
        at('b'),
        signal,
      ),
    );
  });

  it('lets a tenant with a quota bring a role with its binding, and a profile with its instance', async () => {
    const quota = {
      apiVersion: 'v1',
      kind: 'ResourceQuota',
      metadata: at('q'),
      spec: { hard: { cpu: '4' } },
    };
    await api.create(resourceQuotas, quota, signal);
    const said = await add({
      'a.yaml': build('Instance', 'web', { image: 'a', profiles: ['small'] }),
      'b.yaml': build('Profile', 'small', { resources: { cpus: 1 } }),
      'c.yaml': bind('RoleBinding', 'r', { kind: 'User', name: 'bob' }, 'Role'),
      'd.yaml': { apiVersion: `${rbac}/v1`, kind: 'Role', metadata: { name: 'r' } },
    });
    assert.match(said, /^Applied/);
  });

  it('prunes neither data nor an entire directory unless configured to', async () => {
    const keep = {
      ...buildConfigMap('keep'),
      metadata: { name: 'keep', annotations: { 'muster.dev/prune': 'never' } },
    };
    await add(
      {
        'x/a.yaml': buildConfigMap('a'),
        'x/k.yaml': keep,
        'x/i.yaml': build('Instance', 'web', { image: 'a' }),
      },
      { path: 'x' },
    );
    assert.match(await push({ x: undefined }), /^CommitRefused: .* x: the directory has no objects/);
    assert.equal(await valueOf('a'), '1');
    await change({ allowEmpty: true });
    assert.deepEqual(
      [await valueOf('a'), (await read()).status?.leftOver],
      [undefined, [`Instance ${namespace}/web`, `ConfigMap ${namespace}/keep`]],
    );
    assert.equal((await api.get(instances, at('web'), signal))?.metadata.deletionTimestamp, undefined);
    await change({ prune: 'All' });
    await eventually('end of the instance', 10_000, async () =>
      assert.equal(await api.get(instances, at('web'), signal), undefined),
    );
    assert.equal(await valueOf('keep'), '1');
  });

  it('restores objects that are changed, unlabelled or deleted, also while the Git server hangs', async () => {
    await add({
      'a.yaml': buildConfigMap('a'),
      'b.yaml': buildConfigMap('b'),
      'c.yaml': buildConfigMap('c'),
    });
    server.intercept = () => true;
    await api.mergePatch(gitRepositories, at('main'), { spec: { intervalSeconds: 5 } }, {}, signal);
    await editByHand('a');
    await waitForValue('a', '1');
    await api.delete(configMaps, at('b'), {}, signal);
    await api.mergePatch(
      configMaps,
      at('c'),
      { metadata: { labels: null }, data: { value: 'mine' } },
      {},
      signal,
    );
    await waitForValue('b', '1');
    await waitForValue('c', '1');
    await waitForEvent(
      /DriftHealed: ConfigMap t\d+\/a had \.data\.value changed by kubectl-edit; GitRepository .* has reverted it/,
    );
  });

  it('backs off from a contested field and an ephemeral instance, and names both writers', async () => {
    const muster = (line: string) =>
      tryMuster(
        { kubectlEnv: { ...process.env, KUBECONFIG: `${cluster.dataDir('n1')}/admin.kubeconfig` } },
        line.split(' '),
      );
    const patch = (name: string, data: object) =>
      api.mergePatch(configMaps, at(name), { data }, { fieldManager: 'kubectl-edit' }, signal);
    await add({
      'a.yaml': { ...buildConfigMap('a'), data: { value: '1', other: '1' } },
      'b.yaml': buildConfigMap('b'),
      'job.yaml': build('Instance', 'job', { image: 'a', ephemeral: true }),
    });
    await api.delete(instances, at('job'), {}, signal);
    await waitForEvent(/Contested: Instance t\d+\/job is ephemeral and stops soon/);
    assert.equal(await api.get(instances, at('job'), signal), undefined);
    for (let round = 0; round < 3; round += 1) {
      await editByHand('a');
      await waitForValue('a', '1');
    }
    await eventually('the next run', 20_000, async () => assert(await api.get(instances, at('job'), signal)));

    await Promise.all([patch('a', { value: 'mine', other: 'mine' }), editByHand('b')]);
    await waitForValue('b', '1');
    const repositoryNow = await eventually('the report', 10_000, async () => {
      const seen = await read();
      assert.equal(seen.status?.contested?.length, 2);
      return seen;
    });
    assert.deepEqual((await api.get(configMaps, at('a'), signal))?.data, { value: 'mine', other: '1' });
    const named =
      /ConfigMap t\d+\/a: kubectl-edit changes \.data\.value again each time GitRepository t\d+\/main reverts/;
    assert(isProblem(repositoryNow, Date.now()));
    assert.match(statusSummaryOf(repositoryNow).reason ?? '', named);
    const [status, doctor] = await Promise.all([muster(`git status main -n ${namespace}`), muster('doctor')]);
    assert.deepEqual([status.code, status.stdout.split(':')[0]], [1, 'Contested']);
    assert.match(status.stdout, named);
    assert.match(doctor.stdout, named);

    assert.match(await sync(), /^Applied/);
    assert.equal(await valueOf('a'), '1');
    const calm = (await read()).status;
    assert.deepEqual([calm?.contested, findCondition(calm, 'Contested')], [undefined, undefined]);
  });

  it('reports drift without correcting it if so configured, until a commit changes the directory', async () => {
    await add({ 'a.yaml': buildConfigMap('a'), 'b.yaml': buildConfigMap('b') }, { drift: 'Report' });
    await editByHand('a');
    await api.delete(configMaps, at('b'), {}, signal);
    const drift = [
      { object: `ConfigMap ${namespace}/a`, fields: ['.data.value'], managers: ['kubectl-edit'] },
      { object: `ConfigMap ${namespace}/b` },
    ];
    await eventually('report', 10_000, async () => assert.deepEqual((await read()).status?.drift, drift));
    await push({ README: 'no manifest' });
    assert.deepEqual([await valueOf('a'), await valueOf('b')], ['mine', undefined]);
    await push({ 'c.yaml': buildConfigMap('c') });
    assert.deepEqual(
      [await valueOf('a'), await valueOf('b'), (await read()).status?.drift],
      ['1', '1', undefined],
    );
    await waitForEvent(/changed \.data\.value, overruling kubectl-edit/);
  });

  it('leaves an object that two repositories define to the first repository, until that releases it', async () => {
    await add(
      { 'x/a.yaml': buildConfigMap('a'), 'x/b.yaml': buildConfigMap('b') },
      { path: 'x', prune: 'Nothing' },
    );
    const said = await add({ 'y/a.yaml': buildConfigMap('a', '2') }, { path: 'y' }, 'other');
    assert.match(said, /^CommitRefused: .* managed by GitRepository t\d+\/main/);
    await push({ 'x/a.yaml': undefined });
    await waitForValue('a', '2');
    await change({ prune: 'All' });
    assert.deepEqual([await valueOf('a'), (await read()).status?.leftOver], ['2', undefined]);
  });

  it('does nothing while it is suspended or its account is gone, and leaves only its objects when it is deleted', async () => {
    await add({ 'a.yaml': buildConfigMap('a') });
    assert.match(await change({ suspend: true }), /^Suspended/);
    await editByHand('a');
    await push({ 'b.yaml': buildConfigMap('b') });
    await api.delete(serviceAccounts, at('git'), {}, signal);
    assert.match(await change({ suspend: false }), /^Misconfigured: the ServiceAccount "git" does not exist/);
    assert.deepEqual([await valueOf('a'), await valueOf('b')], ['mine', undefined]);
    await makeTenant(api, namespace);
    await waitForValue('b', '1');
    const record = { namespace: 'muster-system', name: `manifests-git-${(await read()).metadata.uid ?? ''}` };
    const readRecords = async () =>
      [await api.get(secrets, record, signal), await api.get(configMaps, record, signal)].filter(Boolean);
    assert.equal((await readRecords()).length, 2);
    await api.delete(gitRepositories, at('main'), {}, signal);
    await eventually('end of its records', 10_000, async () => assert.deepEqual(await readRecords(), []));
    assert.equal(await valueOf('a'), '1');
  });

  it('gives no user access to a ServiceAccount or Secret that the user lacks', async () => {
    await add({ 'a.yaml': buildConfigMap('a') });
    const binding = { ...bind('RoleBinding', 'edit', { kind: 'User', name: 'eve' }), metadata: at('eve') };
    await api.create(roleBindings, binding as never, signal);
    const eve = createClusterApi({ ...readAdmin(), extraHeaders: { 'Impersonate-User': 'eve' } });
    try {
      const patch = (spec: object) => eve.mergePatch(gitRepositories, at('main'), { spec }, {}, signal);
      const lacking =
        /requires permission to create a token for the ServiceAccount "git", which user "eve" lacks/;
      await assert.rejects(
        eve.create(gitRepositories, buildRepository(at('own'), { url: server.url }), signal),
        lacking,
      );
      await assert.rejects(patch({ branch: 'eve' }), lacking);
      await patch({ suspend: true });
      const rules = [
        { apiGroups: [''], resources: ['serviceaccounts/token'], verbs: ['create'] },
        { apiGroups: ['muster.dev'], resources: ['gitrepositories'], verbs: ['patch'] },
      ];
      await api.delete(roleBindings, at('eve'), {}, signal);
      await api.create(
        { ...roleBindings, plural: 'roles' },
        { apiVersion: `${rbac}/v1`, kind: 'Role', metadata: at('r'), rules } as never,
        signal,
      );
      await api.create(
        roleBindings,
        { ...bind('RoleBinding', 'r', { kind: 'User', name: 'eve' }, 'Role'), metadata: at('r') } as never,
        signal,
      );
      await patch({ branch: 'eve' });
      await assert.rejects(patch({ secretName: 'key' }), /requires permission to read the Secret "key"/);
    } finally {
      await eve.close();
    }
  });

  it('fetches the repository only for a correctly signed webhook', async () => {
    await api.create(
      secrets,
      { apiVersion: 'v1', kind: 'Secret', metadata: at('hook'), stringData: { token: 'sesame' } },
      signal,
    );
    await add({ 'a.yaml': buildConfigMap('a') }, { webhookSecretName: 'hook', intervalSeconds: 3_600 });
    const { server: address, caPem } = readAdmin();
    const stranger = createTestClient(address, { caPem });
    const session = connect(address, { ca: caPem });
    const body = { commits: 'x'.repeat(200_000) };
    const sign = (key: string): string =>
      createHmac('sha256', key).update(JSON.stringify(body)).digest('hex');
    const post = async (headers: Record<string, string>, name = 'main') =>
      (await stranger.send('POST', `/muster/v1/git/${namespace}/${name}`, body, headers)).code;
    const listForms = (key: string): Record<string, string>[] => [
      { 'x-hub-signature-256': `sha256=${sign(key)}` },
      { 'x-gitea-signature': sign(key) },
      { 'x-gitlab-token': key },
    ];
    try {
      const before = (await read()).metadata.resourceVersion;
      for (const headers of [{}, ...listForms('wrong'), ...listForms('')])
        assert.equal(await post(headers), 403);
      assert.equal(await post({ 'x-gitlab-token': 'sesame' }, 'nope'), 403);
      assert.equal((await read()).metadata.resourceVersion, before);
      for (const [index, headers] of listForms('sesame').entries()) {
        await repository.commit({ 'a.yaml': buildConfigMap('a', `hook-${index}`) });
        assert.equal(await post(headers), 202);
        await waitForValue('a', `hook-${index}`);
      }
      // Forges that are written in Go speak HTTP/2.
      const headers = {
        ':method': 'POST',
        ':path': `/muster/v1/git/${namespace}/main`,
        'x-gitea-signature': sign('sesame'),
      };
      const answered = once(session.request(headers).end(JSON.stringify(body)).resume(), 'response');
      assert.partialDeepStrictEqual((await answered)[0], { ':status': 202 });
    } finally {
      session.destroy();
      await stranger.close();
    }
  });

  describe('a Git sync write that would erase data', () => {
    const volume = build('StorageVolume', 'data', { pool: 'local' });
    const set = (replicas: number) =>
      build('InstanceSet', 'web', {
        replicas,
        updateStrategy: { type: 'Replace' },
        template: { spec: { image: 'a' } },
      });
    const fail: GitServer['intercept'] = (_, response) => Boolean(response.writeHead(503).end());
    const readDrifted = async () => findCondition((await read()).status, 'Drifted');
    const waitForWithheld = (pattern: RegExp): Promise<void> =>
      eventually('the withheld write', 10_000, async () =>
        assert.match((await readDrifted())?.message ?? '', pattern),
      );
    const uidOfReplica = async () => (await api.get(instances, at('web-1'), signal))?.metadata.uid;
    const readReplicas = async () => (await api.get(instanceSets, at('web'), signal))?.spec.replicas;
    const scale = (replicas: number) =>
      api.mergePatch(instanceSets, at('web'), { spec: { replicas } }, {}, signal);

    /** Scales to 2 without a revert, and gives the replica a disk. Returns its UID. */
    async function scaleWhileSuspended(
      spec: Partial<GitRepository['spec']> = {},
    ): Promise<string | undefined> {
      await add({ 'x/s.yaml': set(1), 'x/a.yaml': buildConfigMap('a') }, { path: 'x', ...spec });
      await change({ suspend: true });
      await scale(2);
      await editByHand('a');
      await eventually('the replica', 10_000, () =>
        api.mergePatch(
          instances,
          at('web-1'),
          { status: { member: 'n1' } },
          { subresource: 'status' },
          signal,
        ),
      );
      return uidOfReplica();
    }

    it('is not sent after a resume if the newest commit matches the cluster', async () => {
      const uid = await scaleWhileSuspended();
      await repository.commit({ 'x/s.yaml': set(2) });
      assert.match(await change({ suspend: false }), /^Applied/);
      assert.deepEqual([await uidOfReplica(), await valueOf('a')], [uid, '1']);
    });

    it('waits while the Git server is down or the newest commit is refused, and blocks no other write', async () => {
      const uid = await scaleWhileSuspended();
      server.intercept = fail;
      assert.match(await change({ suspend: false }), /^FetchFailed/);
      await waitForWithheld(/^InstanceSet t\d+\/web is not .*web-1: erase.* the fetch has failed$/);
      await waitForEvent(/ErasureWithheld: InstanceSet/);
      assert.equal(await valueOf('a'), '1');
      await repository.commit({ 'x/z.yaml': 'broken: [' });
      server.intercept = undefined;
      assert.match(await sync(), /^CommitRefused/);
      await waitForWithheld(/the commit is not the newest$/);
      assert.match(await change({ branch: 'gone' }), /^(?!Applied)/);
      assert.deepEqual([await uidOfReplica(), await readReplicas()], [uid, 2]);

      await repository.commit({ 'x/z.yaml': undefined });
      await api.mergePatch(gitRepositories, at('main'), { spec: { branch: null } }, {}, signal);
      assert.match(await sync(), /^Applied/);
      assert.deepEqual([await readReplicas(), (await readDrifted())?.status], [1, 'False']);
    });

    it('waits for a Git fetch that starts after the object was changed manually', async () => {
      await add({ 's.yaml': set(1) }, { intervalSeconds: 3_600 });
      const { id } = (await read()).status?.applied ?? assert.fail();
      await repository.commit({ 's.yaml': set(2) });
      await scale(2);
      await eventually('the commit', 10_000, async () =>
        assert.notEqual((await read()).status?.applied?.id, id),
      );
      const { items } = await api.list(events, { namespace }, signal);
      assert.deepEqual(
        items.filter(
          ({ reason, message = '' }) => reason === 'DriftHealed' && message.startsWith('InstanceSet'),
        ),
        [],
      );
    });

    it('waits under a hold policy until a commit that contains the write is approved', async () => {
      const uid = await scaleWhileSuspended({ hold: 'Disruption' });
      assert.match(await change({ suspend: false }), /^Applied/);
      await waitForWithheld(/spec.hold forbids that; commit the change, or undo it by hand$/);
      const kubectlEnv = { ...process.env, KUBECONFIG: `${cluster.dataDir('n1')}/admin.kubeconfig` };
      const { code, stdout } = await tryMuster({ kubectlEnv }, ['git', 'status', 'main', '-n', namespace]);
      assert.deepEqual([code, /Withheld:\n {2}InstanceSet/.test(stdout)], [1, true], stdout);
      assert.match(await push({ README: 'no manifest' }), /^CommitHeld/);
      assert.deepEqual([await uidOfReplica(), await valueOf('a')], [uid, '1']);
      assert.match(await change({ approvedCommit: (await read()).status?.held?.commit }), /^Applied/);
      assert.equal(await readReplicas(), 1);
    });

    it('is not pruned from a commit that may be outdated', async () => {
      await add({ 'a.yaml': buildConfigMap('a'), 'v.yaml': volume });
      await push({ 'v.yaml': undefined });
      server.intercept = fail;
      await change({ prune: 'All' });
      await waitForWithheld(/^StorageVolume t\d+\/data is not pruned/);
      await repository.commit({ 'v.yaml': volume });
      const { uid } = (await api.get(storageVolumes, at('data'), signal))?.metadata ?? assert.fail();
      server.intercept = undefined;
      assert.match(await sync(), /^Applied/);
      const { metadata } = (await api.get(storageVolumes, at('data'), signal)) ?? assert.fail();
      assert.deepEqual([metadata.uid, metadata.deletionTimestamp], [uid, undefined]);
    });

    it('is not sent by a new leader, which reverts no drift until the Git fetch after a resume has finished', async function () {
      this.timeout(120_000);
      const uid = await scaleWhileSuspended();
      await repository.commit({ 'x/s.yaml': set(2), 'x/a.yaml': buildConfigMap('a', 'mine') });
      const waiting: ServerResponse[] = [];
      server.intercept = (request, response) =>
        request.url?.includes(`/${namespace}`) === true && waiting.push(response) > 0;
      const waitForFetch = (number: number) =>
        eventually('the fetch', 60_000, () => Promise.resolve().then(() => assert(waiting.length >= number)));
      await api.mergePatch(gitRepositories, at('main'), { spec: { suspend: false } }, {}, signal);
      await waitForFetch(1);
      await cluster.stop('n1');
      await cluster.start('n1', [], 'sim');
      api = cluster.api('n1');
      await waitForFetch(2);
      assert.deepEqual(
        [await valueOf('a'), await uidOfReplica(), (await readDrifted())?.status],
        ['mine', uid, 'Unknown'],
      );
      server.intercept = undefined;
      for (const response of waiting) response.writeHead(503).end();
      await eventually('the commit', 20_000, async () => assert.match(await sync(), /^Applied/));
      assert.equal(await uidOfReplica(), uid);
    });
  });

  it('corrects drift from the last good commit after a restart, although the repository is gone', async () => {
    await add({ 'a.yaml': buildConfigMap('a') });
    await push({ 'a.yaml': 'broken: [' });
    server.intercept = (_, response) => Boolean(response.writeHead(404).end());
    await cluster.stop('n1');
    await cluster.start('n1', [], 'sim');
    api = cluster.api('n1');
    await eventually('change', 20_000, () => editByHand('a'));
    await waitForValue('a', '1');
    assert.match(await sync(), /^FetchFailed: .*not found; \w{10} stays applied$/);
  });
});
