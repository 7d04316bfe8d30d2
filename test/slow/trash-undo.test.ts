import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isTrue } from '../../src/api/conditions.ts';
import type { Operation } from '../../src/api/generated/operation.ts';
import {
  backupRestores,
  clusters,
  instances,
  operations,
  snapshots,
  storagePools,
  storageVolumes,
  trashItems,
} from '../../src/api/generated/resources.ts';
import { buildBackupOperation } from '../../src/api/operation.ts';
import { isDiskMissing } from '../../src/api/storage/describe-unusable-disk.ts';
import { nameDiskOf } from '../../src/api/storage/disk-names.ts';
import { formerSettingsAnnotation } from '../../src/api/storage/snapshot-settings.ts';
import { markUnreported } from '../../src/cli/trash-retry.ts';
import { capacityFile } from '../../src/hostagent/storage/sim/sim-space.ts';
import { nameRestoreFor } from '../../src/operations/plan-backup-restore.ts';
import { watchUntil } from '../../src/runtime/watch-until.ts';
import { neverAborted } from '../support/build-objects.ts';
import { tryMuster } from '../support/clients/run-muster.ts';
import { eventually } from '../support/eventually.ts';
import { SimMembers } from '../support/members/sim-members.ts';

const devices = { data: { type: 'disk', disk: { volume: 'data', path: '/data' } } } as const;

describe('cli: undoing with the trash, on simulated hosts', function () {
  this.timeout(180_000);
  this.bail(true); // each case continues from the previous one
  let sim: SimMembers;
  async function muster(line: string, wantedCode = 0): Promise<string> {
    const kubectlEnv = { ...process.env, KUBECONFIG: join(sim.daemons.dataDir('n1'), 'admin.kubeconfig') };
    const { code, stdout, stderr } = await tryMuster({ kubectlEnv }, line.split(' '));
    assert.equal(code, wantedCode, `muster ${line}: ${stdout}${stderr}`);
    return stdout + stderr;
  }
  const poolOn = (member: string) => join(sim.daemons.dataDir(member), 'pools', 'local');
  const untilReady = (name: string) => sim.until(instances, name, (one) => isTrue(one.status, 'Ready'));
  async function listFiles(name: string): Promise<string[]> {
    const instance = await untilReady(name);
    const volume = instance.spec.devices?.['data']?.disk?.volume;
    const disks = [
      instance,
      ...(volume === undefined ? [] : [await sim.until(storageVolumes, volume, () => true)]),
    ];
    return disks.map((one) =>
      join(poolOn(one.status?.member ?? ''), 'instances', nameDiskOf(one), 'rootfs', 'note'),
    );
  }
  const write = async (name: string, text: string) =>
    (await listFiles(name)).forEach((file) => writeFileSync(file, text));
  const read = async (name: string) =>
    (await listFiles(name)).map((file) => readFileSync(file, 'utf8')).join();
  const listItems = async () => (await sim.api.list(trashItems, {}, neverAborted)).items;
  const untilItems = (wanted: string) =>
    eventually(wanted, 60_000, async () =>
      assert.equal(
        (await listItems())
          .map(({ spec }) => `${spec.of.name} ${spec.reason}`)
          .toSorted()
          .join(),
        wanted,
      ),
    );
  const listSnapshots = async () =>
    (await sim.api.list(snapshots, {}, neverAborted)).items.map(
      ({ metadata, status }) => `${metadata.name} ${isTrue(status, 'Ready')}`,
    );
  async function createOn(member: string, text: string) {
    await sim.create(storageVolumes, 'data', { pool: 'local', member });
    await sim.create(instances, 'db', { image: 'busybox', devices });
    await write('db', text);
    await muster(`snapshot db ${text} --without-volumes`);
  }

  before(async () => {
    sim = await SimMembers.start();
    await sim.patch(clusters, 'cluster', { spec: { trash: { retentionHours: 24 } } });
  });
  after(() => sim.daemons[Symbol.asyncDispose]());

  it('swaps a recreated instance and its volume with their trash items on another member, and back', async () => {
    await createOn('n3', 'old');
    await muster('delete --force db');
    await muster('volume delete local data');
    await sim.untilGone(storageVolumes, 'data');
    await createOn('n2', 'new');
    for (const [text, member] of [
      ['old', 'n3'],
      ['new', 'n2'],
      ['old', 'n3'],
    ]) {
      await muster('trash restore --instance db --overwrite');
      assert.deepEqual(
        [await read('db'), (await untilReady('db')).status?.member],
        [`${text},${text}`, member],
      );
      await eventually('its snapshot', 20_000, async () =>
        assert.deepEqual(await listSnapshots(), [`db.${text} true`]),
      );
      await untilItems('data Swapped,db Swapped');
    }
  });

  it('finishes a swap that another member takes over, and does not swap back for a command that has missed its end', async () => {
    const { name = '' } = (await listItems()).find(({ spec }) => spec.of.name === 'db')?.metadata ?? {};
    const request = {
      of: { kind: 'Instance', name: 'db' },
      trashItem: { name, withVolumes: true },
      overwrite: true,
    } as const;
    const wanted = buildBackupOperation('default', request, await untilReady('db')) as Operation;
    const operation = await sim.api.create(operations, markUnreported(wanted), neverAborted);
    const restore = { name: nameRestoreFor(operation) };
    const waiter = { clusterApi: sim.api, signal: neverAborted };
    await watchUntil(waiter, backupRestores, restore, (seen) => seen?.status?.committed);
    await sim.api.mergePatch(
      backupRestores,
      restore,
      { status: { attempts: 2 } },
      { subresource: 'status' },
      neverAborted,
    );
    assert.match(
      await muster('trash restore --instance db --overwrite'),
      /an earlier command has restored db-\w+ already/,
    );
    const { status } = (await sim.api.get(backupRestores, restore, neverAborted)) ?? {};
    assert.deepEqual([status?.phase, status?.attempts, await read('db')], ['Succeeded', 3, 'new,new']);
    await muster('trash restore --instance db --overwrite');
    assert.equal(await read('db'), 'old,old');
    await untilItems('data Swapped,db Swapped');
  });

  it('does not swap a volume again that was already restored with its instance', async () => {
    await muster('trash restore --volume data --overwrite');
    assert.equal(await read('db'), 'old,old');
    await muster('trash purge --all --yes');
  });

  it('undoes the restore of a snapshot with its volumes, and keeps the snapshots', async () => {
    await muster('snapshot db whole --with-volumes');
    await write('db', 'later');
    await sim.patch(instances, 'db', { spec: { description: 'later' } });
    await muster('restore db whole --with-settings');
    const { metadata, spec } = await untilReady('db');
    assert.deepEqual(
      [spec.description, metadata.annotations?.[formerSettingsAnnotation]],
      [undefined, undefined],
    );
    await muster('trash restore --instance db --overwrite');
    assert.deepEqual([await read('db'), (await untilReady('db')).spec.description], ['later,later', 'later']);
    await muster('restore db whole');
    assert.equal(await read('db'), 'old,old');
  });

  it('stops and restarts the instance that uses a volume when only the volume is swapped', async () => {
    await muster('trash restore --volume data --overwrite');
    assert.equal(await read('db'), 'old,later');
  });

  it('refuses to undo for the root disk alone once its volume has left the trash', async () => {
    assert.match(
      await muster('trash restore --instance db --overwrite', 1),
      /the trash lacks what volume data held then/,
    );
    assert.equal(await read('db'), 'old,later');
    await muster('trash purge --all --yes');
  });

  it('attaches the volume of the original read-only beside it', async () => {
    await muster('rebuild --force db');
    await muster('trash restore --instance db --as twin');
    assert.equal((await untilReady('twin')).spec.devices?.['data']?.disk?.readOnly, true);
    await muster('delete --force --purge twin');
  });

  it('keeps the stray disks of a member that returns after healing, despite a full purge and a move there', async () => {
    await sim.patch(clusters, 'cluster', { spec: { healingThresholdSeconds: 30 } });
    await write('db', 'copied');
    await sim.patch(instances, 'db', { spec: { standby: { everySeconds: 900, member: 'n2' } } });
    await sim.create(instances, 'cache', {
      image: 'busybox',
      healing: 'recreate',
      placement: { member: 'n3' },
    });
    await untilReady('cache');
    await sim.patch(instances, 'cache', { spec: { placement: null } });
    await sim.until(instances, 'db', (one) => isTrue(one.status, 'Healable'));
    await write('db', 'newest');
    await sim.crash('n3');
    await eventually('the fence', 90_000, () => muster('cluster fenced n3 --yes'));
    for (const name of ['db', 'cache'])
      await sim.until(instances, name, ({ status }) => status?.member !== 'n3');
    assert.equal(await read('db'), 'copied,copied');
    await sim.revive('n3');
    await untilItems('cache Healed,data Stray,db Stray');
    assert.match(await muster('trash purge --all --yes'), /the stray db-\w+ is kept/);
    assert.match(await muster('stray list'), /db +n3 +Stopped +PlacedElsewhere/);
    await muster('move db --target n3');
    assert.equal(await read('db'), 'copied,copied');
  });

  it('swaps an adopted stray instance with its healed copy, and restores the copy under another name', async () => {
    await muster('stray adopt db');
    assert.equal(await read('db'), 'newest,newest');
    await eventually('its snapshot', 20_000, async () =>
      assert((await listSnapshots()).includes('db.old true')),
    );
    await muster('trash restore --instance db --as beside');
    assert.equal(await read('beside'), 'copied,copied');
    await untilItems('');
    assert.doesNotMatch(await muster('stray list'), /db/);
  });

  it('restores the lost disk of an instance that was renamed after the backup, and names one that the backup lacks', async () => {
    const place = join(sim.daemons.root, 'backups');
    mkdirSync(place);
    const spec = { image: 'busybox', placement: { member: 'n2' } };
    await sim.create(instances, 'till', spec);
    await sim.patch(instances, 'till', { metadata: { labels: { app: 'till' } } });
    await write('till', 'orders');
    await muster(`backup create till ${place} --member n1 --selector app=till --encryption none`);
    await muster('backup run till');
    await muster('rename till shop');
    await sim.create(instances, 'till', spec);
    for (const name of ['shop', 'till']) {
      const [file = ''] = await listFiles(name);
      await sim.patch(instances, name, { spec: { running: false } });
      await sim.until(instances, name, ({ status }) => status?.state === 'Stopped');
      rmSync(join(file, '..', '..'), { recursive: true });
      await sim.patch(instances, name, { spec: { running: true } });
      await sim.until(instances, name, isDiskMissing);
    }
    const output = await muster(`backup restore ${place}`, 1);
    assert.match(
      output,
      /instance default\/shop is restored\n(.*\n)*instance default\/till still lacks its disk/,
    );
    assert.equal(await read('shop'), 'orders');
    for (const name of ['shop', 'till'])
      await sim.api.delete(instances, { namespace: 'default', name }, { purge: true }, neverAborted);
  });

  it('purges only the trash item needed to relieve low space, although its space is freed late', async () => {
    for (const [name, bytes] of [
      ['small', 10],
      ['large', 5_000],
      ['tiny', 10],
      ['live', 4_500],
    ] as const) {
      await muster(`launch busybox ${name} --target n1`);
      await write(name, 'x'.repeat(bytes));
      if (name !== 'live') await muster(`delete --force ${name}`);
    }
    writeFileSync(join(poolOn('n1'), capacityFile), '10000');
    await untilItems('small Deleted,tiny Deleted');
    await sim.until(
      storagePools,
      'local',
      ({ status }) =>
        status?.members?.some(
          ({ totalBytes, shortOfSpace }) => totalBytes === 10_000 && shortOfSpace !== true,
        ) === true,
    );
    assert.match(await muster('trash list'), /SIZE +IN-USE\n.*tiny.* 10B +\d+s\n.*small/);
  });

  it('erases only on request in a pool that is short of space', async () => {
    await write('live', 'x'.repeat(9_500));
    await sim.until(
      storagePools,
      'local',
      ({ status }) => status?.members?.some(({ shortOfSpace }) => shortOfSpace) === true,
    );
    assert.match(await muster('delete --force live', 1), /pool local is short of space.*--purge/);
    await muster('delete --force --purge live');
    rmSync(join(poolOn('n1'), capacityFile));
  });
});
