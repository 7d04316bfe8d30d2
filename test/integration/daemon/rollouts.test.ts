import assert from 'node:assert/strict';
import path from 'node:path';
import { musterProgram } from '../../../scripts/lab/musterd-program.ts';
import { tryCommand } from '../../../scripts/lab/run-command.ts';
import { findCondition, isTrue } from '../../../src/api/conditions.ts';
import type { InstanceSet, InstanceSetSpec } from '../../../src/api/generated/instance-set.ts';
import type { Instance } from '../../../src/api/generated/instance.ts';
import { instances, instanceSets, snapshots, storageVolumes } from '../../../src/api/generated/resources.ts';
import { isReady } from '../../../src/api/instance/is-ready.ts';
import { neverAborted } from '../../support/build-objects.ts';
import { readRows } from '../../support/clients/muster-as.ts';
import { eventually } from '../../support/eventually.ts';
import { SimMembers } from '../../support/members/sim-members.ts';

const inPlace = { updateStrategy: { type: 'InPlace', onFailure: 'Restore' } } as const;

describe('daemon: rollouts on simulated hosts', function () {
  this.timeout(180_000);
  let sim: SimMembers;
  function run(line: string) {
    const [program, ...first] = musterProgram();
    const kubeconfig = path.join(sim.daemons.dataDir('n1'), 'admin.kubeconfig');
    return tryCommand(program, [...first, '--kubeconfig', kubeconfig, ...line.split(' ')]);
  }
  const muster = (line: string) => run(`rollout ${line}`);
  const until = (name: string, reason = 'Ready'): Promise<InstanceSet> =>
    sim.until(
      instanceSets,
      name,
      ({ metadata, status }) =>
        status?.observedGeneration === metadata.generation &&
        findCondition(status, 'Ready')?.reason === reason,
    );
  async function list(name: string): Promise<readonly Instance[]> {
    return (await sim.api.list(instances, { labelSelector: `muster.dev/instance-set=${name}` }, neverAborted))
      .items;
  }
  async function create(name: string, spec: Partial<InstanceSetSpec>): Promise<readonly Instance[]> {
    await sim.create(instanceSets, name, {
      replicas: 2,
      updateStrategy: { type: 'Replace' },
      template: { spec: { image: 'busybox' } },
      ...spec,
    });
    await until(name);
    return list(name);
  }
  const change = (name: string, spec: object) =>
    sim.patch(instanceSets, name, { spec: { template: { spec } } });
  /** What has happened to each replica since. */
  async function compare(name: string, before: readonly Instance[]): Promise<string> {
    const words = (await list(name)).map(({ metadata, status }, index) => {
      const old = before[index];
      if (metadata.uid !== old?.metadata.uid) return 'new';
      if (status?.diskID !== old?.status?.diskID) return 'restored';
      return status?.pid === old?.status?.pid ? 'same' : 'restarted';
    });
    return words.join(' ');
  }
  const untilNoSnapshots = () =>
    eventually('no snapshots', 60_000, async () =>
      assert.deepEqual(
        (await sim.api.list(snapshots, {}, neverAborted)).items.map(({ metadata }) => metadata.name),
        [],
      ),
    );

  before(async () => {
    sim = await SimMembers.start();
  });
  after(() => sim.daemons[Symbol.asyncDispose]());

  it('updates replicas in place, restarts them only if needed, and undoes the rollout', async () => {
    const before = await create('live', inPlace);
    await change('live', { resources: { memory: '80Mi' } });
    await until('live');
    assert.equal(await compare('live', before), 'same same');
    await change('live', { config: { 'environment.RELEASE': '2' } });
    assert.match(
      (await muster('status instanceset/live')).stdout,
      /2\/2 updated, 2\/2 ready: the rollout is complete\n$/,
    );
    assert.equal(await compare('live', before), 'restarted restarted');
    assert.equal((await muster('undo live --to-revision 1')).code, 0);
    await until('live');
    assert.deepEqual(
      (await list('live')).map(({ spec }) => spec),
      before.map(({ spec }) => spec),
    );
    assert.match(
      readRows(await muster('history live')).join('\n'),
      /^2 .* superseded\n3 .* superseded\n4 .* deployed$/,
    );
    await untilNoSnapshots();
  });

  it('rolls back what it changed, with its own settings, and then scales with the old template', async () => {
    await create('bad', { ...inPlace, progressDeadlineSeconds: 2 });
    await sim.patch(instances, 'bad-1', { spec: { readiness: { command: ['true'] } } });
    await sim.until(instances, 'bad-1', isReady);
    const before = await list('bad');
    await change('bad', { readiness: { command: ['false'] } });
    const { code, stdout } = await muster('status bad -o json');
    assert.partialDeepStrictEqual(
      [code, JSON.parse(stdout)],
      [1, { state: 'Failed', reason: 'RolledBack', readyReplicas: 2 }],
    );
    assert.equal(await compare('bad', before), 'same restored');
    assert.deepEqual(
      (await list('bad')).map(({ spec }) => spec),
      before.map(({ spec }) => spec),
    );
    await untilNoSnapshots();
    await sim.patch(instanceSets, 'bad', { spec: { replicas: 3 } });
    assert.equal((await sim.until(instances, 'bad-2', isReady)).spec.readiness, undefined);
    const failed = await list('bad');
    await muster('undo bad');
    await until('bad');
    assert.equal(await compare('bad', failed), 'same same same');
  });

  it('rolls back a change that names a missing Secret, although the replica runs on', async () => {
    const before = await create('secret', { ...inPlace, progressDeadlineSeconds: 2 });
    await change('secret', { envFrom: [{ secretRef: { name: 'missing' } }] });
    const { status } = await until('secret', 'RolledBack');
    assert.match(findCondition(status, 'Ready')?.message ?? '', /Secret "missing" does not exist/);
    assert.equal(await compare('secret', before), 'same restored');
    await untilNoSnapshots();
  });

  it('holds a change while paused, and updates a stopped replica without starting it', async () => {
    const before = await create('held', {
      ...inPlace,
      paused: true,
      updateStrategy: { type: 'InPlace', onFailure: 'Restore', maxUnavailable: 2 },
    });
    await sim.patch(instances, 'held-0', { spec: { running: false } });
    await change('held', { description: 'new' });
    assert.equal((await muster('status held')).code, 3);
    assert.deepEqual((await list('held'))[1]?.spec, before[1]?.spec);
    await muster('resume held');
    const { status } = await until('held', 'ReplicaStopped');
    assert.deepEqual([status?.updatedReplicas, status?.readyReplicas, status?.rollout], [2, 1, undefined]);
    assert.equal((await list('held'))[0]?.spec.running, false);
  });

  it('rolls out a template whose instances are set to be stopped', async () => {
    await create('cold', { ...inPlace, template: { spec: { image: 'busybox', running: false } } });
    await change('cold', { description: 'new' });
    const { status } = await until('cold');
    assert.deepEqual([status?.updatedReplicas, status?.readyReplicas], [2, 0]);
  });

  it('restarts and replaces replicas with a surge replica, which it then removes', async () => {
    const before = await create('wide', {
      updateStrategy: { type: 'Replace', maxUnavailable: 0, maxSurge: 1 },
    });
    assert.equal((await muster('restart wide')).code, 0);
    await until('wide');
    assert.equal(await compare('wide', before), 'restarted restarted');
    await change('wide', { description: 'new' });
    await until('wide');
    assert.equal(await compare('wide', before), 'new new');
  });

  it('keeps the volume of a replica when it is replaced, and when the set is deleted', async () => {
    const devices = { data: { type: 'disk', disk: { path: '/srv', volume: 'data' } } };
    const volumeClaimTemplates = [{ metadata: { name: 'data' }, spec: { pool: 'local' } }];
    const before = await create('kept', {
      replicas: 1,
      volumeClaimTemplates,
      template: { spec: { image: 'busybox', devices } },
    });
    const { metadata } = await sim.until(storageVolumes, 'data-kept-0', ({ status }) =>
      isTrue(status, 'InUse'),
    );
    await change('kept', { description: 'new' });
    await until('kept');
    assert.equal(await compare('kept', before), 'new');
    await sim.remove(instanceSets, 'kept');
    await sim.untilGone(instances, 'kept-0');
    const left = await sim.until(storageVolumes, 'data-kept-0', ({ status }) => !isTrue(status, 'InUse'));
    assert.deepEqual([left.metadata.uid, left.metadata.deletionTimestamp], [metadata.uid, undefined]);
  });

  it('logs the deletions of a scale-down and a rename under the user who requested them', async () => {
    await create('logged', {});
    await sim.patch(instanceSets, 'logged', { spec: { replicas: 1 } });
    await sim.create(instances, 'former', { image: 'busybox' });
    await sim.until(instances, 'former', isReady);
    await sim.create(instances, 'heir', { image: 'busybox', renamedFrom: 'former' });
    const user = (await until('logged')).status?.requestedBy ?? assert.fail('no user is recorded');
    for (const name of ['logged-1', 'former'])
      await eventually(`the deletion of ${name}`, 60_000, async () => {
        const { stdout } = await run(`audit --verb delete --user ${user} --name ${name}`);
        assert.match(stdout, new RegExp(name));
      });
  });

  it('refuses commands that cannot work, with exit code 2', async () => {
    for (const [line, want] of [
      ['status none', /InstanceSet "none" not found/],
      ['status live --timeout soon', /--timeout takes a duration/],
      ['undo live --to-revision 9', /has no revision 9/],
      ['retry live', /no failed in-place rollout/],
    ] as const) {
      const { code, stderr } = await muster(line);
      assert.match(`${code} ${stderr}`, new RegExp(`^2 .*${want.source}`));
    }
  });
});
