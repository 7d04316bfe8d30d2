import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';

import { provideImage } from '../../../scripts/demo/demo-lab.ts';
import { clusterRoleBindings, namespaces } from '../../../src/api/builtin.ts';
import { findCondition, isTrue } from '../../../src/api/conditions.ts';
import {
  clusters,
  gitRepositories,
  images,
  instances,
  members,
  operations,
  profiles,
  snapshots,
} from '../../../src/api/generated/resources.ts';
import { replicaModeLabel } from '../../../src/api/link/replica.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import type { ObjectName, Resource } from '../../../src/api/resource.ts';
import type { ClusterApi } from '../../../src/runtime/cluster-api.ts';
import { tryMuster } from '../../support/clients/run-muster.ts';
import { eventually } from '../../support/eventually.ts';
import { createLxdClient } from '../../support/lxd-api.ts';
import { DaemonCluster } from '../../support/members/daemon-cluster.ts';
import {
  startGitServer,
  type GitFiles,
  type GitServer,
  type TestRepository,
} from '../../support/servers/git-server.ts';
import { buildRepository, makeTenant, syncNow } from '../../support/workloads/git-objects.ts';

const { signal } = new AbortController();
const defaults = path.join(import.meta.dirname, '../../../manifests/default');
const at = (name: string, namespace = 'default') => ({ name, namespace });
const build = (kind: string, name: string, spec: object, metadata = {}) => ({
  apiVersion: 'muster.dev/v1alpha1',
  kind,
  metadata: { name, ...metadata },
  spec,
});
const buildWeb = (image: string) =>
  build('Instance', 'web', { image, running: true, profiles: ['default', 'loose'], resources: { cpus: 1 } });
const buildSite = (name: string, mode: string) => ({
  apiVersion: 'v1',
  kind: 'Namespace',
  metadata: { name, labels: { [replicaModeLabel]: mode } },
});

describe('daemon: commands and controllers under Git', function () {
  this.timeout(90_000);
  let cluster: DaemonCluster;
  let server: GitServer;
  let api: ClusterApi;
  let repository: TestRepository;
  let directory: string;

  const muster = (line: string) =>
    tryMuster(
      { kubectlEnv: { ...process.env, KUBECONFIG: `${cluster.dataDir('n1')}/admin.kubeconfig` } },
      line.split(' '),
    );
  const read = <T extends KubernetesObject>(resource: Resource<T>, place: ObjectName) =>
    api.get(resource, place, signal);
  const until = <T extends KubernetesObject>(
    resource: Resource<T>,
    place: ObjectName,
    isSo: (found: T | undefined) => boolean,
  ) =>
    eventually(`${resource.kind} ${place.name}`, 30_000, async () => {
      const found = await read(resource, place);
      assert(isSo(found), JSON.stringify(found));
    });
  const untilReady = (name: string) => until(instances, at(name), (one) => isTrue(one?.status, 'Ready'));
  async function push(more: GitFiles) {
    await repository.commit(more);
    assert.match(await syncNow(api, at('site')), /^Applied/);
  }
  async function listOverruled() {
    assert.match(await syncNow(api, at('site')), /^Applied/);
    const { overruled = [] } = (await read(gitRepositories, at('site')))?.status ?? {};
    return overruled.map(({ object, field = '', cause }) => `${object} ${field} ${cause}`);
  }
  const readAll = async () =>
    Promise.all(
      [instances, profiles, members, snapshots].map(async (resource) =>
        (await api.list(resource, {}, signal)).items.map(
          ({ metadata: { name, generation, annotations } }) => ({ name, generation, annotations }),
        ),
      ),
    );

  before(async () => {
    [cluster, server] = await Promise.all([DaemonCluster.create(), startGitServer()]);
    assert.equal((await cluster.init('n1')).code, 0);
    await provideImage(cluster.dataDir('n1'));
    directory = path.join(cluster.root, 'own');
    await mkdir(directory);
    await writeFile(
      path.join(directory, 'own.yaml'),
      JSON.stringify(build('Profile', 'own', { resources: { cpus: 1 } })),
    );
    await cluster.start('n1', [defaults, directory], 'sim');
    api = cluster.api('n1');
    await eventually('settings', 30_000, () =>
      api.mergePatch(clusters, { name: 'cluster' }, { spec: { gitServers: [server.url] } }, {}, signal),
    );
    await makeTenant(api, 'default');
    await api.create(
      clusterRoleBindings,
      {
        apiVersion: clusterRoleBindings.apiVersion,
        kind: clusterRoleBindings.kind,
        metadata: { name: 'git' },
        roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'cluster-admin' },
        subjects: [{ kind: 'ServiceAccount', ...at('git') }],
      },
      signal,
    );
    for (const name of ['busybox', 'other'])
      await api.create(
        images,
        build('Image', name, { source: { file: 'busybox.tar.xz', member: 'n1' } }, at(name)),
        signal,
      );
    await api.create(profiles, build('Profile', 'loose', {}, at('loose')), signal);
    await api.create(instances, build('Instance', 'free', { image: 'busybox' }, at('free')), signal);
    await api.create(
      namespaces,
      { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'there' } },
      signal,
    );
    repository = await server.create('site');
    await repository.commit({
      'web.yaml': buildWeb('busybox'),
      'n1.yaml': build('Member', 'n1', { evacuated: false }),
    });
    await api.create(gitRepositories, buildRepository(at('site'), { url: repository.url }), signal);
    assert.match(await syncNow(api, at('site')), /^Applied/);
    await Promise.all(['web', 'free'].map(untilReady));
    assert.equal((await muster('snapshot free kept')).code, 0);
    await api.mergePatch(instances, at('web'), { spec: { description: 'by hand' } }, {}, signal);
  });
  after(async () => {
    await cluster[Symbol.asyncDispose]();
    await server[Symbol.asyncDispose]();
  });

  const refused = {
    'stop free web':
      /GitRepository default\/site declares spec.running of Instance web.* in web.yaml, set spec.running: false; or run "muster git suspend site -n default"/,
    'config set web limits.cpu=2': /in web.yaml, set spec.resources.cpus: 2/,
    'delete --force free web': /in web.yaml, remove the object/,
    'delete --force free/kept web': /in web.yaml, remove the object/,
    'rename web shop':
      /in web.yaml, set metadata.name: shop and set spec.description: "by hand" and set spec.renamedFrom: "web"/,
    'move web --target-project there': /in web.yaml, add \{.*"kind":"Transfer".*"targetNamespace":"there"/,
    'profile rename loose tight': /in web.yaml, set spec.profiles: \["default","tight"\]/,
    'cluster evacuate n1 --force --yes': /in n1.yaml, set spec.evacuated: true/,
    'cluster rename n1 n9': /in n1.yaml, add the annotation muster.dev\/rename-to: n9/,
    'profile set own limits.cpu=2':
      /the manifests directory of member n1 declares .* in own.yaml, set spec.resources.cpus: 2/,
  };
  for (const [line, edit] of Object.entries(refused))
    it(`refuses "muster ${line}" with the edit, and changes nothing`, async () => {
      const before = await readAll();
      const { code, stderr } = await muster(line);
      assert.match(stderr, edit);
      assert.deepEqual([code, await readAll()], [1, before]);
    });

  it("refuses through LXD's API too", async () => {
    const lxd = createLxdClient(path.join(cluster.dataDir('n1'), 'lxd', 'unix.socket'));
    await assert.rejects(
      lxd.call('PUT', '/1.0/instances/web/state', { action: 'stop' }),
      /in web.yaml, set spec.running: false/,
    );
  });

  it('carries out a command that the manifest does not contradict, or while the repository is suspended', async () => {
    assert.equal((await muster('config set web limits.memory=64MiB')).code, 0);
    assert.equal((await muster('git suspend site')).code, 0);
    const { code, stderr } = await muster('config set web limits.cpu=2');
    assert.match(
      stderr,
      /Warning: GitRepository default\/site declares spec.resources.cpus .* when it is resumed/,
    );
    assert.deepEqual([code, (await muster('git resume site')).code], [0, 0]);
    await until(instances, at('web'), (one) => one?.spec.resources.cpus === 1);
  });

  it("lets a command's request replace that of a manifest, and a repository that declares itself be suspended", async () => {
    const own = buildRepository(at('site'), { url: repository.url, suspend: false });
    const template = { spec: { image: 'busybox' } };
    const set = build('InstanceSet', 'set', { replicas: 0, restartedAt: '2020-01-01T00:00:00Z', template });
    await push({ 'site.yaml': own, 'set.yaml': set });
    const { code, stderr } = await muster('rollout restart set');
    assert.equal(code, 0, stderr);
    assert.deepEqual(await listOverruled(), ['InstanceSet default/set spec.restartedAt RequestCommand']);
    assert.equal((await muster('git suspend site')).code, 0);
    assert.equal((await muster('git resume site')).code, 0);
    await push({ 'set.yaml': undefined });
  });

  it('keeps the image of a rebuild, and reports it until a commit agrees', async () => {
    assert.equal((await muster('rebuild other web --force')).code, 0);
    assert.deepEqual(await listOverruled(), ['Instance default/web spec.image Operation']);
    assert.equal((await read(instances, at('web'))).spec.image, 'other');
    assert.match(
      (await muster('git status site')).stdout,
      /Overruled:\n +Instance default\/web: spec.image was set by an Operation/,
    );
    assert.match(
      (await muster('doctor')).stdout,
      /WARN +GitRepository default\/site +Instance default\/web: spec.image/,
    );
    await push({ 'web.yaml': buildWeb('other') });
    assert.deepEqual(await listOverruled(), []);
  });

  it('refuses the move of a declared root disk to another pool, and lets an Operation overrule it', async () => {
    const devices = { root: { type: 'disk', disk: { path: '/', pool: 'local' } } };
    await push({ 'disk.yaml': build('Instance', 'disk', { image: 'busybox', running: false, devices }) });
    assert.equal((await muster('storage create fast btrfs')).code, 0);
    await untilReady('disk');
    const { code, stderr } = await muster('move disk --storage fast');
    assert.match(stderr, /nothing was changed: .* in disk.yaml, set spec.devices.*"fast"/);
    assert.equal(code, 1);
    const spec = { action: 'Move', of: { kind: 'Instance', name: 'disk' }, pool: 'fast' };
    await api.create(operations, build('Operation', 'to-fast', spec, at('to-fast')), signal);
    await until(operations, at('to-fast'), (one) => isTrue(one?.status, 'Complete'));
    assert.match((await listOverruled()).join(), /^Instance default\/disk spec.devices\S* Operation$/);
    await push({ 'disk.yaml': undefined });
    await api.delete(instances, at('disk'), {}, signal);
    await until(instances, at('disk'), (one) => one === undefined);
  });

  it('keeps the evacuation of an upgrade', async () => {
    const patch = (content: object, options = {}) =>
      api.mergePatch(clusters, { name: 'cluster' }, content, options, signal);
    await patch({ spec: { upgrade: { request: 'now', allowDowntime: true } } });
    // The member is not from a package, so the upgrade has to be put into its first step.
    await until(clusters, { name: 'cluster' }, (one) => one?.status?.upgrade?.state === 'Paused');
    await patch(
      { status: { upgrade: { state: 'Running', member: 'n1', step: 'Evacuating' } } },
      { subresource: 'status' },
    );
    await until(members, { name: 'n1' }, (one) => one?.spec.evacuated === true);
    assert.deepEqual(await listOverruled(), ['Member n1 spec.evacuated Upgrade']);
    await until(members, { name: 'n1' }, (one) => one?.status?.state === 'Evacuated');

    await patch({ spec: { upgrade: null } });
    const { code, stderr } = await muster('cluster restore n1 --yes');
    assert.equal(code, 0, stderr);
    assert.deepEqual(
      [await listOverruled(), (await read(members, { name: 'n1' })).spec.evacuated],
      [[], false],
    );
  });

  it('starts no twin of an instance that a manifest has renamed or moved, and keeps the references', async () => {
    await push({
      'old.yaml': build('Instance', 'old', { image: 'busybox' }),
      'mover.yaml': build('Instance', 'mover', { image: 'busybox' }),
      'next.yaml': build('Instance', 'next', { image: 'busybox', running: false, boot: { after: ['old'] } }),
    });
    await Promise.all(['old', 'mover'].map(untilReady));
    await push({ 'first.yaml': build('Snapshot', 'old.first', { of: { kind: 'Instance', name: 'old' } }) });
    await until(snapshots, at('old.first'), (one) => isTrue(one?.status, 'Ready'));
    await push({
      'new.yaml': build('Instance', 'new', { image: 'busybox', renamedFrom: 'old' }),
      'move.yaml': build('Transfer', 'move', {
        of: { kind: 'Instance', name: 'mover' },
        mode: 'Move',
        targetNamespace: 'there',
      }),
    });
    for (const name of ['old', 'mover']) await until(instances, at(name), (found) => found === undefined);
    await until(snapshots, at('old.first'), (found) => found === undefined);
    assert.deepEqual(await listOverruled(), [
      'Instance default/mover  NotRecreated',
      'Instance default/next spec.boot.after Rename',
      'Instance default/old  NotRecreated',
      'Snapshot default/old.first  NotRecreated',
    ]);
    assert.deepEqual(
      [
        await read(instances, at('old')),
        await read(instances, at('mover')),
        (await read(instances, at('next'))).spec.boot.after,
      ],
      [undefined, undefined, ['new']],
    );
    await push({
      'first.yaml': undefined,
      'old.yaml': undefined,
      'mover.yaml': undefined,
      'move.yaml': undefined,
      'next.yaml': undefined,
    });
  });

  it('does not run an Operation again that its TTL has deleted', async () => {
    const spec = { action: 'Restart', of: { kind: 'Instance', name: 'free' }, ttlSecondsAfterFinished: 0 };
    await push({ 'restart.yaml': build('Operation', 'restart', spec) });
    await eventually('its end', 30_000, async () =>
      assert.deepEqual(await listOverruled(), ['Operation default/restart  NotRecreated']),
    );
    await until(operations, at('restart'), (found) => found === undefined);
    await push({ 'restart.yaml': undefined });
  });

  it('applies a commit with an instance to a standby, and creates that after a promotion that lasts', async () => {
    await push({
      'shop.yaml': buildSite('shop', 'standby'),
      'db.yaml': build('Instance', 'db', { image: 'busybox' }, { namespace: 'shop' }),
    });
    assert.deepEqual(await listOverruled(), ['Instance shop/db  AwaitsReplica']);
    const { code, stderr } = await muster('project promote-replica shop --force');
    assert.equal(code, 0, stderr);
    assert.deepEqual(await listOverruled(), [
      `Namespace shop metadata.labels[${replicaModeLabel}] ReplicaCommand`,
    ]);
    assert.equal((await read(namespaces, { name: 'shop' })).metadata.labels[replicaModeLabel], 'leader');
    assert.notEqual(await read(instances, at('db', 'shop')), undefined);
  });

  it('keeps a promotion under a manifests directory, and reports that on the member', async () => {
    await writeFile(path.join(directory, 'lab.yaml'), JSON.stringify(buildSite('lab', 'standby')));
    await until(namespaces, { name: 'lab' }, (found) => found !== undefined);
    assert.equal((await muster('project promote-replica lab --force')).code, 0);
    await writeFile(
      path.join(directory, 'lab.yaml'),
      JSON.stringify({ ...buildSite('lab', 'standby'), spec: {} }),
    );
    await until(members, { name: 'n1' }, (one) =>
      /set by a promotion/.test(findCondition(one?.status, 'ManifestProblems')?.message ?? ''),
    );
    assert.equal((await read(namespaces, { name: 'lab' })).metadata.labels[replicaModeLabel], 'leader');
  });
});
