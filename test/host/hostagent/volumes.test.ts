import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { findCondition, isTrue } from '../../../src/api/conditions.ts';
import { instances, snapshots, storagePools, storageVolumes } from '../../../src/api/generated/resources.ts';
import type { Snapshot } from '../../../src/api/generated/snapshot.ts';
import type { StorageVolume } from '../../../src/api/generated/storage-volume.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import type { Resource } from '../../../src/api/resource.ts';
import { buildPlacedInstance, createSurroundings, getInstance } from '../../support/host/host-objects.ts';
import { createTestHost, eventually, type TestAgent, type TestHost } from '../../support/host/test-host.ts';

const waitMs = 60_000;
const mebibyte = 1024 ** 2;
const { apiVersion } = storageVolumes;

describe('host: a custom volume', function () {
  this.timeout(150_000);
  let host: TestHost;
  let agent: TestAgent;
  const key = (name: string) => ({ namespace: 'default', name });
  const getVolume = async () =>
    (await agent.ask({ verb: 'get', resource: storageVolumes, name: key('data') })) as
      StorageVolume | undefined;
  const untilReady = (name: string) =>
    eventually(
      () => getInstance(agent, name),
      (seen) => seen?.status?.state === 'Running' && isTrue(seen.status, 'Ready'),
      waitMs,
    );
  const remove = async (resource: Resource<KubernetesObject>, name: string): Promise<void> => {
    await agent.ask({ verb: 'delete', resource, name: key(name) });
    await eventually(
      () => agent.ask({ verb: 'get', resource, name: key(name) }),
      (seen) => seen === undefined || seen === null,
      waitMs,
    );
  };
  const createUser = async (name: string): Promise<void> => {
    const devices = { data: { type: 'disk', disk: { path: '/srv', volume: 'data' } } };
    await agent.ask({ verb: 'create', resource: instances, object: buildPlacedInstance(name, { devices }) });
  };
  /** As root inside. */
  const run = async (name: string, ...command: readonly string[]): Promise<string> => {
    const { pid } = (await getInstance(agent, name))?.status ?? {};
    const inside = ['-t', `${pid ?? 0}`, '-p', '-U', '-m', '-r', '-w', '/bin/busybox'];
    return execFileSync('nsenter', [...inside, ...command], { encoding: 'utf8', stdio: 'pipe' });
  };

  before(async () => {
    host = await createTestHost('volumes');
    agent = await host.startAgent();
    await createSurroundings(agent, '10.91.23.1/24', { driver: 'btrfs', size: '512MiB' });
  });
  after(async () => {
    await agent.stop();
    host.dispose();
  });

  it('is made once, and an instance waits for it', async () => {
    await createUser('first');
    await eventually(
      () => getInstance(agent, 'first'),
      (seen) => findCondition(seen?.status, 'Prepared')?.reason === 'VolumeNotReady',
      waitMs,
    );
    const metadata = { ...key('data'), finalizers: ['muster.dev/volume'] };
    const spec = { pool: 'default', size: '16MiB' };
    const object = { apiVersion, kind: 'StorageVolume', metadata, spec, status: { member: 'm1' } };
    await agent.ask({ verb: 'create', resource: storageVolumes, object });
    await untilReady('first');
    await run('first', 'touch', '/srv/letter');
  });

  it('has the same file owners in every instance that mounts it', async () => {
    await createUser('second');
    await untilReady('second');
    assert.equal(await run('second', 'stat', '-c', '%u %g', '/srv/letter'), '0 0\n');
    await run('second', 'chown', '7:8', '/srv/letter');
    assert.equal(await run('first', 'stat', '-c', '%u %g', '/srv/letter'), '7 8\n');
  });

  it('enforces its size, which can be changed while it is in use', async () => {
    const write = () =>
      run('first', 'dd', 'if=/dev/zero', 'of=/srv/large', 'bs=1M', 'count=32', 'conv=fsync');
    await assert.rejects(write(), /quota|space/i);
    const patch = { spec: { size: '64MiB' } };
    await agent.ask({ verb: 'patch', resource: storageVolumes, name: key('data'), patch });
    await eventually(
      () =>
        write().then(
          () => true,
          () => false,
        ),
      (isWritten) => isWritten,
      waitMs,
    );
  });

  it('has snapshots, and is restored only while no instance uses it', async () => {
    await run('first', 'sh', '-c', 'echo before >/srv/letter');
    const { metadata } = (await getVolume()) ?? {};
    const owner = { apiVersion, kind: 'StorageVolume', name: 'data', uid: metadata?.uid ?? '' };
    const object = {
      apiVersion,
      kind: 'Snapshot',
      status: { member: 'm1' },
      metadata: { ...key('data.transfer-a'), finalizers: ['muster.dev/snapshot'], ownerReferences: [owner] },
      spec: { of: { kind: 'StorageVolume', name: 'data' } },
    };
    await agent.ask({ verb: 'create', resource: snapshots, object });
    await eventually(
      () =>
        agent.ask({ verb: 'get', resource: snapshots, name: key('data.transfer-a') }) as Promise<Snapshot>,
      (seen) => isTrue(seen.status, 'Ready'),
      waitMs,
    );
    await run('first', 'sh', '-c', 'echo after >/srv/letter');
    const patch = { spec: { restore: { snapshot: 'data.transfer-a' } } };
    await agent.ask({ verb: 'patch', resource: storageVolumes, name: key('data'), patch });
    const waits = await eventually(
      () => getVolume(),
      (seen) => findCondition(seen?.status, 'Ready')?.reason === 'InUse',
      waitMs,
    );
    assert.match(findCondition(waits?.status, 'Ready')?.message ?? '', /until first, second is stopped/);
    assert.equal(await run('first', 'cat', '/srv/letter'), 'after\n');
    const setRunning = async (running: boolean): Promise<void> => {
      for (const name of ['first', 'second'])
        await agent.ask({
          verb: 'patch',
          resource: instances,
          name: key(name),
          patch: { spec: { running } },
        });
    };
    await setRunning(false);
    await eventually(
      () => getVolume(),
      (seen) => seen?.status?.restored?.snapshot === 'data.transfer-a' && isTrue(seen.status, 'Ready'),
      waitMs,
    );
    await setRunning(true);
    for (const name of ['first', 'second']) await untilReady(name);
    assert.equal(await run('second', 'cat', '/srv/letter'), 'before\n');
    assert.equal(await run('second', 'stat', '-c', '%u %g', '/srv/letter'), '7 8\n');
  });

  it('is copied from a snapshot into another pool', async () => {
    const pool = { apiVersion, kind: 'StoragePool', metadata: { name: 'folders', finalizers: [] } };
    await agent.ask({
      verb: 'create',
      resource: storagePools,
      object: { ...pool, spec: { driver: 'dir' } },
    });
    const spec = { pool: 'folders', from: { kind: 'Snapshot', name: 'data.transfer-a' } };
    const metadata = { ...key('copy'), finalizers: ['muster.dev/volume'] };
    const object = { apiVersion, kind: 'StorageVolume', metadata, spec, status: { member: 'm1' } };
    await agent.ask({ verb: 'create', resource: storageVolumes, object });
    const copy = await eventually(
      () => agent.ask({ verb: 'get', resource: storageVolumes, name: key('copy') }) as Promise<StorageVolume>,
      (seen) => isTrue(seen.status, 'Ready'),
      waitMs,
    );
    const letter = join(copy.status?.path ?? '', 'letter');
    const { uid, gid } = statSync(letter);
    assert.deepEqual([readFileSync(letter, 'utf8'), uid, gid], ['before\n', 7, 8]);
    assert.match(copy.status?.path ?? '', /folders/);
    await remove(storageVolumes, 'copy');
  });

  it('outlives its instances and the agent, and is deleted with its object', async () => {
    for (const name of ['first', 'second']) await remove(instances, name);
    await agent.kill();
    agent = await host.startAgent();
    const path = (await getVolume())?.status?.path ?? '';
    assert.equal(statSync(join(path, 'large')).size, 32 * mebibyte);
    await remove(storageVolumes, 'data');
    assert(!existsSync(path));
  });
});
