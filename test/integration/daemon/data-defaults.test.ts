import assert from 'node:assert/strict';
import { globSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { generateIdentity } from 'age-encryption';
import { resourceQuotas, secrets } from '../../../src/api/builtin.ts';
import { isTrue } from '../../../src/api/conditions.ts';
import * as kinds from '../../../src/api/generated/resources.ts';
import { cloudInitIdAnnotation } from '../../../src/api/instance/adoption.ts';
import { outOfServiceLabel } from '../../../src/api/instance/out-of-service.ts';
import { capacityFile } from '../../../src/hostagent/storage/sim/sim-space.ts';
import { neverAborted } from '../../support/build-objects.ts';
import { tryMuster } from '../../support/clients/run-muster.ts';
import { eventually } from '../../support/eventually.ts';
import { SimMembers } from '../../support/members/sim-members.ts';

const { instances, instanceSets, storageVolumes } = kinds;
const devices = { data: { type: 'disk', disk: { volume: 'data', path: '/data' } } } as const;

describe('with default settings, nothing erases or mixes data', function () {
  this.timeout(120_000);
  this.bail(true); // each case continues from the previous one
  let sim: SimMembers;
  async function muster(line: string, wantedCode = 0): Promise<string> {
    const KUBECONFIG = path.join(sim.daemons.dataDir('n1'), 'admin.kubeconfig');
    const words = line.replaceAll('~', sim.daemons.root).split(' ');
    const { code, stdout, stderr } = await tryMuster({ kubectlEnv: { ...process.env, KUBECONFIG } }, words);
    assert.equal(code, wantedCode, `muster ${line}: ${stdout}${stderr}`);
    return stdout + stderr;
  }
  const untilReady = (name: string) =>
    sim.until(
      instances,
      name,
      ({ metadata, status }) => isTrue(status, 'Ready') && status?.observedGeneration === metadata.generation,
    );
  /** A file on the root disk, and one on the volume. */
  async function listFiles(name: string): Promise<string[]> {
    const { spec, status } = await untilReady(name);
    const roots = globSync(
      `${sim.daemons.dataDir(status?.member ?? '')}/pools/local/instances/default_${name}_*/rootfs`,
    );
    const attached = spec.devices?.['data']?.disk?.volume;
    const volume =
      attached && (await sim.until(storageVolumes, attached, (one) => isTrue(one.status, 'Ready')));
    const disks = [roots.find((one) => !one.includes('@')), ...(volume ? [volume.status?.path] : [])];
    return disks.map((disk) => `${disk}/note`);
  }
  const write = async (name: string, text: string) =>
    (await listFiles(name)).forEach((file) => writeFileSync(file, text));
  const read = async (name: string) => (await listFiles(name)).map((file) => readFileSync(file, 'utf8'));

  before(async () => {
    sim = await SimMembers.start();
    await sim.create(storageVolumes, 'data', { pool: 'local' });
    await sim.create(instances, 'db', { image: 'busybox', devices });
    await sim.patch(instances, 'db', { metadata: { labels: { app: 'db', team: 'shop' } } });
    await sim.create(kinds.networkACLs, 'closed', {
      instanceSelector: { matchLabels: { app: 'db' } },
      ingress: { rules: [] },
    });
    await write('db', 'monday');
  });
  after(() => sim.daemons[Symbol.asyncDispose]());

  it('restores the root disk together with its volume, and asks before it mixes two times', async () => {
    await muster('snapshot db whole');
    await muster('snapshot db root --without-volumes');
    await write('db', 'tuesday');
    assert.match(await muster('restore db root', 1), /lacks volume data.*--without-volumes/);
    await muster('restore db whole');
    assert.deepEqual(await read('db'), ['monday', 'monday']);
  });

  it('restores no snapshot that lacks a later volume, or that has the volume of another instance', async () => {
    await muster('volume create local late');
    await muster('volume attach local late db /late');
    assert.match(await muster('restore db whole', 1), /lacks volume late/);
    await muster('volume detach local late db');
    await sim.patch(storageVolumes, 'data', { spec: { shared: true } });
    await sim.create(instances, 'other', { image: 'busybox', devices, running: false });
    assert.match(await muster('restore db whole', 1), /which instance other writes to/);
    await muster('delete other');
    await sim.patch(storageVolumes, 'data', { spec: { shared: null } });
  });

  it('copies by a Transfer beside the original, without writing to its volume', async () => {
    await sim.create(kinds.transfers, 'twin', {
      of: { kind: 'Instance', name: 'db' },
      mode: 'Copy',
      name: 'twin',
      targetNamespace: 'default',
    });
    await sim.until(kinds.transfers, 'twin', ({ status }) => isTrue(status, 'Ready'));
    assert.equal((await untilReady('twin')).spec.devices?.['data']?.disk?.readOnly, true);
    await muster('delete twin');
  });

  it('keeps the cloud-init ID in a rename', async () => {
    const cloudInit = { userData: '#cloud-config' };
    const { metadata } = await sim.create(instances, 'seeded', {
      image: 'busybox',
      cloudInit,
      running: false,
    });
    await untilReady('seeded');
    await muster('rename seeded renamed');
    assert.equal((await untilReady('renamed')).metadata.annotations?.[cloudInitIdAnnotation], metadata.uid);
  });

  it("gives a copy and an import their own volume, the original's ACLs and no traffic", async () => {
    assert.match(await muster('copy db staging'), /no forward selects it/);
    await muster('export db ~/db.tar --instance-only');
    await muster('import ~/db.tar imported');
    for (const name of ['staging', 'imported']) {
      assert.deepEqual(await read(name), ['monday', 'monday']);
      await write(name, 'test');
      assert.partialDeepStrictEqual((await untilReady(name)).metadata.labels, {
        app: 'db',
        [outOfServiceLabel]: 'true',
      });
    }
    assert.deepEqual(await read('db'), ['monday', 'monday']);
  });

  it('attaches a volume read-only that is left out of a copy or an export', async () => {
    await muster('copy db bare --without-volumes');
    await muster('export db ~/bare.tar --instance-only --without-volumes');
    assert.match(await muster('import ~/bare.tar bare-import'), /volume data is attached read-only/);
    for (const name of ['bare', 'bare-import']) {
      assert.equal((await untilReady(name)).spec.devices?.['data']?.disk?.readOnly, true);
      await muster(`delete ${name}`);
    }
  });

  it("keeps a replica's root disk through a change of the template and a scale-down", async () => {
    await sim.create(instanceSets, 'ledger', { replicas: 1, template: { spec: { image: 'busybox' } } });
    await write('ledger-0', 'orders');
    const template = { metadata: { labels: { team: 'shop' } }, spec: { resources: { memory: '256Mi' } } };
    for (const spec of [{ template }, { replicas: 0 }, { replicas: 1 }]) {
      await sim.patch(instanceSets, 'ledger', { spec });
      await muster('rollout status ledger');
      await sim.until(
        instances,
        'ledger-0',
        ({ status }) => status?.state === (spec.replicas === 0 ? 'Stopped' : 'Running'),
      );
      assert.deepEqual(await read('ledger-0'), ['orders']);
    }
    for (const spec of [{ image: 'other' }, { cloudInit: { userData: '#cloud-config' } }])
      await assert.rejects(
        sim.patch(instanceSets, 'ledger', { spec: { template: { spec } } }),
        /set .*type to Replace/,
      );
  });

  it('restores a backup beside its original without its traffic, and keeps the key', async () => {
    assert.match(
      await muster('backup create nas ~/nas --member n1 --key-file ~/key', 1),
      /no schedule was created/,
    );
    mkdirSync(path.join(sim.daemons.root, 'nas'));
    await muster('backup create nas ~/nas --member n1 --key-file ~/key --selector team=shop,app=db');
    await muster('backup run nas');
    await muster('backup restore ~/nas --key-file ~/key --instance db --as db-before');
    assert.equal((await untilReady('db-before')).metadata.labels?.[outOfServiceLabel], 'true');
    const key = { namespace: 'muster-system', name: 'backup-nas' };
    await assert.rejects(sim.api.delete(secrets, key, {}, neverAborted), /schedule nas need its key/);
    const keyless = { spec: { keySecretName: null, encryption: 'None' } };
    await assert.rejects(sim.patch(kinds.backupSchedules, 'nas', keyless), /schedule nas need its key/);
  });

  it('restores with a former key, and counts no backup whose key is gone', async () => {
    const place = { namespace: 'muster-system', name: 'backup-nas' };
    const former = readFileSync(path.join(sim.daemons.root, 'key'), 'utf8');
    const key = await generateIdentity();
    const store = (text: string) =>
      sim.api.mergePatch(secrets, place, { stringData: { key: text } }, {}, neverAborted);
    const untilPoints = (count: number) =>
      eventually(`${count} restore points`, 60_000, async () => {
        const { items } = await sim.api.list(kinds.restorePoints, {}, neverAborted);
        assert.equal(items.length, count);
        return items;
      });
    await store(`${key}\n${former}`);
    const [point] = await untilPoints(1);
    await muster(`backup restore --id ${point?.metadata.name} --instance db --as db-rotated`);
    assert.deepEqual(await read('db-rotated'), ['monday', 'monday']);
    // Only a schedule that is created again can lack the key of its backups.
    const { spec } = await sim.until(kinds.backupSchedules, 'nas', () => true);
    await sim.api.create(
      secrets,
      {
        apiVersion: 'v1',
        kind: 'Secret',
        metadata: { ...place, name: 'other' },
        stringData: { key },
      },
      neverAborted,
    );
    await sim.remove(kinds.backupSchedules, 'nas');
    await sim.untilGone(kinds.backupSchedules, 'nas');
    await sim.create(kinds.backupSchedules, 'nas', { ...spec, keySecretName: 'other' });
    await untilPoints(0);
    await muster('backup run nas');
    await untilPoints(1);
  });

  it('writes no backup into a mount point whose mount is gone', async () => {
    const place = path.join(sim.daemons.root, 'nas');
    renameSync(place, `${place}-away`);
    mkdirSync(place);
    assert.match(await muster('backup run nas', 1), /probably not mounted/);
    assert.deepEqual(globSync('*', { cwd: place }), []);
  });

  it('has a trash without its field, and keeps the pool of an item', async () => {
    await sim.patch(kinds.clusters, 'cluster', { spec: { trash: null } });
    await sim.create(kinds.storagePools, 'spare', { driver: 'dir' });
    await sim.create(storageVolumes, 'old', { pool: 'spare', member: 'n1' });
    await sim.until(storageVolumes, 'old', ({ status }) => isTrue(status, 'Ready'));
    await sim.remove(kinds.storagePools, 'spare');
    await sim.remove(storageVolumes, 'old');
    await sim.until(kinds.storagePools, 'spare', ({ status }) =>
      JSON.stringify(status).includes('used by trash item'),
    );
    assert.match(await muster('storage delete spare', 2), /has disks in the trash/);
    await muster('trash restore --volume old');
    await muster('volume delete spare old --purge');
    await sim.untilGone(kinds.storagePools, 'spare');
  });

  it('erases nothing in a pool that is short of space without a purge, and keeps its items while nothing runs', async () => {
    await sim.create(kinds.storagePools, 'tight', { driver: 'dir' });
    for (const name of ['kept', 'idle']) await muster(`create busybox ${name} --storage tight --target n2`);
    await muster('snapshot idle early');
    await muster('delete kept');
    writeFileSync(path.join(sim.daemons.dataDir('n2'), 'pools', 'tight', capacityFile), '1');
    const [disk] = globSync(`${sim.daemons.dataDir('n2')}/pools/tight/instances/default_idle_*/rootfs`);
    writeFileSync(`${disk}/large`, 'large');
    await sim.until(kinds.storagePools, 'tight', ({ status }) =>
      JSON.stringify(status).includes('shortOfSpace'),
    );
    for (const line of ['delete idle', 'rebuild idle', 'restore idle early'])
      assert.match(await muster(line, 1), /pool tight is short of space.*--purge/);
    await muster('restore idle early --purge');
    await eventually('only the first item', 30_000, async () =>
      assert.doesNotMatch(await muster('trash list'), /idle/),
    );
    assert.match(await muster('trash list'), /kept/);
    assert.match(await muster('cluster remove n2', 2), /the trash items default\/kept-/);
  });

  it("refuses a pool that ignores sizes under a storage quota, and a volume in the place of a profile's device", async () => {
    await sim.create(kinds.storagePools, 'lax', { driver: 'dir', dir: { optionalQuotas: true } });
    await muster('volume create local root');
    assert.match(await muster('volume attach local root db /mnt', 2), /already has a device root/);
    await sim.create(resourceQuotas as never, 'disks', { hard: { 'requests.storage': '1Ti' } });
    assert.match(await muster('volume create lax small size=10MiB', 1), /pool lax need not enforce sizes/);
  });
});
