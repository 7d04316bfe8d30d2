import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import path from 'node:path';

import { musterProgram } from '../../scripts/lab/musterd-program.ts';
import { sendSignal } from '../../scripts/lab/processes.ts';
import { tryCommand } from '../../scripts/lab/run-command.ts';
import { events } from '../../src/api/builtin.ts';
import {
  images,
  instances,
  operations,
  snapshots,
  storageVolumes,
} from '../../src/api/generated/resources.ts';
import { readKubeconfig } from '../../src/membership/client/read-kubeconfig.ts';
import { createTenant } from '../support/apiserver/tenant.ts';
import { musterAs } from '../support/clients/muster-as.ts';
import { runMuster } from '../support/clients/run-muster.ts';
import { clusterTimeoutMs, useTestCluster } from '../support/cluster.ts';
import { eventually } from '../support/eventually.ts';
import { findLeader, waitForRoles } from '../support/observers/member-roles.ts';
import {
  applyImage,
  buildImage,
  buildInstance,
  buildList,
  waitUntilReady,
} from '../support/workloads/instances.ts';

const apiVersion = 'muster.dev/v1alpha1';
const names = ['restarted', 'killed', 'restored', 'rebuilt', 'source', 'web'];

describe('cluster: Operations', function () {
  this.timeout(clusterTimeoutMs);
  /** The member with all instances. It does not lead at first. */
  let host = 0;
  const cluster = useTestCluster({
    name: 'ops',
    members: 3,
    async prepare(started) {
      await applyImage(started);
      await waitForRoles(started, { 'database-leader': 1, 'database-voter': 2 });
      host = (await findLeader(started)).other;
      const member = `n${host}`;
      const volume = {
        apiVersion,
        kind: 'StorageVolume',
        metadata: { name: 'data' },
        spec: { pool: 'local', member },
      };
      const all = names.map((name) => buildInstance(name, { placement: { member } }));
      await started.apply(buildList([...all, volume, buildImage('other')]));
      await waitUntilReady(started, names);
    },
  });

  const muster = (line: string) => runMuster(cluster(), line.split(' '));
  const tryMuster = (line: string) => {
    const [program, ...first] = musterProgram();
    return tryCommand(program, [...first, ...line.split(' ')], { env: cluster().kubectlEnv });
  };
  const get = (name: string) => cluster().get(instances, name, { member: host });
  const build = (action: string, name: string, more: object = {}) => ({
    apiVersion,
    kind: 'Operation',
    metadata: { generateName: `${name}-` },
    spec: { action, of: { kind: 'Instance', name }, ...more },
  });
  const create = async (operation: object) =>
    (
      await cluster().kubectl(['create', '-o', 'name', '-f', '-'], { input: JSON.stringify(operation) })
    ).trim();
  const wait = (name: string, condition: string) =>
    cluster().kubectl(['wait', `--for=condition=${condition}`, name, '--timeout=50s']);
  const hasMark = async (name: string) => (await tryMuster(`exec ${name} -- test -e /mark`)).code === 0;
  const countEvents = async (name: string, reason: string) =>
    (await cluster().list(events, { member: host }))
      .filter((event) => event.involvedObject.name === name && event.reason === reason)
      .reduce((sum, { count = 1 }) => sum + count, 0);
  const listTemporary = async () =>
    (await cluster().list(snapshots, { member: host }))
      .map(({ metadata }) => metadata.name)
      .filter((name) => /\.(copy|publish)-/.test(name));

  it('restores with kubectl alone, and refuses the same manifest afterwards', async () => {
    await muster('snapshot web good');
    await muster('exec web -- touch /mark');
    const manifest = build('Restore', 'web', {
      snapshot: 'web.good',
      diskID: (await get('web')).status?.diskID,
    });
    await wait(await create(manifest), 'Complete');
    assert.equal(await hasMark('web'), false);
    assert.equal((await get('web')).status?.restored?.snapshot, 'web.good');
    await muster('exec web -- touch /mark');
    await assert.rejects(create(manifest), /spec\.diskID.*would erase newer data/);
    assert.equal(await hasMark('web'), true);
  });

  it('rebuilds without changing the spec', async () => {
    await muster('exec web -- touch /mark');
    const before = await get('web');
    await muster('rebuild web --force');
    const after = await get('web');
    assert.deepEqual(after.spec, before.spec);
    assert.notEqual(after.status?.diskID, before.status?.diskID);
    assert.equal(await hasMark('web'), false);
    assert.equal(await countEvents('web', 'Rebuilt'), 1);
  });

  it('fails a rebuild of a protected instance, and leaves nothing pending', async () => {
    await muster('exec web -- touch /mark');
    await muster('config set web security.protection.delete=true');
    const { code, stderr } = await tryMuster('rebuild other web --force');
    assert.equal(code, 1);
    assert.match(stderr, /protectedFromDeletion blocks the rebuild/);
    await muster('config unset web security.protection.delete');
    const { spec, status } = await get('web');
    assert.deepEqual([spec.image, status?.operation], ['busybox', undefined]);
    assert.equal(await hasMark('web'), true);
  });

  it('removes the target of a failed copy, and lets the Operation expire', async () => {
    const to = {
      name: 'broken',
      patch: { profiles: ['missing'], security: { protectedFromDeletion: true } },
    };
    const name = await create(build('Copy', 'web', { to }));
    const of = { kind: 'StorageVolume', name: 'data' };
    const ofVolume = await create(
      build('Copy', 'data', { of, to: { name: 'broken', patch: { pool: 'missing' } } }),
    );
    await Promise.all([name, ofVolume].map((one) => wait(one, 'Failed')));
    await assert.rejects(cluster().get(storageVolumes, 'broken'), /there is no StorageVolume/);
    await assert.rejects(get('broken'), /there is no Instance/);
    await eventually('no temporary snapshot', 10_000, async () =>
      assert.deepEqual(await listTemporary(), []),
    );
    await cluster().kubectl(['patch', name, '--type=merge', '-p', '{"spec":{"ttlSecondsAfterFinished":0}}']);
    await cluster().kubectl(['wait', '--for=delete', name, '--timeout=20s']);
  });

  it('fails a copy whose patch has an unknown field, and keeps that result when its TTL changes', async () => {
    const name = await create(build('Copy', 'web', { to: { name: 'typo', patch: { profile: ['small'] } } }));
    const of = { kind: 'StorageVolume', name: 'data' };
    const ofVolume = await create(
      build('Copy', 'data', { of, to: { name: 'broken', patch: { pool: 'missing' } } }),
    );
    await Promise.all([name, ofVolume].map((one) => wait(one, 'Failed')));
    await assert.rejects(cluster().get(storageVolumes, 'broken'), /there is no StorageVolume/);
    await cluster().kubectl([
      'patch',
      name,
      '--type=merge',
      '-p',
      '{"spec":{"ttlSecondsAfterFinished":600}}',
    ]);
    await wait(name, 'Ready=False');
    assert.match(await cluster().kubectl(['get', name]), /unknown field "spec.profile"/);
  });

  it('works for an RBAC role without rules for Operations, and grants it no extra permissions', async () => {
    const admin = readKubeconfig(path.join(cluster().lab.member(1).dataDirectory, 'admin.kubeconfig'));
    const user = await createTenant({
      url: admin.server,
      adminTls: admin,
      namespace: 'default',
      clusterRole: 'view',
    });
    await user.close();
    const as = musterAs(cluster().directory, admin.server, user.tls);
    const grant = async (verbs: string, resources: string) => {
      const name = resources.replaceAll(/\W/g, '-');
      await cluster().kubectl(['create', 'role', name, `--verb=${verbs}`, `--resource=${resources}`]);
      await cluster().kubectl(['create', 'rolebinding', name, `--role=${name}`, `--user=${user.user}`]);
    };
    await grant('create,delete,patch', 'instances,snapshots');
    await grant('get', 'images/content,snapshots/content');
    assert.match((await as('restore web good')).stderr, /cannot create resource "operations"/);
    for (const line of ['restart web -f', 'copy web local']) {
      const { code, stderr } = await as(line);
      assert.equal(code, 0, stderr);
    }
    assert.equal((await get('local')).status?.state, 'Stopped');
    assert(!(await cluster().list(operations)).some(({ status }) => status?.requester?.name === user.user));
    await grant('create', 'operations');
    assert.match((await as('publish web --alias mine')).stderr, /cannot create resource "images"/);
  });

  it('finishes each action exactly once after the client and then the leader are killed', async () => {
    await Promise.all([muster('snapshot restored good'), muster('volume snapshot local data good')]);
    await Promise.all(['restored', 'rebuilt', 'web'].map((name) => muster(`exec ${name} -- touch /mark`)));
    const known = new Set((await cluster().list(operations)).map(({ metadata }) => metadata.name));
    const { leader } = await findLeader(cluster());
    const witness = [1, 2, 3].find((index) => index !== host && `n${index}` !== leader.name) ?? 0;
    const listNew = async () =>
      (await cluster().list(operations, { member: witness })).filter(
        ({ metadata }) => !known.has(metadata.name),
      );
    const kubeconfig = path.join(cluster().lab.member(witness).dataDirectory, 'admin.kubeconfig');
    const lines = [
      ...['restart restarted', 'restore restored good', 'rebuild other rebuilt --force', 'copy source twin'],
      ...[
        'publish source --alias golden',
        'volume restore local data good',
        'volume copy local/data local/spare',
      ],
    ];
    // While their member is paused, no operation can finish.
    const paused = await cluster().pidOf(cluster().lab.member(host));
    await sendSignal(paused, 'SIGSTOP');
    try {
      for (const [index, line] of lines.entries()) {
        const [program, ...first] = musterProgram();
        const client = spawn(program, [...first, '--kubeconfig', kubeconfig, ...line.split(' ')], {
          stdio: 'ignore',
        });
        const ended = once(client, 'exit');
        await eventually(`the write of ${line}`, 30_000, async () =>
          assert.equal((await listNew()).length, index + 1),
        );
        client.kill('SIGKILL');
        await ended;
      }
      const kubectl = (args: readonly string[], input: object) =>
        cluster().kubectl(args, { member: witness, input: JSON.stringify(input) });
      await kubectl(['create', '-f', '-'], build('ForceStop', 'killed'));
      const cancelled = {
        ...build('Rebuild', 'web', {
          diskID: (await cluster().get(instances, 'web', { member: witness })).status?.diskID,
        }),
        metadata: { name: 'regret' },
      };
      await kubectl(['create', '-f', '-'], cancelled);
      await eventually('running operations', 30_000, async () =>
        assert.deepEqual(
          (await listNew()).map(({ status }) => status?.progress !== undefined),
          Array(9).fill(true),
        ),
      );
      await kubectl(['apply', '--server-side', '-f', '-'], {
        ...cancelled,
        spec: { ...cancelled.spec, cancel: true },
      });
      await cluster().kubectl(['wait', '--for=condition=Failed', 'op/regret'], { member: witness });
      await cluster().kill(leader);
    } finally {
      await sendSignal(paused, 'SIGCONT');
    }
    await eventually('finished operations', 120_000, async () => {
      const open = (await listNew()).filter(({ status }) => status?.phase !== 'Succeeded');
      assert.deepEqual(
        open.map(
          ({ metadata, status }) =>
            `${metadata.name} ${status?.phase ?? ''} ${status?.progress ?? status?.outcome?.message ?? ''}`,
        ),
        ['regret Cancelled it was cancelled'],
      );
    });
    await cluster().lab.start(leader);
    await eventually('the former leader', 60_000, () => findLeader(cluster(), Number(leader.name.slice(1))));
    const states = await Promise.all(
      ['restarted', 'killed', 'twin'].map(async (name) => (await get(name)).status?.state),
    );
    assert.deepEqual(states, ['Running', 'Stopped', 'Stopped']);
    assert.deepEqual(await Promise.all(['restored', 'rebuilt', 'web'].map(hasMark)), [false, false, true]);
    assert.equal((await get('rebuilt')).spec.image, 'other');
    await cluster().get(images, 'golden', { member: host });
    await cluster().get(storageVolumes, 'spare', { member: host });
    await eventually('one event for each', 30_000, async () => {
      const counted = [
        ['restarted', 'Stopping'],
        ['killed', 'Killed'],
        ['restored', 'Restored'],
        ['rebuilt', 'Rebuilt'],
        ['data', 'Restored'],
        ['twin', 'Created'],
        ['spare', 'Created'],
      ] as const;
      assert.deepEqual(
        await Promise.all(counted.map(([name, reason]) => countEvents(name, reason))),
        counted.map(() => 1),
      );
      assert.deepEqual(await listTemporary(), []);
    });
  });
});
