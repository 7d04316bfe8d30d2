import assert from 'node:assert/strict';
import {
  instances,
  profiles,
  snapshots,
  storageVolumes,
  transfers,
} from '../../../src/api/generated/resources.ts';
import type { TransferSpec } from '../../../src/api/generated/transfer.ts';
import { runMuster } from '../../support/clients/run-muster.ts';
import type { TestCluster } from '../../support/cluster.ts';
import { useLinkedClusters } from '../../support/clusters/linked-clusters.ts';
import { eventually } from '../../support/eventually.ts';
import { buildInstance, buildList } from '../../support/workloads/instances.ts';
import { findTraces, launchDiarist, prepareMoves, runInside } from '../../support/workloads/moves.ts';
import { assertNeverTwice, letIn, untilSnapshots, untilStates } from '../../support/workloads/replication.ts';

// Cluster a has the pool "fast" on btrfs, and b only "local". Both are asked through n1, and web is not there.
describe('long: copies and moves between linked clusters', function () {
  this.timeout(400_000);
  const open = useLinkedClusters({
    a: { name: 'xcopa', members: 2, prepare: prepareMoves },
    b: { name: 'xcopb', members: 1 },
  });
  const begin = (cluster: TestCluster, name: string, spec: Omit<TransferSpec, 'of'>) =>
    cluster.apply({
      apiVersion: transfers.apiVersion,
      kind: transfers.kind,
      metadata: { name },
      spec: { of: { kind: 'Instance', name: 'web' }, ...spec },
    });
  const until = (cluster: TestCluster, name: string, wanted: RegExp) =>
    eventually(`transfer ${name} at ${wanted.source}`, 180_000, async () => {
      assert.match(JSON.stringify((await cluster.get(transfers, name)).status), wanted);
    });

  it('pulls a copy of an instance under a new name into a pool of another driver, and refreshes it', async () => {
    const { a, b } = open();
    await letIn(a, 'b', 'muster:link-source');
    await launchDiarist(a, 'web', 'n2', 'fast');
    await runInside(a, 'web', 'echo early >/note');
    await runMuster(a, ['snapshot', 'web', 'early']);
    await runInside(a, 'web', 'echo first >/note');
    const copy = ['copy', 'a:web', 'twin', '--storage', 'local'];
    await runMuster(b, copy);
    await untilStates(b, { twin: 'Stopped' });
    await assert.rejects(runMuster(b, copy), /twin already/);
    await runInside(a, 'web', 'echo later >/note');
    await runMuster(b, [...copy, '--refresh']);
    await runMuster(b, ['start', 'twin']);
    assert.equal(await runInside(b, 'twin', 'cat /note'), 'later\n');
    await assert.rejects(runMuster(b, [...copy, '--refresh']), /twin is running on the target/);
    await runMuster(b, ['restore', 'twin', 'early']);
    assert.equal(await runInside(b, 'twin', 'cat /note'), 'early\n');
    await runMuster(b, ['delete', 'twin', '--force']);
  });

  it("lets the linked cluster read a snapshot's files, but no native stream, listing or live disk", async () => {
    const { a, b } = open();
    const through = '/apis/muster.dev/v1alpha1/clusterlinks/a/proxy/apis/muster.dev/v1alpha1/namespaces';
    const { uid = '' } = (await a.get(snapshots, 'web.early')).metadata;
    const ask = async (path: string, call: object) => {
      const query = new URLSearchParams({ uid, call: JSON.stringify(call) }).toString();
      const { stderr, stdout } = await b.tryKubectl(
        ['replace', '--raw', `${through}/${path}/transfer?${query}`, '-f', '-'],
        { input: '' },
      );
      return stderr + stdout;
    };
    assert.match(await ask('default/snapshots/web.early', { kind: 'state' }), /ustar/);
    for (const call of [{ kind: 'offer' }, { kind: 'stream', tag: 't' }, { kind: 'end', tag: 't' }])
      assert.match(await ask('default/snapshots/web.early', call), /files of a snapshot/);
    assert.match(await ask('default/instances/web', { kind: 'state' }), /Forbidden/);
    assert.match(await ask('muster-system/snapshots/web.early', { kind: 'state' }), /Forbidden/);
  });

  it('moves nothing for a link that may only read, and leaves nothing', async () => {
    const { a, b } = open();
    await assert.rejects(runMuster(b, ['move', 'a:web', 'web', '--storage', 'local']), /cannot patch/);
    await Promise.all([untilStates(a, { web: 'Running' }), untilStates(b, {}), untilSnapshots(a, [/early/])]);
    await untilSnapshots(b, []);
    // A look from a cache that lags writes the record once more, and removes it.
    await eventually('no trace', 20_000, async () => assert.deepEqual(await findTraces(b, 'web'), []));
  });

  it("counts against the target cluster's quota", async () => {
    const { a, b } = open();
    await Promise.all([letIn(a, 'b'), letIn(b, 'a')]);
    await b.kubectl(['create', 'quota', 'none', '--hard=count/instances.muster.dev=0']);
    await assert.rejects(runMuster(b, ['copy', 'a:web', 'web']), /exceeded quota/);
    await assert.rejects(runMuster(a, ['copy', 'web', 'b:']), /exceeded quota/);
    await b.kubectl(['delete', 'quota', 'none']);
  });

  it('reports what the target lacks before anything stops, and can be cancelled', async () => {
    const { a, b } = open();
    await begin(a, 'stuck', { to: 'b', mode: 'Move' });
    await until(a, 'stuck', /storage pool \\"fast\\" does not exist/);
    await a.kubectl(['delete', 'transfer', 'stuck']);
    await untilStates(b, {});
    assert.equal(await runInside(a, 'web', 'cat /diary'), 'start\n');
  });

  it('aborts the transfer of an instance if a volume is attached to it meanwhile', async () => {
    const { a, b } = open();
    await begin(a, 'late', { to: 'b' });
    await until(a, 'late', /storage pool/);
    await runMuster(a, ['volume', 'create', 'fast', 'late']);
    await runMuster(a, ['volume', 'attach', 'fast', 'late', 'web', '/srv']);
    await until(a, 'late', /volume late was attached to it during the transfer.*"Failed"/);
    await runMuster(a, ['volume', 'detach', 'fast', 'late', 'web']);
    await a.kubectl(['delete', 'storagevolume', 'late']);
    await untilStates(b, {});
  });

  it('loses nothing when the members of both clusters are killed in every phase', async () => {
    const { a, b } = open();
    await runInside(a, 'web', 'head -c 30000000 /dev/urandom >/large; md5sum /large >/sum');
    await begin(a, 'away', { to: 'b', mode: 'Move', pool: 'local' });
    const phases = ['Preparing', 'Copying', 'Applying', 'Snapshots', 'Stopping', 'HandingOver'];
    const members = [
      [a, 1],
      [a, 2],
      [b, 1],
    ] as const;
    const hit: string[] = [];
    await eventually('the end of the move', 380_000, async () => {
      const { phase = '', final = false } = (await a.get(transfers, 'away')).status ?? {};
      const step = `${phase}${final ? ' again' : ''}`;
      if (phases.includes(phase) && !hit.includes(step)) {
        hit.push(step);
        await Promise.all(members.map(([cluster, index]) => cluster.kill(cluster.lab.member(index))));
        await Promise.all(members.map(([cluster, index]) => cluster.lab.start(cluster.lab.member(index))));
      }
      assert.equal(phase, 'Completed');
    });
    console.log(`      killed in: ${hit.join(', ')}`);
    assert(hit.length >= 5);
    assert.equal(await runInside(b, 'web', 'md5sum -cs /sum; cat /diary'), 'start\nstop\nstart\n');
    await Promise.all([untilStates(a, {}), untilSnapshots(b, [/^web\.early$/])]);
    assertNeverTwice(open(), 'web');
  });

  it('pulls a moved instance back into a btrfs pool, and moves a standalone volume', async () => {
    const { a, b } = open();
    await runMuster(a, ['move', 'b:web', 'web', '--storage', 'fast', '--target', 'n2']);
    assert.equal(
      await runInside(a, 'web', 'md5sum -cs /sum; cat /diary'),
      'start\nstop\nstart\nstop\nstart\n',
    );
    assert.equal((await a.get(instances, 'web')).status?.member, 'n2');
    assertNeverTwice(open(), 'web');
    await runMuster(b, ['volume', 'create', 'local', 'data', '--target', 'n1']);
    await runMuster(b, ['volume', 'move', 'local/data', 'a:fast/moved']);
    assert.equal((await a.get(storageVolumes, 'moved')).spec.pool, 'fast');
    await b.kubectl(['wait', '--for=delete', 'storagevolume/data', '--timeout=30s']);
  });

  it('replicates a volume that two instances use, and a profile that is missing there', async () => {
    const { a, b } = open();
    const devices = { srv: { type: 'disk', disk: { volume: 'moved', path: '/srv' } } };
    await a.apply({
      apiVersion: profiles.apiVersion,
      kind: profiles.kind,
      metadata: { name: 'common' },
      spec: { devices },
    });
    await a.kubectl(['delete', 'instance', 'web']);
    await a.apply(
      buildList(['left', 'right'].map((name) => buildInstance(name, { profiles: ['default', 'common'] }))),
    );
    await untilStates(a, { left: 'Running', right: 'Running' });
    await runInside(a, 'left', 'echo shared >/srv/note');
    await runMuster(b, ['project', 'demote-replica', 'default', '--from', 'a']);
    await runMuster(a, ['project', 'promote-replica', 'default']);
    await runMuster(a, ['replicator', 'create', 'safe', 'cluster=b', 'user.note=x']);
    await runMuster(a, ['replicator', 'edit', 'safe'], {
      input: 'cluster: b\npool: local\nconfig: { user.note: y1 }',
    });
    assert.equal(await runMuster(a, ['replicator', 'get', 'safe', 'user.note']), 'y1\n');
    await runMuster(a, ['replicator', 'run', 'safe']);
    await runMuster(a, ['profile', 'set', 'common', 'user.later=yes']);
    await runMuster(a, ['replicator', 'run', 'safe']);
    assert.match(
      await runMuster(a, ['replicator', 'list']),
      /^safe +b .* Completed +\d+s +one instant; without moved$/m,
    );
    assert.equal((await b.get(profiles, 'common')).spec.config?.['user.later'], 'yes');
    await runMuster(b, ['project', 'promote-replica', 'default', '--force']);
    await untilStates(b, { left: 'Running', right: 'Running' });
    assert.equal(await runInside(b, 'right', 'cat /srv/note'), 'shared\n');
  });
});
