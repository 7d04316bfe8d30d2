import assert from 'node:assert/strict';
import { globSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import path from 'node:path';

import { waitUntilServing } from '../../scripts/lab/wait-until-serving.ts';
import { findCondition } from '../../src/api/conditions.ts';
import type { InstanceSpec } from '../../src/api/generated/instance.ts';
import { clusters, instances, instanceSets, members } from '../../src/api/generated/resources.ts';
import { allocatableOf } from '../../src/api/placement/allocatable.ts';
import type { Plan } from '../../src/api/plan.ts';
import { runMuster, tryMuster } from '../support/clients/run-muster.ts';
import { clusterTimeoutMs, useTestCluster } from '../support/cluster.ts';
import { eventually } from '../support/eventually.ts';
import { killHost } from '../support/workloads/healing.ts';
import { applyImage, buildInstance, buildList, waitUntilReady } from '../support/workloads/instances.ts';

const chain = ['db', 'app', 'proxy'];

describe('smoke: what the cluster survives', function () {
  this.timeout(clusterTimeoutMs);
  this.bail(true); // each case continues where the one before it ended
  const cluster = useTestCluster({ name: 'survive', members: 3, prepare: applyImage });
  const muster = (line: string) => runMuster(cluster(), line.split(' '));
  const attempt = (line: string, input = '') => tryMuster(cluster(), line.split(' '), { input });
  const on = (member: string, name: string, spec: Partial<InstanceSpec> = {}) =>
    buildInstance(name, { placement: { member }, ...spec });
  const untilSays = (name: string, type: string, want: RegExp, member = 1) =>
    eventually(`${name} says ${want.source}`, 60_000, async () => {
      const said = findCondition((await cluster().get(instances, name, { member })).status, type);
      assert.match(`${said?.status} ${said?.reason}: ${said?.message}`, want);
    });

  it('starts an instance only after its dependencies serve, and says for which it waits', async () => {
    await cluster().apply(
      buildList([
        on('n2', 'app', { boot: { after: ['db'] } }),
        on('n3', 'proxy', { boot: { after: ['app'] } }),
      ]),
    );
    await untilSays('app', 'Ready', /WaitingForDependency: it starts after db, which does not exist/);
    await untilSays('proxy', 'Ready', /it starts after app, which is not serving yet/);
    await assert.rejects(
      cluster().apply(on('n1', 'db', { boot: { after: ['proxy'] } })),
      /a cycle: db after proxy after app after db/,
    );
    await cluster().apply(on('n1', 'db'));
    await waitUntilReady(cluster(), chain);
  });

  it('stops nothing when a dependency stops, and follows its rename', async () => {
    await muster('stop db --force');
    await muster('rename db store');
    assert.deepEqual((await cluster().get(instances, 'app')).spec.boot?.after, ['store']);
    await muster('rename store db');
    assert.equal((await cluster().get(instances, 'app')).status?.state, 'Running');
    await muster('start db');
  });

  it('explains the loss of a member, of each member, and of a failure domain', async () => {
    const { code, stdout } = await attempt('explain loss n1');
    assert.match(
      stdout,
      /n1 fails, the quorum holds.*default\/db +down +no backup +.*its disk is local.*keep running: 2/s,
    );
    assert.equal(code, 3);
    const { losses } = JSON.parse((await attempt('explain loss -o json')).stdout) as {
      losses: { instances: { name: string }[] }[];
    };
    assert.deepEqual(
      losses.map((one) => one.instances.map(({ name }) => name).join()),
      chain.map((name) => `default/${name}`),
    );
    assert.equal((await attempt('explain loss --failure-domain default')).code, 5);
    assert.match(
      (await attempt('explain loss --failure-domain none')).stderr,
      /no member is in failure domain "none"/,
    );
  });

  it('reports whether an instance or InstanceSet with mustSurvive would survive a failure', async () => {
    const spec = { replicas: 1, mustSurvive: {}, template: { spec: { image: 'busybox' } } };
    await cluster().apply({
      apiVersion: instanceSets.apiVersion,
      kind: 'InstanceSet',
      metadata: { name: 'web' },
      spec,
    });
    await cluster().apply(on('n1', 'db', { mustSurvive: {} }));
    await untilSays('db', 'Survivable', /^False WouldNotSurvive: if member n1 fails: .*its disk is local/);
    assert.match((await attempt('doctor')).stdout, /Instance default\/db +would not survive/);
    assert.equal((await attempt('explain loss n1')).code, 4);
    await cluster().kubectl(['wait', '--for=condition=Survivable=False', 'instanceset/web', '--timeout=50s']);
    await cluster().kubectl(['scale', 'instanceset/web', '--replicas=2']);
    await cluster().kubectl(['wait', '--for=condition=Survivable', 'instanceset/web', '--timeout=50s']);
    await cluster().kubectl(['delete', 'instanceset/web', '--cascade=foreground']);
  });

  it('plans a change that takes the spare capacity of another workload', async () => {
    await muster('cluster set cluster.offline_threshold=11 cluster.healing_threshold=1');
    const bytes = allocatableOf(await cluster().get(members, 'n1')).memoryBytes;
    const resources = { memory: `${Math.floor((0.6 * bytes) / 2 ** 20)}Mi` };
    const kept = { resources, mustSurvive: {}, standby: { everySeconds: 900, member: 'n2' } };
    const plan = async (object: object) =>
      (JSON.parse((await attempt('plan -f - -o json', JSON.stringify(object))).stdout) as Plan).objects;
    assert.doesNotMatch(JSON.stringify(await plan(on('n1', 'new', kept))), /AtRisk/);
    await cluster().apply(on('n1', 'db', kept));
    await untilSays('db', 'Survivable', /^True/);
    assert.match(await muster('explain loss n1'), /default\/db +healed on n2 +a copy, \d min old/);
    const { effects } = (await plan(on('n2', 'big', { resources }))).find(({ name }) => name === 'db') ?? {};
    assert.match(JSON.stringify(effects), /AtRisk.*if member n1 fails: .*does not have enough memory/);
    await cluster().apply(on('n1', 'db', { standby: kept.standby, resources }));
    await untilSays('db', 'Survivable', /^undefined/);
    await untilSays('db', 'Healable', /^True/);
  });

  it('withdraws a standby copy that its member has lost, and makes a new one although the snapshot quota is full', async () => {
    const readCopy = async () => (await cluster().get(instances, 'db')).status?.standby?.copy?.at;
    const listCopies = () =>
      globSync(path.join(cluster().lab.member(2).dataDirectory, 'pools/*/instances/standby*'));
    await cluster().kubectl(['create', 'quota', 'full', '--hard=count/snapshots.muster.dev=0']);
    const lost = await readCopy();
    assert.notDeepEqual(listCopies(), []);
    for (const copy of listCopies()) await rm(copy, { recursive: true });
    // The member would find that within 30 s by itself.
    const check = JSON.stringify({ status: { standby: { check: lost } } });
    await cluster().kubectl(['patch', 'instance/db', '--subresource=status', '--type=merge', '-p', check]);
    await eventually('a new copy', 60_000, async () => assert((await readCopy()) > lost));
    assert.notDeepEqual(listCopies(), []);
    assert.match(
      await cluster().kubectl(['get', 'events']),
      /StandbyLost .*the root disk is missing from pool/,
    );
    await untilSays('db', 'Healable', /^True/);
    await cluster().kubectl(['delete', 'quota', 'full']);
  });

  /** The last to start is n1, which has db, after it has been missing for longer than the healing threshold. */
  async function powerCycle(): Promise<void> {
    const all = await cluster().lab.listMembers();
    await Promise.all(all.map(killHost));
    for (const member of all.slice(1)) await cluster().lab.start(member);
    await waitUntilServing(cluster().lab.member(2));
    await untilSays('app', 'Ready', /it starts after db/, 2);
    await eventually('n1 is waited for', 60_000, async () => {
      const { healing, awaitedSince } = (await cluster().get(members, 'n1', { member: 2 })).status ?? {};
      assert.deepEqual([healing?.state, awaitedSince !== undefined], ['Waiting', true]);
    });
    await cluster().lab.start(cluster().lab.member(1));
    await waitUntilServing(cluster().lab.member(1));
    await untilInOrder();
    assert.equal((await cluster().get(members, 'n1')).status?.awaitedSince, undefined);
  }

  async function untilInOrder(): Promise<void> {
    await untilSays('proxy', 'Ready', /^True/, 3);
    const found = await Promise.all(chain.map((name) => cluster().get(instances, name)));
    const times = found.map(({ status }) => status?.startedAt ?? '');
    assert.deepEqual(
      [times, found.map(({ status }) => [status?.state, status?.member, status?.healed])],
      [times.toSorted(), ['n1', 'n2', 'n3'].map((member) => ['Running', member, undefined])],
    );
  }

  it('starts instances in order after all members were killed, and does not fail over from a late member', async () => {
    await powerCycle();
  });

  it('stops instances in reverse order for a cluster shutdown, and restarts them if it is cancelled', async () => {
    const done = attempt('cluster shutdown --yes');
    const stopped: string[] = [];
    await eventually('all are stopped', 90_000, async () => {
      const down = (await cluster().list(instances)).filter(({ status }) => status?.pid === undefined);
      stopped.push(down.map(({ metadata }) => metadata.name).join());
      assert.equal(down.length, chain.length);
    });
    for (const seen of stopped) assert.match(seen, /^((app,(db,)?)?proxy)?$/);
    const { code, stdout, stderr } = await done;
    assert.match(`${code} ${stdout}`, /^0 The cluster is shut down/, stderr);
    await untilSays('db', 'Ready', /^False ClusterShutdown/);
    assert((await cluster().get(instances, 'db')).status?.standby?.copy?.shutdown !== undefined);
    assert.match((await attempt('doctor')).stdout, /shutdown +the hosts may be powered off/);
    const { shutdown } = (await cluster().get(clusters, 'cluster')).spec ?? {};
    await muster('cluster shutdown --cancel');
    await untilInOrder();
    const again = [
      'patch',
      'cluster',
      'cluster',
      '--type=merge',
      '-p',
      JSON.stringify({ spec: { shutdown } }),
    ];
    await assert.rejects(cluster().kubectl(again), /each one needs a new value/);
  });

  it('starts what ran before when the hosts return from a shutdown', async () => {
    await cluster().apply(
      buildList([on('n3', 'manual', { boot: { autostart: false } }), on('n3', 'idle', { running: false })]),
    );
    await waitUntilReady(cluster(), ['manual', 'idle']);
    await muster('cluster shutdown --yes');
    assert.match((await attempt('start idle')).stderr, /stopped until the shutdown of the cluster ends/);
    await muster('stop idle --no-wait');
    await powerCycle();
    await untilSays('manual', 'Running', /^True/);
    await untilSays('idle', 'Running', /^False Stopped/);
  });
});
