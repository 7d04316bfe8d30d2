import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { secrets } from '../../../src/api/builtin.ts';
import { restoredByAnnotation, restoreUserExtraKey } from '../../../src/api/cluster/backup.ts';
import { buildIndex } from '../../../src/api/formats/export-index.ts';
import type { BackupRestore } from '../../../src/api/generated/backup-restore.ts';
import {
  backupRestores,
  images,
  instances,
  instanceSets,
  snapshots,
} from '../../../src/api/generated/resources.ts';
import type { KubernetesObject, ObjectMeta } from '../../../src/api/meta.ts';
import { controllersGroup } from '../../../src/api/names.ts';
import type { Resource } from '../../../src/api/resource.ts';
import { parseEntry } from '../../../src/apiserver/audit/audit-entry.ts';
import type { User } from '../../../src/apiserver/authn/user.ts';
import { createWithRestoreMarker, type RestoreJob } from '../../../src/restore/restore-job.ts';
import { undoRestore } from '../../../src/restore/undo-restore.ts';
import type { Client } from '../../../src/restore/client.ts';
import { planImport } from '../../../src/restore/plan/plan-import.ts';
import { createClusterApi } from '../../../src/runtime/create-cluster-api.ts';
import { createTestClient } from '../../support/apiserver/api-client.ts';
import { type TestApiServer, startTestApiServer } from '../../support/apiserver/api-server.ts';
import { neverAborted as signal } from '../../support/build-objects.ts';
import { eventually } from '../../support/eventually.ts';

type AnyResource = Resource<KubernetesObject>;

const namespace = 'default';
const image = 'busybox';
const protectedSpec = { image, security: { protectedFromDeletion: true } };

describe('apiserver: labels and annotations that controllers act on', () => {
  const directory = mkdtempSync(join(tmpdir(), 'muster-marks-'));
  const logPath = join(directory, 'audit.log');
  const clients = new DisposableStack();
  let server: TestApiServer;
  /** `dev` may do everything in the namespace but delete, and `owner` may delete too. */
  let [admin, controller, dev, owner] = [] as unknown as [Client, Client, Client, Client]; // set in `before`

  function connect(user: User): Client {
    const endpoint = {
      server: server.url,
      caPem: '',
      connectInside: () => server.server.connectInside(user),
    };
    const clusterApi = clients.use(createClusterApi(endpoint));
    return { clusterApi, endpoint, namespace, signal, lasting: signal };
  }
  const build = (
    { apiVersion, kind }: AnyResource,
    name: string,
    spec?: object,
    more: Partial<ObjectMeta> = {},
  ) => ({
    apiVersion,
    kind,
    metadata: { namespace, name, ...more },
    ...(spec && { spec }),
  });
  const create = ({ clusterApi }: Client, ...what: Parameters<typeof build>) =>
    clusterApi.create(what[0], build(...what), signal);
  const patch = ({ clusterApi }: Client, resource: AnyResource, name: string, change: object) =>
    clusterApi.mergePatch(resource, { namespace, name }, change, {}, signal);
  const exists = async (resource: AnyResource, name: string) =>
    (await admin.clusterApi.get(resource, { namespace, name }, signal)) !== undefined;
  const untilDeletedBy = (name: string, users: readonly string[]) =>
    eventually(`the deletion of ${name} in the log`, 10_000, async () => {
      const entries = (await readFile(logPath, 'utf8')).split('\n').map((line) => parseEntry(line, ''));
      const own = entries.filter((one) => one?.verb === 'delete' && one.name === name && one.code === 200);
      assert.deepEqual(
        own.map((one) => one?.user),
        users,
      );
    });
  const referTo = ({ apiVersion, kind, metadata: { name, uid = '' } }: KubernetesObject) => ({
    ownerReferences: [{ apiVersion, kind, name, uid }],
  });

  before(async () => {
    server = await startTestApiServer({ audit: { path: logPath, maxBytes: 10_000_000, maxBackups: 1 } });
    const api = createTestClient(server.url, server.adminTls);
    const rbac = `/apis/rbac.authorization.k8s.io/v1/namespaces/${namespace}`;
    for (const [name, verbs] of Object.entries({ dev: ['get', 'list', 'create', 'patch'], owner: ['*'] })) {
      const metadata = { name };
      await api.send('POST', `${rbac}/roles`, {
        metadata,
        rules: [{ apiGroups: ['*'], resources: ['*'], verbs }],
      });
      const binding = { metadata, roleRef: { kind: 'Role', name }, subjects: [{ kind: 'User', name }] };
      await api.send('POST', `${rbac}/rolebindings`, binding);
    }
    await api.close();
    admin = connect({ name: 'admin', groups: ['system:masters'] });
    controller = connect({ name: 'system:controller', groups: [controllersGroup] });
    dev = connect({ name: 'dev', groups: [] });
    owner = connect({ name: 'owner', groups: [] });
  });
  after(async () => {
    clients.dispose();
    await server.close();
    rmSync(directory, { recursive: true, force: true });
  });

  it('undoes only what a restore has created, and logs that under its requester', async () => {
    const spec = { backup: '20260101T000000Z', of: { kind: 'Namespace', namespace } };
    const wanted = { ...build(backupRestores, 'back', spec), metadata: { name: 'back' } };
    const restore = (await admin.clusterApi.create<KubernetesObject>(
      backupRestores,
      wanted,
      signal,
    )) as BackupRestore;
    const user = connect({ name: 'dev', groups: [], extra: { [restoreUserExtraKey]: ['true'] } });
    const job: RestoreJob = {
      restore,
      user,
      own: { ...controller, requestedBy: 'dev' },
      report: () => Promise.resolve(),
      whileIdle: (wait) => wait(),
    };
    await createWithRestoreMarker<KubernetesObject>(
      job,
      instances,
      build(instances, 'restored', protectedSpec),
    );
    await create(owner, instances, 'keep', protectedSpec);
    await create(owner, secrets, 'keep');
    const metadata = { annotations: { [restoredByAnnotation]: restore.metadata.uid ?? '' } };
    for (const who of [dev, owner]) {
      for (const resource of [instances, secrets])
        await assert.rejects(patch(who, resource, 'keep', { metadata }), /restored-by is set by the cluster/);
      await assert.rejects(create(who, instances, 'new', protectedSpec, metadata), /is set by the cluster/);
      await patch(who, instances, 'restored', { metadata, spec: { description: 'the mark is unchanged' } });
    }
    await undoRestore(job, []);
    const left = [exists(instances, 'restored'), exists(instances, 'keep'), exists(secrets, 'keep')];
    assert.deepEqual(await Promise.all(left), [false, true, true]);
    await untilDeletedBy('restored', ['dev']);
  });

  it('creates an object from a saved manifest that has controller labels and annotations', async () => {
    const annotations = Object.fromEntries(
      ['restored-by', 'created-by-operation', 'replica-of'].map((key) => [
        `muster.dev/${key}`,
        crypto.randomUUID(),
      ]),
    );
    await create(
      dev,
      instances,
      'saved',
      { image },
      { annotations, labels: { 'muster.dev/instance-set': 'db' } },
    );
  });

  const label = (key: string, value: string | null) => ({
    metadata: { labels: { [`muster.dev/${key}`]: value } },
  });
  const note = (key: string, value: string | null) => ({
    metadata: { annotations: { [`muster.dev/${key}`]: value } },
  });
  const specs = new Map<AnyResource, object>([
    [instances, { image }],
    [snapshots, { of: { kind: 'Instance', name: 'web' }, expiresAt: '2100-01-01T00:00:00Z' }],
    [images, { source: { file: 'a.tar', member: 'n1' } }],
  ]);
  const cases = [
    [instances, note('created-by-operation', 'uid'), []],
    [instances, note('replicated-at', '2100-01-01T00:00:00Z'), []],
    [snapshots, note('former-spec', '{}'), []],
    [snapshots, note('taken-for', 'rome'), []],
    [snapshots, label('transfer', '0123456789ab'), []],
    [snapshots, label('rollout-of', 'db'), []],
    [instances, label('instance-set', 'db'), ['owner']],
    [instances, label('template-hash', 'other'), ['owner']],
    [instances, label('template-hash', null), ['owner']],
    [instances, note('prune', 'always'), ['owner']],
    [instances, note('prune', null), ['owner']],
    [instances, { spec: { ephemeral: true } }, ['owner']],
    [instances, { spec: { hold: '0123456789ab' } }, ['owner']],
    [snapshots, { spec: { expiresAt: '2020-01-01T00:00:00Z' } }, ['owner']],
    [images, { spec: { expiresAt: '2020-01-01T00:00:00Z' } }, ['owner']],
    [images, { spec: { cached: true } }, ['owner']],
    [snapshots, { spec: { expiresAt: '2101-01-01T00:00:00Z' } }, ['dev', 'owner']],
    [instances, note('force-stop', '1@now'), ['dev', 'owner']],
  ] as const;
  for (const [index, [resource, change, allowed]] of cases.entries())
    it(`allows ${JSON.stringify(change)} on ${resource.plural} to ${['admin', ...allowed].join(', ')}`, async () => {
      const marks = {
        labels: { 'muster.dev/template-hash': 'a' },
        annotations: { 'muster.dev/prune': 'never' },
      };
      const passed = [];
      for (const [user, who] of Object.entries({ admin, dev, owner })) {
        await create(owner, resource, `${user}-${index}`, specs.get(resource), marks);
        const outcome = await patch(who, resource, `${user}-${index}`, change).catch(
          (error: unknown) => error,
        );
        if (outcome instanceof Error) assert.match(outcome.message, /set by the cluster|may not delete it/);
        else passed.push(user);
      }
      assert.deepEqual(passed, ['admin', ...allowed]);
    });

  it('lets no user create a snapshot that a rollout or a Transfer would mistake for its own', async () => {
    for (const key of ['rollout-of', 'transfer', 'overwritten'])
      await assert.rejects(
        create(owner, snapshots, 'early', specs.get(snapshots), label(key, 'a').metadata as ObjectMeta),
        /is set by the cluster/,
      );
  });

  it("garbage-collects the siblings of a protected instance, and audits that under the owner's deleter", async () => {
    const root = await create(owner, secrets, 'root');
    await create(owner, instances, 'a-protected', protectedSpec, referTo(root));
    const child = await create(owner, instances, 'child', { image }, referTo(root));
    await create(owner, secrets, 'grandchild', undefined, referTo(child));
    await owner.clusterApi.delete(secrets, root.metadata, {}, signal);
    await eventually('the garbage', 10_000, async () =>
      assert.equal(await exists(secrets, 'grandchild'), false),
    );
    assert.equal(await exists(instances, 'a-protected'), true);
    for (const name of ['root', 'child', 'grandchild']) await untilDeletedBy(name, ['owner']);
    await untilDeletedBy('a-protected', []);
  });

  it('attributes the deletion of a dependent with two owners to the deletion of the last owner', async () => {
    const first = await create(owner, secrets, 'first');
    const last = await create(owner, secrets, 'last');
    const ownerReferences = [first, last].flatMap((one) => referTo(one).ownerReferences);
    await create(owner, secrets, 'shared', undefined, { ownerReferences });
    await admin.clusterApi.delete(secrets, first.metadata, {}, signal);
    await eventually('the remaining owner', 10_000, async () => {
      const shared = await admin.clusterApi.get(secrets, { namespace, name: 'shared' }, signal);
      assert.equal(shared?.metadata.ownerReferences?.length, 1);
    });
    await owner.clusterApi.delete(secrets, last.metadata, {}, signal);
    await untilDeletedBy('shared', ['owner']);
  });

  it('lets only a controller attribute a request to another user', async () => {
    const { metadata } = await create(owner, secrets, 'mine');
    await owner.clusterApi.delete(secrets, metadata, { requestedBy: 'dev' }, signal);
    await untilDeletedBy('mine', ['owner']);
  });

  it('records the user who last changed the spec of a set', async () => {
    const read = async () =>
      (await admin.clusterApi.get(instanceSets, { namespace, name: 'db' }, signal))?.status;
    await create(owner, instanceSets, 'db', { replicas: 2, template: { spec: { image } } });
    await patch(dev, instanceSets, 'db', { spec: { replicas: 1 } });
    await patch(owner, instanceSets, 'db', {
      metadata: { labels: { a: 'b' } },
      status: { requestedBy: 'admin' },
    });
    assert.equal((await read())?.requestedBy, 'dev');
  });

  it('drops restore, rebuild, rename and hold requests on import, also from a prepared file', async () => {
    const content = { createdAt: '', disk: { digest: '', metadataBytes: 0 }, snapshots: [] };
    const marks = { labels: { 'muster.dev/instance-set': 'db', app: 'db' } };
    const requests = { restore: { snapshot: 'other.a' }, hold: '0123456789ab' };
    const instance = {
      name: 'imported',
      ...marks,
      spec: { image, renamedFrom: 'saved', rebuild: 'a', ...requests },
    };
    const plan = await planImport(
      owner,
      { kind: 'Instance', isPrepared: true },
      buildIndex({ ...content, instance }),
    );
    assert.deepEqual(
      [JSON.stringify(plan.subject.spec), plan.subject.metadata.labels, plan.notes.length],
      [JSON.stringify({ image }), { app: 'db' }, 4],
    );
    const volume = { name: 'imported', spec: { pool: 'local', volumeName: 'other', ...requests } };
    const order = { kind: 'StorageVolume', isPrepared: true } as const;
    const { subject } = await planImport(owner, order, buildIndex({ ...content, volume }));
    assert.equal(JSON.stringify(subject.spec), '{"pool":"local"}');
  });
});
