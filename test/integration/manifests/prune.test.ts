import assert from 'node:assert/strict';
import { cp, mkdtempDisposable, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';

import { findCondition, isTrue } from '../../../src/api/conditions.ts';
import { instances, members, networks, storageVolumes } from '../../../src/api/generated/resources.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import type { Plan } from '../../../src/api/plan.ts';
import { neverAborted } from '../../support/build-objects.ts';
import { createClient, succeed } from '../../support/clients/run-kubectl.ts';
import { eventually } from '../../support/eventually.ts';
import { GitSite, type SiteRepository } from '../../support/members/git-site.ts';
import { listEffects } from '../../support/plan.ts';

const rbac = 'rbac.authorization.k8s.io';

describe('manifests: pruning', function () {
  this.timeout(60_000);
  const opened = new AsyncDisposableStack();
  let site: GitSite;
  let directory: string;
  let repository: SiteRepository;
  let namespace: string;
  let count = 0;

  function build(type: string, name: string, body: object = {}, metadata: object = {}): KubernetesObject {
    const [kind = '', apiVersion = 'muster.dev/v1alpha1'] = type.split(' ');
    return { apiVersion, kind, metadata: { name, namespace, ...metadata }, ...body };
  }
  const buildGlobal = (type: string, name: string, body: object = {}) => ({
    ...build(type, name, body),
    metadata: { name },
  });
  const buildInstance = (name: string, spec: object = {}, metadata: object = {}) =>
    build(
      'Instance',
      name,
      {
        spec: {
          image: 'busybox',
          devices: { root: { type: 'disk', disk: { path: '/', pool: 'local' } } },
          profiles: [],
          ...spec,
        },
      },
      metadata,
    );
  const buildProfile = (spec: object = {}) => build('Profile', 'base', { spec });
  const buildBinding = (name: string, subject: object = { kind: 'User', name: 'leaver' }) =>
    build(`RoleBinding ${rbac}/v1`, name, {
      roleRef: { apiGroup: rbac, kind: 'ClusterRole', name: 'view' },
      subjects: [subject],
    });
  const buildQuota = () => build('ResourceQuota v1', 'team', { spec: { hard: { 'count/configmaps': '5' } } });
  const asFiles = (objects: readonly KubernetesObject[], isPresent: boolean) =>
    Object.fromEntries(
      objects.map((one) => [`${one.kind}-${one.metadata.name}.yaml`, isPresent ? one : undefined]),
    );
  const add = (...objects: KubernetesObject[]) => repository.push(asFiles(objects, true));
  const remove = (...objects: KubernetesObject[]) => repository.push(asFiles(objects, false));
  const readReasons = async () =>
    ((await repository.read()).leftOverReasons ?? []).map(({ object, message }) =>
      `${object}: ${message}`.replaceAll(`${namespace}/`, ''),
    );
  const untilReady = (name: string) =>
    eventually(name, 20_000, async () => {
      const { status } = (await site.api.get(instances, { name, namespace }, neverAborted)) ?? {};
      assert(isTrue(status, 'Ready'), JSON.stringify(status?.conditions));
    });
  const isLasting = async (object: KubernetesObject): Promise<boolean> => {
    const live = await site.get(object);
    return live !== undefined && live.metadata.deletionTimestamp === undefined;
  };
  const kubectl = (...args: string[]) =>
    succeed(createClient('kubectl', site.daemons.root, ['--kubeconfig', site.kubeconfig]), args);
  async function plan(flags: string, ...objects: KubernetesObject[]): Promise<Plan> {
    const input = objects.map((one) => JSON.stringify(one)).join('\n---\n');
    return JSON.parse(
      (await site.muster(`plan -f - -o json -n ${namespace} ${flags}`, input)).stdout,
    ) as Plan;
  }
  async function begin(...[role, spec]: [Parameters<GitSite['addRepository']>[1], object?]): Promise<void> {
    namespace = `t${(count += 1)}`;
    repository = await site.addRepository(namespace, role, spec);
    const imports = path.join(site.daemons.dataDir('n1'), 'import');
    await cp(path.join(imports, 'default'), path.join(imports, namespace), { recursive: true });
    await site.create(
      build('Image', 'busybox', { spec: { source: { file: 'busybox.tar.xz', member: 'n1' } } }),
    );
  }

  before(async () => {
    directory = opened.use(await mkdtempDisposable(path.join(tmpdir(), 'muster-prune-'))).path;
    site = opened.use(await GitSite.start([directory]));
  });
  after(() => opened.disposeAsync());

  it('keeps what a leftover instance uses or is selected by, as planned, and prunes that once the instance is gone', async () => {
    await begin('admin');
    const other = build('ConfigMap v1', 'other');
    const instance = buildInstance('web', { profiles: ['base'] }, { labels: { app: 'web' } });
    const used = [
      buildProfile({ envFrom: [{ secretRef: { name: 'login' } }] }),
      build('NetworkACL', 'closed', {
        spec: { instanceSelector: { matchLabels: { app: 'web' } }, ingress: { rules: [] } },
      }),
      build('Secret v1', 'login', { stringData: { WORD: 'example' } }),
    ];
    await add(other, instance, ...used);
    await untilReady('web');
    const planned = await plan('--repository main', other);
    await remove(instance, ...used);
    const reasons = [
      'Instance web: a revert would not bring back its root disk and addresses',
      'Profile base: Instance web uses it',
      'NetworkACL closed: it applies to Instance web',
      'Secret login: Profile base uses it',
    ];
    assert.deepEqual(await readReasons(), reasons);
    const warnings = planned.warnings.map((one) =>
      one.replaceAll(`${namespace}/`, '').replace(' is left over', ''),
    );
    assert.deepEqual([planned.level, warnings], ['none', reasons]);
    assert.match(
      (await site.muster(`git status main -n ${namespace}`)).stdout,
      /Profile t\d+\/base: Instance t\d+\/web uses it/,
    );
    await site.delete(instance);
    await repository.sync();
    await site.untilGone(...used);
  });

  it('prunes a profile in the commit that removes its last use, and plans that', async () => {
    await begin('admin', { hold: 'Disruption' });
    await add(buildProfile(), buildInstance('web', { profiles: ['base'] }));
    await untilReady('web');
    assert.deepEqual(listEffects(await plan('--repository main', buildInstance('web'))), [
      'Instance web: Change',
      'Profile base: Delete',
    ]);
    assert.match(
      await repository.push({
        ...asFiles([buildProfile()], false),
        ...asFiles([buildInstance('web')], true),
      }),
      /^Applied/,
    );
    await site.untilGone(buildProfile());
  });

  it('deletes what leaves together in order, and keeps what an undeletable instance uses', async () => {
    await begin('admin', { prune: 'All', hold: 'None' });
    const stuck = buildInstance('web', { profiles: ['base'] }, { finalizers: ['example.com/hold'] });
    const secret = build('Secret v1', 'login');
    const guarded = buildInstance('db', {
      security: { protectedFromDeletion: true },
      envFrom: [{ secretRef: { name: 'login' } }],
    });
    const objects = [stuck, buildProfile(), guarded, secret, buildBinding('leaver')];
    await add(...objects);
    await Promise.all(['web', 'db'].map(untilReady));
    await remove(...objects);
    assert.deepEqual(await readReasons(), [
      'Instance db: its deletion has failed',
      'Profile base: it is deleted once Instance web is gone',
      'Secret login: Instance db uses it',
    ]);
    assert.deepEqual(
      [await isLasting(buildProfile()), await site.get(buildBinding('leaver'))],
      [true, undefined],
    );
    await kubectl(
      'patch',
      'instance/web',
      '-n',
      namespace,
      '--type=json',
      '-p',
      '[{"op":"remove","path":"/metadata/finalizers/0"}]',
    );
    await kubectl(
      'patch',
      'instance/db',
      '-n',
      namespace,
      '--type=merge',
      '-p',
      '{"spec":{"security":null}}',
    );
    await repository.sync();
    await site.untilGone(...objects);
  });

  it('keeps an object that owns a disk, also through another, and holds its deletion under All', async () => {
    await begin('cluster-admin', { hold: 'DataLoss' });
    const schema = { openAPIV3Schema: { type: 'object' } };
    const names = { kind: 'Box', plural: 'boxes' };
    const spec = {
      group: 'example.com',
      scope: 'Namespaced',
      names,
      versions: [{ name: 'v1', served: true, storage: true, schema }],
    };
    await site.create(
      buildGlobal('CustomResourceDefinition apiextensions.k8s.io/v1', 'boxes.example.com', { spec }),
    );
    const outer = build('Box example.com/v1', 'outer');
    await eventually('the kind', 10_000, () => site.get(outer));
    await add(outer);
    const ownedBy = (owner: KubernetesObject | undefined) => ({
      ownerReferences: [
        {
          apiVersion: owner?.apiVersion,
          kind: owner?.kind,
          name: owner?.metadata.name,
          uid: owner?.metadata.uid,
        },
      ],
    });
    const inner = await site.create(build('Box example.com/v1', 'inner', {}, ownedBy(await site.get(outer))));
    await site.create(buildInstance('box', {}, ownedBy(inner)));
    await untilReady('box');
    assert.match(await remove(outer), /^Applied/);
    assert.deepEqual(await readReasons(), [
      'Box outer: Instance box would be deleted with it, and a revert would not bring that back',
    ]);
    await add(outer);
    await repository.change({ prune: 'All' });
    assert.match(await remove(outer), /^CommitHeld.*erase: 1/);
  });

  it('holds a commit whose erasure would follow only once nothing relies on the volume', async () => {
    await begin('admin', { prune: 'All', hold: 'DataLoss' });
    const volume = build('StorageVolume', 'data', { spec: { pool: 'local' } });
    await add(volume);
    await site.create(
      buildProfile({ devices: { data: { type: 'disk', disk: { volume: 'data', path: '/srv' } } } }),
    );
    assert.match(await remove(volume), /^CommitHeld.*\(erase: 1\)/);
  });

  it('keeps a Secret with a key that is not in Git, a displaced subnet, and the access of the repository', async () => {
    await begin('cluster-admin');
    const secret = build('Secret v1', 'login', { stringData: { user: 'ann' } });
    const network = buildGlobal('Network', 'moved', {
      spec: { type: 'bridge', ipv4: { address: '10.77.1.1/24' } },
    });
    const binding = buildBinding('own', { kind: 'ServiceAccount', name: 'git', namespace });
    await add(secret, network, binding);
    await eventually('the subnet', 10_000, async () =>
      assert((await site.api.get(networks, network.metadata, neverAborted))?.status?.ipv4Address),
    );
    await add(buildGlobal('Network', 'moved', { spec: { type: 'bridge' } }));
    await kubectl('patch', 'secret/login', '-n', namespace, '-p', '{"stringData":{"password":"example"}}');
    await remove(secret, network, binding);
    assert.deepEqual(await readReasons(), [
      'Network moved: a revert would not bring back the subnet that was chosen for it',
      'Secret login: a revert would not bring back the keys that its manifest does not set',
      'RoleBinding own: the repository could not apply a revert without it',
    ]);
    await repository.change({ prune: 'All' });
    await site.untilGone(secret, network, binding);
  });

  it('revokes the other subjects of the binding that the repository needs, and applies the revert', async () => {
    await begin('admin');
    const account = { kind: 'ServiceAccount', name: 'git', namespace };
    const user = { apiGroup: rbac, kind: 'User', name: 'leaver' };
    const binding = { ...buildBinding('shared'), subjects: [account, user] };
    const readSubjects = async () => ((await site.get(binding)) as typeof binding | undefined)?.subjects;
    await add(binding);
    await remove(binding);
    assert.deepEqual(await readSubjects(), [account]);
    await add(binding);
    assert.deepEqual(await readSubjects(), [account, user]);
  });

  it('holds a commit by default that erases a disk, or takes a volume from an instance', async () => {
    await begin('admin', { prune: 'All' });
    const buildVolume = (name: string) => build('StorageVolume', name, { spec: { pool: 'local' } });
    const root = { type: 'disk', disk: { path: '/', pool: 'local' } };
    const using = (volume: string) =>
      buildInstance('db', { devices: { root, data: { type: 'disk', disk: { path: '/data', volume } } } });
    await add(buildVolume('old'), using('old'));
    await untilReady('db');
    assert.match(await add(buildVolume('new'), using('new')), /^CommitHeld/);
    assert.match(await add(using('old')), /^Applied/);
    assert.match(await remove(using('old')), /^CommitHeld/);
  });

  it('leaves the former instance to a rename, and keeps the renamed one after a revert', async () => {
    await begin('admin', { prune: 'All' });
    const web = buildInstance('web');
    const shop = buildInstance('shop', { renamedFrom: 'web' });
    await add(web);
    await untilReady('web');
    await repository.push({ ...asFiles([web], false), ...asFiles([shop], true) });
    await site.untilGone(web);
    await untilReady('shop');

    await repository.push({ ...asFiles([web], true), ...asFiles([shop], false) });
    assert.deepEqual(await readReasons(), [
      'Instance shop: it has the disk of web, whose manifest is back; set spec.renamedFrom: shop there to rename it back',
    ]);
    await add(buildInstance('web', { renamedFrom: 'shop' }));
    await site.untilGone(shop);
    await untilReady('web');
  });

  it('does not name a user of an object that the ServiceAccount may not read', async () => {
    await begin('admin');
    const rules = [{ apiGroups: [''], resources: ['secrets'], verbs: ['*'] }];
    await site.create(build(`Role ${rbac}/v1`, 'secrets', { rules }));
    await site.create(build('ServiceAccount v1', 'narrow'));
    const roleRef = { apiGroup: rbac, kind: 'Role', name: 'secrets' };
    await site.create({
      ...buildBinding('narrow', { kind: 'ServiceAccount', name: 'narrow', namespace }),
      roleRef,
    } as KubernetesObject);
    await repository.change({ serviceAccountName: 'narrow' });
    await site.create(buildProfile({ envFrom: [{ secretRef: { name: 'login' } }] }));
    await add(build('Secret v1', 'login'));
    await remove(build('Secret v1', 'login'));
    assert.deepEqual(await readReasons(), ['Secret login: an object that you may not read uses it']);
  });

  it('plans what another tool prunes: a used profile is blocked, a limit at risk, and a link erased', async () => {
    await begin('admin');
    const labels = { site: namespace };
    const link = buildGlobal('ClusterLink', 'rome', { spec: {} });
    for (const one of [buildProfile(), buildQuota(), link])
      await site.create({ ...one, metadata: { ...one.metadata, labels } });
    await site.create(buildInstance('web', { profiles: ['base'] }));
    await untilReady('web');
    const effects = listEffects(await plan(`--prune site=${namespace}`, build('ConfigMap v1', 'other')));
    assert.deepEqual(
      effects.filter((line) => !line.startsWith('Instance')),
      [
        'ClusterLink rome: Delete Erase',
        'ConfigMap other: Create',
        'Profile base: Delete Blocked',
        'ResourceQuota team: Delete AtRisk',
      ],
    );
  });

  it('revokes access while a profile waits for its deletion, and names the way back', async () => {
    await begin('cluster-admin');
    const revoked = [buildBinding('leaver'), buildGlobal('Identity', 'leaver', { spec: {} }), buildQuota()];
    await add(buildProfile(), buildInstance('web', { profiles: ['base'] }), ...revoked);
    await untilReady('web');
    // As release 0.5.0 pruned it.
    await remove(buildProfile());
    await site.delete(buildProfile());
    const said = await add(buildProfile());
    assert.match(await remove(...revoked), /^ApplyFailed/);
    await site.untilGone(...revoked);
    const [, words = '', patch = ''] = /kubectl (patch .* -p) '(.*)'/.exec(said) ?? assert.fail(said);
    await kubectl(...words.split(' '), patch);
    assert.match(await repository.sync(), /^Applied/);
    await site.create(buildInstance('new', { profiles: ['base'] }));
    await Promise.all(['web', 'new'].map(untilReady));
  });

  it('keeps a limit while its possible replacement cannot be created', async () => {
    await begin('cluster-admin');
    await site.create(
      build('ResourceQuota v1', 'acls', { spec: { hard: { 'count/networkacls.muster.dev': '2' } } }),
    );
    const buildAcl = (name: string) => build('NetworkACL', name, { spec: {} });
    await add(buildAcl('old'), buildBinding('leaver'));
    const renamed = {
      ...asFiles([buildAcl('old'), buildBinding('leaver')], false),
      ...asFiles([buildAcl('a'), buildAcl('b')], true),
    };
    assert.match(await repository.push(renamed), /^ApplyFailed/);
    assert.deepEqual(await readReasons(), [
      'NetworkACL old: a new NetworkACL that may replace it is not applied yet',
    ]);
    await site.untilGone(buildBinding('leaver'));
  });

  it('brings back a volume that waits for its deletion through the trash', async () => {
    await begin('admin');
    const volume = build('StorageVolume', 'data', { spec: { pool: 'local' } });
    const readVolume = () => site.api.get(storageVolumes, volume.metadata, neverAborted);
    await add(volume);
    await site.create(buildInstance('web'));
    const muster = async (line: string): Promise<string> => {
      const { code, stdout, stderr } = await site.muster(`${line} -n ${namespace}`);
      assert.equal(code, 0, stderr);
      return stdout + stderr;
    };
    await untilReady('web');
    await muster('volume attach local data web /srv');
    await site.delete(volume);
    const { uid } = (await readVolume())?.metadata ?? assert.fail();
    await eventually('the problem', 10_000, async () =>
      assert.match(await repository.sync(), /detach what uses it/),
    );
    await muster('device remove web data');
    await eventually('a new volume', 20_000, async () =>
      assert.notEqual((await readVolume())?.metadata.uid ?? uid, uid),
    );
    assert.match(await muster('trash restore --volume data --overwrite'), /restored/);
    assert.match(await repository.sync(), /^Applied/);
  });

  it('revokes access while a reverted namespace is still being deleted', async () => {
    await begin('cluster-admin', { prune: 'All' });
    const place = { namespace: 'leaving' };
    const tenant = [buildGlobal('Namespace v1', 'leaving'), build('ConfigMap v1', 'a', {}, place)];
    await add(...tenant, buildBinding('leaver'));
    await site.create(build('ConfigMap v1', 'stuck', {}, { ...place, finalizers: ['example.com/hold'] }));
    await remove(...tenant);
    assert.match(await add(...tenant), /^ApplyFailed.*is being deleted/);
    await remove(buildBinding('leaver'));
    await site.untilGone(buildBinding('leaver'));
  });

  it('keeps a used profile and an instance of a directory of manifests, unless that allows its deletion', async () => {
    await begin('admin');
    const write = (object: KubernetesObject) =>
      writeFile(path.join(directory, `${object.kind}.yaml`), JSON.stringify(object));
    await Promise.all([buildProfile(), buildInstance('web', { profiles: ['base'] })].map(write));
    await untilReady('web');
    await rm(path.join(directory, 'Profile.yaml'));
    await eventually('the warning', 10_000, async () => {
      const { status } = (await site.api.get(members, { name: 'n1' }, neverAborted)) ?? {};
      assert.match(
        findCondition(status, 'ManifestProblems')?.message ?? '',
        /base is left over: Instance t\d+\/web uses it/,
      );
    });
    assert(await isLasting(buildProfile()));
    await rm(path.join(directory, 'Instance.yaml'));
    await eventually('the second warning', 10_000, async () => {
      const { status } = (await site.api.get(members, { name: 'n1' }, neverAborted)) ?? {};
      assert.match(findCondition(status, 'ManifestProblems')?.message ?? '', /web is left over: a revert/);
    });
    await write(
      buildInstance('web', { profiles: ['base'] }, { annotations: { 'muster.dev/prune': 'always' } }),
    );
    await eventually('the annotation', 10_000, async () =>
      assert((await site.get(buildInstance('web')))?.metadata.annotations?.['muster.dev/prune']),
    );
    await rm(path.join(directory, 'Instance.yaml'));
    await site.untilGone(buildInstance('web'), buildProfile());
  });
});
