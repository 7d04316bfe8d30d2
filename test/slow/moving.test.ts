import assert from 'node:assert/strict';
import path from 'node:path';
import { instances, networkForwards, snapshots, storageVolumes } from '../../src/api/generated/resources.ts';
import { runMuster } from '../support/clients/run-muster.ts';
import { clusterTimeoutMs, useTestCluster } from '../support/cluster.ts';
import { eventually } from '../support/eventually.ts';
import { buildInstance, waitUntilReady } from '../support/workloads/instances.ts';
import {
  findTraces,
  launchDiarist,
  prepareMoves,
  runInside,
  waitUntilSettled,
  waitUntilVolumeSettled,
} from '../support/workloads/moves.ts';

describe('cluster: moving, copying, renaming and rebuilding', function () {
  this.timeout(clusterTimeoutMs);
  this.bail(true); // each goes on where the one before it ended
  const cluster = useTestCluster({ name: 'moving', members: 2, prepare: prepareMoves });
  const muster = (words: string) => runMuster(cluster(), words.split(' '));
  const inside = (name: string, script: string) => runInside(cluster(), name, script);
  const change = (name: string, spec: object) =>
    cluster().kubectl(['patch', 'instance', name, '--type=merge', '-p', JSON.stringify({ spec })]);

  it('moves a running instance with its snapshot when its spec names another member', async () => {
    await launchDiarist(cluster(), 'web', 'n1', 'fast');
    await muster('snapshot web before');
    await change('web', { placement: { member: 'n2' } });
    await waitUntilReady(cluster(), ['web']);
    assert.equal(
      (await cluster().get(instances, 'web')).status?.member,
      'n2',
      'it was ready before it had moved',
    );
    const { status } = await waitUntilSettled(cluster(), 'web', 'n2');
    assert.deepEqual([status?.epoch, status?.lastMove?.result], [2, 'Moved']);
    assert.equal(await inside('web', 'cat /diary'), 'start\nstop\nstart\n');
  });

  it('moves the instance between pools of different drivers with "muster move"', async () => {
    await muster('move web --target n1 --storage local');
    await waitUntilSettled(cluster(), 'web', 'n1');
    assert((await findTraces(cluster(), 'web')).every((trace) => !trace.includes('/fast/')));
    assert.equal(await inside('web', 'cat /diary'), 'start\nstop\nstart\nstop\nstart\n');
  });

  it("serves an instance's disk only to the target member of its move", async () => {
    const { uid = '' } = (await cluster().get(instances, 'web')).metadata;
    const query = new URLSearchParams({ uid, call: '{"kind":"offer"}' }).toString();
    const ask = (...as: readonly string[]) =>
      cluster().kubectl(
        [
          ...as,
          'replace',
          '-f',
          '-',
          '--raw',
          `/apis/muster.dev/v1alpha1/namespaces/default/instances/web/transfer?${query}`,
        ],
        { input: '' },
      );
    await assert.rejects(ask(), /only members may transfer disks/);
    await assert.rejects(
      ask('--as=system:member:n2', '--as-group=system:members'),
      /is not moving to system:member:n2/,
    );
  });

  it('renames an instance with its snapshot, even if the old object is pruned immediately', async () => {
    const before = await cluster().get(snapshots, 'web.before');
    // It waits for its profile, so the former one still has the disk.
    await cluster().apply(buildInstance('shop', { renamedFrom: 'web', profiles: ['late'] }));
    await assert.rejects(cluster().kubectl(['delete', 'instance', 'web']), /shop is taking over its disk/);
    await change('shop', { profiles: null });
    await waitUntilSettled(cluster(), 'shop', 'n1');
    await change('shop', { healing: 'recreate' });
    await muster('rename shop store');
    assert.equal((await cluster().get(instances, 'store')).spec.renamedFrom, undefined);
    await change('store', { healing: null });
    await waitUntilSettled(cluster(), 'store', 'n1');
    assert.equal(await inside('store', 'hostname; grep -c stop /diary'), 'store\n4\n');
    await eventually('end of the former names', 60_000, async () => {
      const found = (await cluster().list(snapshots)).map(({ metadata, status }) => [
        metadata.name,
        status?.takenAt,
      ]);
      assert.deepEqual(found, [['store.before', before.status?.takenAt]]);
      assert.deepEqual([await findTraces(cluster(), 'web'), await findTraces(cluster(), 'shop')], [[], []]);
    });
  });

  it('returns the disk to the original instance if the new object is deleted during a rename', async () => {
    // The rename cannot end while the new name of its snapshot is taken.
    const spec = { of: { kind: 'Instance', name: 'nobody' } };
    await cluster().apply({
      apiVersion: snapshots.apiVersion,
      kind: snapshots.kind,
      metadata: { name: 'slip.before' },
      spec,
    });
    await cluster().apply(buildInstance('slip', { renamedFrom: 'store' }));
    await waitUntilReady(cluster(), ['slip']);
    await eventually('the reason', 30_000, async () =>
      assert.match(await cluster().kubectl(['get', 'events']), /RenameBlocked.*"slip.before" already exists/),
    );
    await cluster().kubectl(['delete', 'instance/slip']);
    await waitUntilSettled(cluster(), 'store', 'n1');
    await inside('store', '[ -s /diary ]');
    assert.deepEqual(await findTraces(cluster(), 'slip'), []);
    await cluster().kubectl(['delete', 'snapshot/slip.before']);
  });

  it('leaves an instance its disk if it is protected after the renamed object was created', async () => {
    await cluster().apply(buildInstance('kept', {}));
    await cluster().apply(buildInstance('early', { renamedFrom: 'kept', profiles: ['default', 'later'] }));
    await cluster().apply(buildInstance('kept', { security: { protectedFromDeletion: true } }));
    await muster('profile create later');
    await eventually('the reason', 60_000, async () =>
      assert.match(await cluster().kubectl(['get', 'events']), /RenameBlocked.*would delete instance kept/),
    );
    await waitUntilReady(cluster(), ['kept']);
    await cluster().kubectl(['patch', 'instance/kept', '--type=merge', '-p', '{"spec":{"security":null}}']);
    await waitUntilReady(cluster(), ['early']);
    await cluster().kubectl(['wait', 'instance/kept', '--for=delete']);
    await cluster().kubectl(['delete', 'instance/early']);
  });

  it('keeps both of two snapshots that a rename would give one name', async () => {
    const { apiVersion, kind } = snapshots;
    const of = { kind: 'Instance', name: 'one' };
    await cluster().apply(buildInstance('one', { running: false }));
    await waitUntilReady(cluster(), ['one']);
    await muster('snapshot one alike');
    await cluster().apply({ apiVersion, kind, metadata: { name: 'alike' }, spec: { of } });
    await cluster().kubectl(['wait', 'snapshot/alike', '--for=condition=Ready']);
    await muster('rename one two');
    assert.equal((await cluster().list(snapshots)).filter(({ spec }) => spec.of.name === 'two').length, 2);
  });

  it('clears the rename from the spec', async () => {
    assert.equal((await cluster().get(instances, 'two')).spec.renamedFrom, undefined);
    await muster('delete two');
  });

  it('updates a network forward when its target instance is renamed', async () => {
    const { apiVersion, kind } = networkForwards;
    const spec = { network: 'lan', listenAddress: '10.68.0.10', targets: [{ instance: 'led' }] };
    await cluster().apply({ apiVersion, kind, metadata: { name: 'www' }, spec });
    await cluster().apply(buildInstance('led', { running: false }));
    await waitUntilReady(cluster(), ['led']);
    await muster('rename led followed');
    assert.deepEqual((await cluster().get(networkForwards, 'www')).spec.targets, [{ instance: 'followed' }]);
    await cluster().kubectl(['delete', 'networkforward/www', 'instance/followed']);
  });

  it('continues with a blocked import once the cause is fixed', async () => {
    const file = path.join(cluster().directory, 'blocked.tar');
    await muster('profile create extra');
    await cluster().apply(buildInstance('sent', { running: false, profiles: ['default', 'extra'] }));
    await waitUntilReady(cluster(), ['sent']);
    await muster(`export sent ${file}`);
    await muster('delete sent');
    await muster('profile delete extra');
    await assert.rejects(muster(`import ${file}`), /profile "extra" does not exist/);
    await change('sent', { profiles: null });
    await waitUntilReady(cluster(), ['sent']);
    await muster('delete sent');
  });

  it('imports a snapshot that expires too soon without its expiry, and others with theirs', async () => {
    const file = path.join(cluster().directory, 'expiring.tar');
    const expiryOf = async (name: string) => (await cluster().get(snapshots, name)).spec.expiresAt;
    await cluster().apply(buildInstance('aged', { running: false }));
    await waitUntilReady(cluster(), ['aged']);
    await muster('snapshot aged soon --expiry 30M');
    await muster('snapshot aged later --expiry 7d');
    await muster(`export aged ${file}`);
    await muster(`import ${file} again`);
    assert.equal(await expiryOf('again.soon'), undefined);
    assert.equal(await expiryOf('again.later'), await expiryOf('aged.later'));
    await muster('delete aged again');
  });

  it('rebuilds an instance exactly once per request', async () => {
    await assert.rejects(muster('rebuild store'), /stop it first/);
    await muster('rebuild store --force');
    await inside('store', '[ ! -e /diary ]; touch /since');
    await change('store', { description: 'another change' });
    await waitUntilReady(cluster(), ['store']);
    await inside('store', '[ -e /since ]');
    await assert.rejects(change('store', { image: 'other' }), /or rebuild this one with "muster rebuild"/);
  });

  it('copies the moved and renamed snapshot to another member and pool', async () => {
    await muster('copy store/before twin --target n2 --storage fast');
    await muster('start twin');
    assert.equal(await inside('twin', 'cat /diary'), 'start\nstart\n');
    await waitUntilSettled(cluster(), 'twin', 'n2');
  });

  it('copies a volume to another member under the same name, and through a file with its snapshot', async () => {
    const file = path.join(cluster().directory, 'data.tar');
    await muster('volume create fast data --target n2');
    await muster('volume attach fast data twin /srv');
    await waitUntilReady(cluster(), ['twin']);
    // What is left out of an image is data here.
    await inside('twin', 'cd /srv; mkdir dev etc; echo old >dev/a; echo name >etc/hostname; chown 33 dev/a');
    await muster('volume snapshot fast data old --expiry 30M');
    await inside('twin', 'echo new >/srv/dev/a');
    await muster(`volume export fast data ${file}`);
    await muster(`volume import local ${file} back --target n1`);
    const imported = (await cluster().list(snapshots)).filter(({ spec }) => spec.of.name.startsWith('back'));
    assert.deepEqual(
      imported.map(({ spec }) => spec.expiresAt),
      [undefined],
    );
    await muster('volume copy fast/data fast/data --destination-target n1');
    await muster('volume copy local/back/old fast/past');
    await assert.rejects(muster('volume delete fast data'), /--target/);
    for (const volume of ['fast data store /a', 'local back store /b', 'fast past store /c'])
      await muster(`volume attach ${volume}`);
    await waitUntilReady(cluster(), ['store']);
    const read = 'for v in a b c; do echo $(cat /$v/dev/a /$v/etc/hostname; stat -c %u /$v/dev/a); done';
    assert.equal(await inside('store', read), 'new name 33\nnew name 33\nold name 33\n');
    assert.equal((await cluster().list(storageVolumes)).length, 4);
  });

  it('reports why an instance cannot move, and leaves it running', async () => {
    const { status } = await cluster().get(instances, 'twin');
    await assert.rejects(muster('move twin --target n1'), /n1 has another volume data in storage pool fast/);
    await muster('move twin --cancel');
    assert.equal((await waitUntilSettled(cluster(), 'twin', 'n2')).status?.pid, status?.pid);
  });

  it('keeps an instance where it is while it shares a volume', async () => {
    await muster('volume detach fast data store');
    const devices = { back: { type: 'disk', disk: { path: '/b', pool: 'local', volume: 'back' } } } as const;
    await muster('volume set local back security.shared=true');
    await cluster().apply(buildInstance('reader', { devices, running: false }));
    await waitUntilReady(cluster(), ['reader', 'store']);
    await assert.rejects(
      muster('move store --target n2'),
      /volume back, which is on n1 and stays there because reader uses it too/,
    );
    await muster('move store --cancel');
    await cluster().kubectl(['delete', 'instance/reader']);
  });

  it('moves to a group, with the volumes that it alone uses and their snapshots', async () => {
    await inside('store', 'echo last | tee -a /b/dev/a /c/dev/a');
    await muster('cluster group create far');
    await muster('move store --target @far --no-wait');
    await muster('move store --cancel');
    assert.deepEqual((await cluster().get(instances, 'store')).spec.placement, { member: 'n1' });
    await muster('cluster group assign n2 default,far');
    await muster('move store --target @far');
    await waitUntilSettled(cluster(), 'store', 'n2');
    for (const name of ['back', 'past']) await waitUntilVolumeSettled(cluster(), name, 'n2');
    assert.equal(
      await inside('store', 'echo $(cat /[bc]/dev/a; stat -c %u /[bc]/dev/a)'),
      'new last old last 33 33\n',
    );
  });

  it('refuses to raise a limit beyond what the member has', async () => {
    const patch = (what: string, spec: object) =>
      cluster().kubectl(['patch', what, '--type=merge', '-p', JSON.stringify({ spec })]);
    const root = (size: string) => ({ devices: { root: { disk: { size } } } });
    await assert.rejects(change('twin', { resources: { memory: '100Ti' } }), /member n2 lacks .* of memory/);
    await assert.rejects(
      patch('profile/default', { resources: { memory: '100Ti' } }),
      /member n2 lacks .* of memory/,
    );
    await patch('storagevolume/past', { size: '600MiB' });
    await assert.rejects(change('twin', root('600MiB')), /member n2 lacks .* in storage pool fast/);
    await change('twin', root('300MiB'));
    await assert.rejects(patch('storagevolume/past', { size: '900MiB' }), /in storage pool fast/);
    // On a member that is overbooked a limit can still be lowered.
    await patch('cluster/cluster', { placement: { diskPercent: 50 } });
    await change('twin', root('200MiB'));
  });
});
