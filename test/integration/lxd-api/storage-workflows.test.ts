import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { get, type IncomingMessage } from 'node:http';
import { once } from 'node:events';
import { connect } from 'node:net';
import path from 'node:path';
import { namespaces, resourceQuotas, roleBindings } from '../../../src/api/builtin.ts';
import { images, profiles } from '../../../src/api/generated/resources.ts';
import { readKubeconfig } from '../../../src/membership/client/read-kubeconfig.ts';
import { describeDataDir } from '../../../src/membership/files/data-dir.ts';
import { createClusterApi } from '../../../src/runtime/create-cluster-api.ts';
import { eventually } from '../../support/eventually.ts';
import { useLxc } from '../../support/lxc/use-lxc.ts';

const { signal } = new AbortController();

describe('lxd-api: projects, volumes and images with the real lxc', function () {
  this.timeout(120_000);
  const { member, run, fails } = useLxc();

  it('answers a client that sends its whole body first, whatever its content type', async () => {
    const socket = connect(path.join(member().directory, 'unix.socket'));
    const body = Buffer.alloc(4 * 1_024 ** 2);
    socket.write(`POST /1.0/nothing HTTP/1.1\r\nHost: lxd\r\nContent-Length: ${body.length}\r\n\r\n`);
    await new Promise<void>((resolve, reject) =>
      socket.write(body, (error) => (error ? reject(error) : resolve())),
    );
    assert.match(String(await once(socket, 'data')), /^HTTP\/1.1 501/);
    socket.destroy();
  });

  it('publishes an image as public and without compression', async () => {
    await run('lxc init box source && lxc publish source --alias open --public --compression none');
    assert.match(await run('lxc image info open'), /Public: yes/);
    assert.match(await run('lxc image info box'), /Public: no/);
    const { items } = await member().api.list(images, { namespace: 'default' }, signal);
    assert.ok(items.some(({ spec }) => spec.source.compression === 'none'));
    await run('lxc image show open | sed "s/public: true/public: false/" | lxc image edit open');
    assert.match(await run('lxc image info open'), /Public: no/);
    await fails('lxc publish source --compression "sh -c id"', /must be one of/);
    await run('lxc image delete open && lxc delete source');
  });

  it('renames volume snapshots, and keeps user keys through an export and an import', async () => {
    const volume = 'lxc storage volume';
    await run(`${volume} create local data user.a=old && ${volume} snapshot local data first`);
    await run(`${volume} set local data user.a=new && ${volume} rename local data/first data/Second`);
    const file = path.join(member().cluster.root, 'data.tar.gz');
    await run(`${volume} export local data ${file} && ${volume} import local ${file} Twin`);
    assert.equal(
      await run(`${volume} get local Twin user.a && ${volume} get local Twin/Second user.a`),
      'new\nold',
    );
    await fails(`${volume} import local ${file}`, /already has a volume/);
    const asked = '/1.0/storage-pools/local/volumes/custom/data/snapshots/Second';
    await member().call('PATCH', asked, { expires_at: '2001-01-01T00:00:00Z' });
    assert.match(await run(`${volume} show local data/Second`), /^expires_at: 2001-01-01[^]*^name: Second$/m);
  });

  it('adds a root disk to a new project, and refuses limits that the project already breaks', async () => {
    const lxc = 'lxc --project tight';
    const set = 'lxc project set tight';
    await run(`lxc project create tight -c features.images=false && ${lxc} init box one`);
    await run(`${lxc} profile device add default root disk path=/ pool=local && ${lxc} init box two`);
    assert.equal(await run(`${lxc} profile device list default`), 'root');
    await fails(`${set} limits.containers=1 user.a=b`, /too low, the current total is 2/);
    await fails(`${set} limits.memory=1GiB`, /instance "one" has no fixed limit/);
    assert.equal(await run('lxc project get tight user.a'), '');
    await run(
      `${lxc} profile set default limits.processes=50 && ${set} limits.containers=2 limits.processes=120`,
    );
    await fails(`${lxc} init box three -c limits.processes=1`, /exceeded quota.*containers/);
    await fails(`${lxc} profile set default limits.processes=61`, /exceeded quota.*processes/);
    await fails(`${set} features.profiles=false`, /only be changed on empty projects/);
    const lower = { spec: { hard: { 'muster.dev/containers': '1' } } };
    await member().api.mergePatch(resourceQuotas, { namespace: 'tight', name: 'lxd' }, lower, {}, signal);
    await run(`${set} user.a=b`);
  });

  it('shares the images, profiles and volumes of the default project', async () => {
    const lxc = 'lxc --project team';
    const off = ['images', 'profiles', 'storage.volumes'].map((name) => `-c features.${name}=false`);
    await run(`lxc project create team ${off.join(' ')} && ${lxc} profile create extra`);
    await run(`lxc profile set extra user.a=b && ${lxc} init box one -p default -p extra`);
    assert.match(await run(`${lxc} config show one --expanded`), /user.a: b/);
    assert.match(await run('lxc profile show extra'), /instances\/one\?project=team/);
    await fails('lxc profile delete extra', /in use/);
    await run(`${lxc} publish one --alias made && lxc image info made && ${lxc} init made two`);
    await run(`${lxc} storage volume create local common && lxc storage volume delete local common`);
    const change = { spec: { description: 'mine' } };
    await assert.rejects(
      member().api.mergePatch(profiles, { namespace: 'team', name: 'extra' }, change, {}, signal),
      /shared copy/,
    );
    await run('lxc project create other -c features.images=false -c features.profiles=false');
    await run(`${lxc} snapshot one && ${lxc} copy one one --target-project other`);
    await run('lxc delete --project other one && lxc project delete other');
    await run(`${lxc} delete one two && lxc project set team features.profiles=true`);
    assert.equal(await run(`${lxc} profile list -f csv`), 'default,Default LXD profile for project team,0');
    await run('lxc project delete team && lxc image info made');
  });

  it("does not let a tenant turn sharing on, or forge a copy of another namespace's image", async () => {
    await member().api.create(
      namespaces,
      { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'own' } },
      signal,
    );
    const { api, cluster } = member();
    const apiGroup = 'rbac.authorization.k8s.io';
    const binding = {
      apiVersion: roleBindings.apiVersion,
      kind: roleBindings.kind,
      metadata: { namespace: 'own', name: 'eve' },
      roleRef: { apiGroup, kind: 'ClusterRole', name: 'cluster-admin' },
      subjects: [{ apiGroup, kind: 'User', name: 'eve' }],
    } as const;
    await api.create(roleBindings, { ...binding, subjects: [...binding.subjects] }, signal);
    const eve = createClusterApi({
      ...readKubeconfig(describeDataDir(cluster.dataDir('n1')).adminKubeconfig),
      extraHeaders: { 'impersonate-user': 'eve' },
    });
    await using _closing = { [Symbol.asyncDispose]: () => eve.close() };
    const on = { metadata: { annotations: { 'muster.dev/shares-images': 'true' } } };
    await assert.rejects(
      eve.mergePatch(namespaces, { name: 'own' }, on, {}, signal),
      /cannot update resource "namespaces"/,
    );
    await run('lxc project create model -c features.storage.volumes=false');
    const { annotations = {} } = (await api.get(namespaces, { name: 'model' }, signal))?.metadata ?? {};
    await assert.rejects(
      eve.mergePatch(namespaces, { name: 'own' }, { metadata: { annotations } }, {}, signal),
      /cannot update resource "namespaces"/,
    );
    const digest = (await api.get(images, { namespace: 'default', name: 'box' }, signal))?.status?.digest;
    const metadata = { namespace: 'own', name: 'forged', annotations: { 'muster.dev/copy-of': 'box' } };
    const spec = { source: { file: 'shared', member: 'n1' }, digest };
    const forged = await eve.create(
      images,
      { apiVersion: images.apiVersion, kind: 'Image', metadata, spec },
      signal,
    );
    assert.equal(forged.metadata.annotations?.['muster.dev/copy-of'], undefined);
    await api.mergePatch(namespaces, { name: 'own' }, on, {}, signal);
    await eventually('the copy', 20_000, async () => {
      assert.equal(
        (await eve.get(images, { namespace: 'own', name: 'box' }, signal))?.status?.digest,
        digest,
      );
    });
  });

  it('renames an empty project with its limits, restrictions and profile', async () => {
    await run('lxc project create early -c limits.instances=3 -c limits.networks=2 -c restricted=true');
    await run('lxc profile set default user.a=b --project early');
    await fails('lxc project rename early tight', /already exists/);
    await fails('lxc project rename tight other', /Only empty projects/);
    const extra = { namespace: 'early', name: 'extra' };
    await member().api.create(
      resourceQuotas,
      { apiVersion: 'v1', kind: 'ResourceQuota', metadata: extra, spec: { hard: { cpu: '1' } } },
      signal,
    );
    await fails('lxc project rename early late', /it has the ResourceQuota extra/);
    await member().api.delete(resourceQuotas, extra, {}, signal);
    await run('lxc project rename early late');
    assert.match(await run('lxc project info late -f csv'), /INSTANCES,3,0[^]*NETWORKS,2,0/);
    assert.equal(
      await run('lxc project get late restricted; lxc profile get default user.a --project late'),
      'true\nb',
    );
    await fails('lxc project show early', /not found/);
  });

  it('blocks NICs and disks in a restricted project, unless it already has some', async () => {
    const lxc = 'lxc --project late';
    await run('lxc network create wan');
    await run(
      `${lxc} profile device add default root disk path=/ pool=local && lxc project set late restricted.devices.nic=block restricted.devices.disk=block`,
    );
    assert.equal(
      await run(`${lxc} network list -f csv; lxc project get late restricted.devices.disk`),
      'block',
    );
    await fails(`${lxc} network show wan`, /not found/);
    await fails(`${lxc} profile device add default eth0 nic network=wan`, /does not allow nic device/);
    await run(
      `lxc project set late restricted.devices.nic=managed && ${lxc} profile device add default eth0 nic network=wan`,
    );
    await fails('lxc project set late restricted.devices.nic=block', /Profile "default" has nic device eth0/);
    assert.equal(await run('lxc project get late restricted.devices.nic'), 'managed');
  });

  it("imports into the specified pool, or into the profile's pool if the original pool is gone", async () => {
    const poolOf = (name: string) => run(`lxc config show ${name} --expanded | grep pool:`);
    await run('lxc storage create gone dir && lxc storage create next dir && lxc init box i1 -s gone');
    await run('lxc export -q i1 i1.tar.gz && lxc delete i1 && lxc storage delete gone');
    await fails('lxc import -q i1.tar.gz -s gone', /pool gone does not exist/);
    await run('lxc import -q i1.tar.gz && lxc import -q i1.tar.gz i2 -s next');
    assert.deepEqual([await poolOf('i1'), await poolOf('i2')], ['pool: $POOL', 'pool: next']);
  });

  it('keeps the state of a named backup, through renames, until it is deleted', async () => {
    const post = (path: string, name: string) =>
      run(`lxc query -X POST --wait -d '{"name":"${name}"}' /1.0/instances/${path}`);
    await run('lxc init box b1 -c user.stage=old && lxc snapshot b1 early');
    await post('b1/backups', 'Night_1');
    await run('lxc config set b1 user.stage=new && lxc snapshot b1 late && lxc rename b1 b2');
    await post('b2/backups/Night_1', 'kept');
    assert.deepEqual(await member().call('GET', '/1.0/instances/b2/backups'), [
      '/1.0/instances/b2/backups/kept',
    ]);
    assert.equal(await run('lxc list b2 -c S -f csv'), '2');
    const socketPath = `${member().directory}/unix.socket`;
    const asked = get({ socketPath, path: '/1.0/instances/b2/backups/kept/export' });
    const [response] = (await once(asked, 'response')) as [IncomingMessage];
    await writeFile(`${member().cluster.root}/lxc/b.tar.gz`, response);
    assert.equal(await run('lxc import -q b.tar.gz b3 && lxc list b3 -c S,user.stage -f csv'), '1,old');
    await run('lxc query -X DELETE --wait /1.0/instances/b2/backups/kept');
    await fails('lxc query /1.0/instances/b2/backups/kept', /backup not found/);
  });
});
