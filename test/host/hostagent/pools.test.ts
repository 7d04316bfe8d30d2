import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isTrue } from '../../../src/api/conditions.ts';
import type { Instance } from '../../../src/api/generated/instance.ts';
import { images, instances, storagePools } from '../../../src/api/generated/resources.ts';
import type { StoragePool, StoragePoolStatusMember } from '../../../src/api/generated/storage-pool.ts';
import { musterApiVersion } from '../../../src/api/meta.ts';
import { mountHangingDisk, type HangingDisk } from '../../support/disks/hanging-disk.ts';
import { fillDisk, mountSmallDisk } from '../../support/disks/small-disk.ts';
import { createTestHost, eventually, type TestAgent, type TestHost } from '../../support/host/test-host.ts';
import { turnTrashOff } from '../../support/host/host-objects.ts';

const apiVersion = musterApiVersion;

/** What happens to the disks of pools on a real host, and what must not happen to everything else. */
describe('host: hostagent: pools with failing disks', function () {
  this.timeout(240_000);
  let host: TestHost;
  let agent: TestAgent;
  const sourceOf = (pool: string): string => join(host.dataDir, 'disks', pool);

  const createPool = async (name: string, source = sourceOf(name)): Promise<void> => {
    const spec = { driver: 'dir', dir: { requiresSource: false }, members: [{ name: 'm1', source }] };
    const object = { apiVersion, kind: 'StoragePool', metadata: { name }, spec };
    await agent.ask({ verb: 'create', resource: storagePools, object });
  };
  const partOf = async (name: string): Promise<StoragePoolStatusMember | undefined> => {
    const pool = (await agent.ask({ verb: 'get', resource: storagePools, name: { name } })) as StoragePool;
    return pool.status?.members?.[0];
  };
  const untilPool = (name: string, state: StoragePoolStatusMember['state']) =>
    eventually(
      () => partOf(name),
      (part) => part?.state === state,
      60_000,
    );
  const createInstance = async (name: string, pool: string): Promise<void> => {
    const devices = { root: { type: 'disk', disk: { path: '/', pool } } };
    const metadata = { name, namespace: 'default', finalizers: ['muster.dev/instance'] };
    const object = {
      apiVersion,
      kind: 'Instance',
      metadata,
      spec: { image: 'busybox', profiles: [], devices },
      status: { member: 'm1', epoch: 1 },
    };
    await agent.ask({ verb: 'create', resource: instances, object });
  };
  const getInstance = async (name: string) =>
    (await agent.ask({
      verb: 'get',
      resource: instances,
      name: { namespace: 'default', name },
    })) as Instance | undefined;
  const untilReady = (name: string) =>
    eventually(
      () => getInstance(name),
      (seen) => isTrue(seen?.status, 'Ready'),
      60_000,
    );
  const setRunning = async (name: string, running: boolean): Promise<void> => {
    const key = { namespace: 'default', name };
    await agent.ask({ verb: 'patch', resource: instances, name: key, patch: { spec: { running } } });
  };
  const stopInstance = async (name: string): Promise<void> => {
    await setRunning(name, false);
    await eventually(
      () => getInstance(name),
      (seen) => seen?.status?.state === 'Stopped',
    );
  };
  const deleteInstances = async (...names: readonly string[]): Promise<void> => {
    for (const name of names)
      await agent.ask({ verb: 'delete', resource: instances, name: { namespace: 'default', name } });
    for (const name of names) {
      await eventually(
        () => getInstance(name),
        (seen) => seen === undefined,
        60_000,
      );
    }
  };
  /** The whole way of an instance that has nothing to do with it. */
  const proveOthersWork = async (name: string): Promise<void> => {
    await createInstance(name, 'good');
    await untilReady(name);
    await deleteInstances(name);
  };

  before(async () => {
    host = await createTestHost('pools');
    agent = await host.startAgent();
    await turnTrashOff(agent);
    await createPool('good');
    const object = {
      apiVersion,
      kind: 'Image',
      metadata: { name: 'busybox', namespace: 'default' },
      spec: { source: { file: 'busybox.tar.xz', member: 'm1' } },
    };
    await agent.ask({ verb: 'create', resource: images, object });
    await untilPool('good', 'Created');
  });

  after(async () => {
    await agent.stop();
    host.dispose();
  });

  it('reports the error of an invalid pool source, and still creates later pools', async () => {
    await createPool('nowhere', '/proc/nothing');
    await createPool('later');
    await untilPool('later', 'Created');
    const part = await untilPool('nowhere', 'Errored');
    assert.match(part?.message ?? '', /\/proc\/nothing.*No such file or directory/);
  });

  it('reports a failed first observation of a pool, and continues', async () => {
    await createPool('failing');
    await untilPool('failing', 'Created');
    await agent.stop();
    const mark = join(sourceOf('failing'), '.muster-pool');
    const uid = readFileSync(mark);
    rmSync(mark);
    // Reading the first page of a process's memory is an input/output error, as a bad sector is.
    symlinkSync('/proc/self/mem', mark);
    agent = await host.startAgent();
    const part = await untilPool('failing', 'Unavailable');
    assert.match(part?.message ?? '', /Input\/output error/);
    await proveOthersWork('beside-failing');
    rmSync(mark);
    writeFileSync(mark, uid);
    await untilPool('failing', 'Created');
  });

  it('deletes an instance although the disk with its records is full', async () => {
    await createInstance('fat', 'good');
    await untilReady('fat');
    const disks: (() => Promise<void>)[] = [];
    for (const directory of ['instances', 'records'].map((name) => join(host.dataDir, name))) {
      cpSync(directory, `${directory}.before`, { recursive: true });
      disks.push(await mountSmallDisk(directory, 4));
      cpSync(`${directory}.before`, directory, { recursive: true });
      await fillDisk(directory, 0);
    }
    try {
      await deleteInstances('fat');
      assert.deepEqual(readdirSync(join(sourceOf('good'), 'instances')), []);
    } finally {
      // It would take up the old directory that comes to light, and write into it while that is removed.
      await agent.stop();
      for (const unmount of disks) await unmount();
    }
    // What was written before the disks were in their place.
    rmSync(join(host.dataDir, 'instances', 'default_fat'), { recursive: true });
    for (const name of readdirSync(join(host.dataDir, 'records', 'instances'))) {
      if (name.includes('_fat_')) rmSync(join(host.dataDir, 'records', 'instances', name));
    }
    agent = await host.startAgent();
  });

  it('reports an unmounted pool as missing, creates nothing there, and uses it again once mounted', async () => {
    const source = sourceOf('mounted');
    const disk = join(host.dataDir, 'disk');
    for (const directory of [source, disk]) mkdirSync(directory, { recursive: true });
    execFileSync('mount', ['--bind', disk, source]);
    await createPool('mounted');
    await createInstance('kept', 'mounted');
    await untilReady('kept');
    const volumes = readdirSync(join(disk, 'instances'));
    await stopInstance('kept');
    await agent.stop();
    execFileSync('umount', [source]);

    agent = await host.startAgent();
    const part = await untilPool('mounted', 'Unavailable');
    assert.match(
      part?.message ?? '',
      /was created at .*\/disks\/mounted, .*: check that its disk is mounted\. The pool/,
    );
    await setRunning('kept', true);
    await proveOthersWork('beside-missing');
    assert.deepEqual(readdirSync(source), []);

    execFileSync('mount', ['--bind', disk, source]);
    await untilPool('mounted', 'Created');
    await untilReady('kept');
    assert.deepEqual(readdirSync(join(disk, 'instances')), volumes);
    await deleteInstances('kept');
    assert.deepEqual(readdirSync(join(disk, 'instances')), []);
    execFileSync('umount', ['-l', source]);
  });

  describe('with a disk that hangs', () => {
    let disk: HangingDisk;
    // More than there are workers for instances, and threads for files.
    const late = ['a', 'b', 'c', 'd', 'e'].map((name) => `late-${name}`);

    before(async () => {
      const content = join(host.dataDir, 'hanging');
      mkdirSync(content);
      disk = await mountHangingDisk(content, sourceOf('hanging'));
      await createPool('hanging');
      await createInstance('stranded', 'hanging');
      await untilReady('stranded');
      await stopInstance('stranded');
      await createInstance('running', 'hanging');
      await untilReady('running');
    });
    after(() => {
      disk.dispose();
    });

    it('reports a hanging pool, while other pools keep working', async () => {
      disk.hang();
      for (const name of late) await createInstance(name, 'hanging');
      const beforeMs = performance.now();
      await proveOthersWork('beside-hanging');
      assert(performance.now() - beforeMs < 40_000);
      const part = await untilPool('hanging', 'Unavailable');
      assert.match(part?.message ?? '', /the disk at .*\/disks\/hanging does not respond/);
    });

    it('deletes an instance whose disk hangs, and removes the disk once it responds', async () => {
      const volumes = join(host.dataDir, 'hanging', 'instances');
      await deleteInstances('stranded');
      assert(readdirSync(volumes).some((name) => name.startsWith('default_stranded_')));
      disk.wake();
      await untilPool('hanging', 'Created');
      // First: the removal takes turns with the making of their disks, which is slow through two layers of FUSE.
      for (const name of late) await untilReady(name);
      await eventually(
        () => readdirSync(volumes).filter((name) => name.includes('stranded')),
        (left) => left.length === 0,
        60_000,
      );
      // A process that uses the disk can end only now.
      await deleteInstances('running', ...late);
      assert.deepEqual(readdirSync(volumes), []);
    });
  });
});
