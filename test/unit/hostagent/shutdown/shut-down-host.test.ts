import assert from 'node:assert/strict';
import { mkdtemp, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { systemClock } from '../../../../src/base/clock.ts';
import { silentLogger } from '../../../../src/base/logger.ts';
import {
  buildHostAgentPaths,
  type HostAgentPaths,
} from '../../../../src/hostagent/shared/host-agent-paths.ts';
import { createInstanceRecords } from '../../../../src/hostagent/storage/instance-records.ts';
import { defaultStopOrder } from '../../../../src/hostagent/agents/instance/stop-instances.ts';
import { createRecordStore } from '../../../../src/hostagent/shared/record-store.ts';
import { shutDownHost } from '../../../../src/hostagent/shutdown/shut-down-host.ts';
import { writeStopOrders } from '../../../../src/hostagent/shutdown/stop-order-file.ts';
import type { StorageDriver } from '../../../../src/hostagent/storage/driver.ts';
import type { PoolRecord } from '../../../../src/hostagent/storage/pool-agent.ts';
import { buildInstance } from '../../../support/build-objects.ts';

describe('hostagent/shutdown/shut-down-host', () => {
  let directory: string;
  let places: HostAgentPaths;
  let log: string[];

  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), 'shutdown-'));
    places = buildHostAgentPaths(directory);
    log = [];
    const pools = createRecordStore<PoolRecord>(join(places.records, 'pools'));
    for (const driver of ['dir', 'ceph', 'cephfs'] as const)
      await pools.put(driver, { driver, uid: driver, source: driver });
  });
  afterEach(() => rm(directory, { recursive: true, force: true }));

  /** Each step on the instance or pool named `broken` fails. */
  function shutDown(broken = ''): Promise<boolean> {
    const running = new Set(['default_db', 'default_web']);
    const note = (name: string, action: string): Promise<void> => {
      if (name === broken) return Promise.reject(new Error('broken'));
      running.delete(name);
      log.push(`${action} ${name}`);
      return Promise.resolve();
    };
    const apply: StorageDriver['apply'] = (pool, { action }) => note(pool.name, action);
    const driverOf = (name: StorageDriver['name']) => ({ name, apply }) as StorageDriver; // a shutdown calls nothing else
    return shutDownHost({
      clock: systemClock,
      logger: silentLogger,
      host: {
        places,
        storage: {
          btrfs: driverOf('btrfs'),
          dir: driverOf('dir'),
          ceph: driverOf('ceph'),
          cephfs: driverOf('cephfs'),
        },
        ceph: { stop: () => note('Ceph', 'stop') },
        instances: {
          list: () => Promise.resolve([...running]),
          observe: (name) =>
            Promise.resolve(
              running.has(name)
                ? { name, uid: name, epoch: 1, state: 'Running', isFrozen: false }
                : undefined,
            ),
          apply: (step) => note('name' in step ? step.name : '', 'stop'),
        },
      },
    });
  }

  const webFirst = new Map([['default_db', { priority: 10, graceMs: 1_000 }]]);

  it('stops instances in the recorded order, then closes shared pools only, then stops Ceph', async () => {
    await writeStopOrders(places.records, webFirst);
    assert.equal(await shutDown(), true);
    assert.deepEqual(log.slice(0, 2), ['stop default_web', 'stop default_db']);
    assert.deepEqual(log.slice(2, 4).toSorted(), ['closePool ceph', 'closePool cephfs']);
    assert.deepEqual(log.slice(4), ['stop Ceph']);
  });

  for (const broken of ['default_web', 'ceph'])
    it(`does the rest and reports a failure when ${broken} fails`, async () => {
      assert.equal(await shutDown(broken), false);
      assert.equal(log.length, 4);
      assert.equal(log.at(-1), 'stop Ceph');
    });

  for (const [state, text] of [['missing'], ['damaged', '{"default_db": 1}']] as const)
    it(`takes the order from the instances' records when its file is ${state}`, async () => {
      if (text !== undefined) await writeFile(join(places.records, 'stop-orders.json'), text);
      const object = buildInstance('db', { spec: { boot: { priority: 10 } } });
      await createInstanceRecords(places.records, silentLogger).put(
        { uid: 'a1b2c3d4', object },
        'default_db',
      );
      await shutDown();
      assert.deepEqual(log.slice(0, 2), ['stop default_web', 'stop default_db']);
    });

  it('does not rewrite the order for an instance with default settings', async () => {
    const readInode = async (): Promise<number> => (await stat(join(places.records, 'stop-orders.json'))).ino;
    await writeStopOrders(places.records, webFirst);
    const inode = await readInode();
    await writeStopOrders(places.records, new Map([...webFirst, ['default_web', defaultStopOrder]]));
    assert.equal(await readInode(), inode);
  });
});
