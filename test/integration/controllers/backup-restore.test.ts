import assert from 'node:assert/strict';
import { findCondition, isTrue } from '../../../src/api/conditions.ts';
import type { BackupRestoreItem, BackupRestoreSpec } from '../../../src/api/generated/backup-restore.ts';
import {
  backupRestores,
  images,
  instances,
  members,
  storagePools,
} from '../../../src/api/generated/resources.ts';
import { systemClock } from '../../../src/base/clock.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { reconcileRestores, type RestoreDeps } from '../../../src/restore/reconcile-restores.ts';
import type { ClusterApi } from '../../../src/runtime/cluster-api.ts';
import { buildCondition, buildInstance, buildPool, neverAborted } from '../../support/build-objects.ts';
import {
  startControllerCluster,
  type ControllerCluster,
} from '../../support/controllers/controller-cluster.ts';
import { waitUntil } from '../../support/wait-until.ts';

const digest = `sha256:${'1'.repeat(64)}`;

describe('controllers: a BackupRestore', function () {
  this.timeout(60_000);
  let cluster: ControllerCluster;
  let engine: Promise<void>;
  const ended = new AbortController();
  const getRestore = async (name: string) => (await cluster.get(backupRestores, name)) ?? assert.fail(name);
  const getInstance = async (name: string) => (await cluster.get(instances, name)) ?? assert.fail(name);
  const listUploads = async () =>
    (await cluster.list(images)).filter(({ metadata }) => metadata.name !== 'busybox');
  /** Plays the member, which drops the content of a deleted Image. */
  const untilNoUploads = () =>
    waitUntil(async () => {
      await reportUploads({ members: null }, true);
      assert.deepEqual(await listUploads(), []);
    });
  const finishUpload = () => reportUploads({ digest, members: [{ name: 'a', state: 'Ready' }] }, false);
  const untilPhase = (name: string, phase: string) =>
    waitUntil(async () => assert.equal((await getRestore(name)).status?.phase, phase));
  const untilStates = (name: string, ...states: string[]) =>
    waitUntil(async () =>
      assert.deepEqual(
        (await getRestore(name)).status?.items?.map(({ state }) => state),
        states,
      ),
    );

  function restore(name: string, items: BackupRestoreItem[], more: Partial<BackupRestoreSpec> = {}) {
    const { apiVersion, kind } = backupRestores;
    return cluster.create(backupRestores, {
      apiVersion,
      kind,
      metadata: { name },
      spec: { backup: 'b1', items, ...more },
    });
  }

  async function setOnline(member: string, isOnline: boolean): Promise<void> {
    cluster.heard.set(member, isOnline ? 0 : 600_000);
    await waitUntil(async () =>
      assert.equal(isTrue((await cluster.get(members, member))?.status, 'Online'), isOnline),
    );
  }

  async function place(name: string, member: string): Promise<BackupRestoreItem> {
    await cluster.create(instances, buildInstance(name, { spec: { placement: { member } } }));
    await waitUntil(async () => assert.equal((await getInstance(name)).status?.member, member));
    await cluster.report(instances, name, { epoch: 1, imageDigest: digest });
    return {
      kind: 'Instance',
      namespace: 'default',
      name,
      uid: (await getInstance(name)).metadata.uid ?? '',
      digest,
    };
  }

  /** Plays the member's answer to the offer. */
  async function answer(name: string, hasDisk: boolean): Promise<void> {
    await waitUntil(async () => assert.equal((await getInstance(name)).status?.recovery?.digest, digest));
    const { conditions = [] } = (await getInstance(name)).status ?? {};
    const lacking = buildCondition('Prepared', { status: 'False', reason: 'AwaitsBackup' });
    await cluster.report(
      instances,
      name,
      hasDisk
        ? { recovery: null, conditions: conditions.filter(({ type }) => type !== lacking.type) }
        : { conditions: [...conditions, lacking] },
    );
  }

  async function reportUploads(status: object, isDeleted: boolean): Promise<void> {
    for (const { metadata } of await listUploads())
      if (isDeleted === (metadata.deletionTimestamp !== undefined))
        await cluster.clusterApi.mergePatch(
          images,
          metadata,
          { status },
          { subresource: 'status' },
          neverAborted,
        );
  }

  async function awaitUpload(
    name: string,
    more: BackupRestoreItem[] = [],
    member = 'a',
  ): Promise<BackupRestoreItem> {
    const item = await place(name, member);
    await restore(name, [item, ...more]);
    await answer(name, false);
    await waitUntil(async () =>
      assert.equal((await getRestore(name)).status?.items?.[0]?.state, 'AwaitingUpload'),
    );
    return item;
  }

  before(async () => {
    cluster = await startControllerCluster();
    const { clusterApi, endpoint } = cluster;
    const tools = { clock: systemClock, random: Math.random, logger: silentLogger };
    const deps = { ...tools, clusterApi, endpoint, memberName: 'a' } as RestoreDeps; // a refill reads no backup
    engine = reconcileRestores(deps, ended.signal);
    await cluster.furnish();
    for (const name of ['a', 'b', 'c']) await setOnline(name, true);
  });
  after(async () => {
    ended.abort();
    await engine;
    await cluster.close();
  });

  it('asks only for the disks that are missing, and removes its Image', async () => {
    const kept = await place('kept', 'a');
    await awaitUpload('lost', [kept, { ...kept, uid: 'another' }]);
    await answer('kept', true);
    await untilStates('lost', 'AwaitingUpload', 'Unchanged', 'Absent');
    const uploads = (await listUploads()).map(({ spec }) => [spec.source.member, spec.digest]);
    assert.deepEqual(uploads, [['a', digest]]);
    await finishUpload();
    await answer('lost', true);
    await untilPhase('lost', 'Succeeded');
    await untilStates('lost', 'Restored', 'Unchanged', 'Absent');
    const { status } = await getRestore('lost');
    assert.deepEqual(
      [status?.progress, isTrue(status, 'Complete'), isTrue(status, 'Ready')],
      ['3/3', true, true],
    );
    await untilNoUploads();
  });

  it('skips an object that was recreated after the backup, and reports it', async () => {
    assert.match((await getRestore('lost')).status?.items?.[2]?.message ?? '', /recreated after the backup/);
  });

  it('continues with the same Image after more interruptions than a restore of single objects survives', async () => {
    await awaitUpload('resumed');
    const before = (await listUploads()).map(({ metadata }) => metadata.uid);
    await cluster.report(backupRestores, 'resumed', { attempts: 5 });
    await waitUntil(async () => assert.equal((await getRestore('resumed')).status?.attempts, 6));
    assert.deepEqual(
      (await listUploads()).map(({ metadata }) => metadata.uid),
      before,
    );
    await answer('resumed', true);
    await finishUpload();
    await untilStates('resumed', 'Restored');
    await untilNoUploads();
  });

  it('sets an item back to Waiting when its member goes offline during the upload', async () => {
    await awaitUpload('dying', [], 'b');
    await reportUploads({ members: [{ name: 'b', state: 'Fetching' }] }, false);
    await untilStates('dying', 'Uploading');
    await setOnline('b', false);
    await untilStates('dying', 'Waiting');
    await setOnline('b', true);
    await cluster.delete(backupRestores, 'dying');
    await untilNoUploads();
  });

  it('cannot be changed', () =>
    assert.rejects(cluster.patch(backupRestores, 'lost', { spec: { backup: 'b2' } }), /cannot be changed/));

  it('expires after it has finished', async () => {
    await restore('brief', [], { ttlSecondsAfterFinished: 0 });
    await waitUntil(async () => assert.equal(await cluster.get(backupRestores, 'brief'), undefined));
  });

  it("clears the instance's status.recovery and removes its Image when it is deleted", async () => {
    await awaitUpload('deleted');
    await cluster.delete(backupRestores, 'deleted');
    await waitUntil(async () => assert.equal(await cluster.get(backupRestores, 'deleted'), undefined));
    assert.equal((await getInstance('deleted')).status?.recovery, undefined);
    await untilNoUploads();
  });

  it('clears status.recovery and removes its Image when no client uploads, and starts no further item', async () => {
    const image = { kind: 'Image', namespace: 'default', name: 'busybox', uid: 'u', digest } as const;
    await awaitUpload('abandoned', [image]);
    const [entry] = (await getRestore('abandoned')).status?.items ?? [];
    await cluster.report(backupRestores, 'abandoned', {
      attempts: 2, // the running attempt ends, and the next one continues from the status
      items: [{ ...entry, since: '2020-01-01T00:00:00Z' }],
    });
    await untilPhase('abandoned', 'Failed');
    await untilStates('abandoned', 'Failed');
    assert.equal((await getInstance('abandoned')).status?.recovery, undefined);
    await untilNoUploads();
  });

  it('continues with the other items when an upload is cancelled', async () => {
    await awaitUpload('damaged', [{ kind: 'Image', namespace: 'default', name: 'none', uid: 'u', digest }]);
    for (const { metadata } of await listUploads())
      await cluster.clusterApi.delete(images, metadata, {}, neverAborted);
    await untilPhase('damaged', 'Failed');
    await untilStates('damaged', 'Failed', 'Absent');
  });

  it('is superseded by a newer restore of the same item, but not by a rejected restore', async () => {
    const item = await awaitUpload('first');
    await restore('rejected', [item], { replace: { b: 'a' } });
    await untilPhase('rejected', 'Failed');
    const { reason, message } = findCondition((await getRestore('rejected')).status, 'Failed') ?? {};
    assert.deepEqual([reason, message], ['Rejected', 'b is online, so its instances are not lost']);
    await untilStates('first', 'AwaitingUpload');
    await restore('second', [item]);
    await untilPhase('first', 'Cancelled');
    assert.equal((await getRestore('first')).status?.progress, '1/1');
    await untilStates('second', 'AwaitingUpload');
    await finishUpload();
    await answer('first', true);
    await untilPhase('second', 'Succeeded');
  });

  it('resets a shared pool only if no online member has it', async () => {
    for (const [name, state] of [
      ['gone', 'Unavailable'],
      ['there', 'Created'],
    ] as const) {
      await cluster.create(
        storagePools,
        buildPool(name, { spec: { driver: 'ceph', ceph: { managed: true } } }),
      );
      await cluster.report(storagePools, name, { made: true, members: [{ name: 'a', state }] });
    }
    await restore('local', [], { newPools: ['local'] });
    await untilPhase('local', 'Failed');
    await restore('pools', [], { newPools: ['gone', 'there'] });
    await untilPhase('pools', 'Succeeded');
    const pools = await Promise.all(['gone', 'there'].map((name) => cluster.get(storagePools, name)));
    assert.deepEqual(
      pools.map((pool) => pool?.status?.made),
      [undefined, true],
    );
  });

  describe('a BackupRestore that replaces a lost member', () => {
    /** Replaces c by b, while `interfere` runs right after the controller has read the instance. */
    async function replaceAgainst(name: string, interfere: () => Promise<void>): Promise<readonly unknown[]> {
      await setOnline('c', true);
      const item = await place(name, 'c');
      await setOnline('c', false);
      const api: Pick<ClusterApi, 'get'> = cluster.clusterApi;
      const { get } = api;
      api.get = async (resource, ...rest) => {
        const found = await get(resource, ...rest);
        if (found?.metadata.uid !== item.uid) return found;
        api.get = get;
        await interfere();
        return found;
      };
      await restore(name, [item], { replace: { c: 'b' } });
      await waitUntil(async () => assert.equal((await getRestore(name)).status?.items?.length, 1));
      const { spec, status } = await getInstance(name);
      return [spec.placement?.member, status?.member, status?.epoch];
    }

    it('leaves an instance alone that healing has just reassigned', async () => {
      const heal = () => cluster.report(instances, 'healed', { member: 'a', epoch: 2 });
      assert.deepEqual(await replaceAgainst('healed', heal), ['c', 'a', 2]);
    });

    it('raises the latest epoch after a conflict', async () => {
      const raise = () => cluster.report(instances, 'raised', { epoch: 5 });
      assert.deepEqual(await replaceAgainst('raised', raise), ['b', 'b', 6]);
    });

    it('leaves an instance alone whose member has returned since the restore was accepted', async () => {
      assert.deepEqual(await replaceAgainst('returned', () => setOnline('c', true)), ['c', 'c', 1]);
      await untilPhase('returned', 'Failed');
    });
  });
});
