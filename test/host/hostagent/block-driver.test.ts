import assert from 'node:assert/strict';
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { systemClock } from '../../../src/base/clock.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { createCommandBroker, type CommandBroker } from '../../../src/hostagent/exec/command-broker.ts';
import { createHost } from '../../../src/hostagent/host/host.ts';
import type { StorageDriver, StorageStep } from '../../../src/hostagent/storage/driver.ts';
import { nameTemporaryDisk, nameReplacementDisk } from '../../../src/hostagent/storage/mounted/disk-names.ts';
import { describeBlockDriver } from '../../support/contracts/block-driver-contract.ts';
import { describeMachineDisk } from '../../support/contracts/machine-disk-contract.ts';
import { describeRawDisk } from '../../support/contracts/raw-disk-contract.ts';
import { describeStorageDriver } from '../../support/contracts/storage-driver-contract.ts';
import {
  describeTransfer,
  received,
  runInVolume,
  sent,
  transferOnce,
  type TransferEnd,
} from '../../support/contracts/transfer-contract.ts';
import { createLoopDriver } from '../../support/host/loop-driver.ts';
import { createTestHost, type TestHost } from '../../support/host/test-host.ts';

const signal = new AbortController().signal;

describe('host: hostagent: volumes backed by block devices', function () {
  this.timeout(120_000);
  let test: TestHost;
  let broker: CommandBroker;
  let loop: StorageDriver;
  let dir: StorageDriver;
  const end = (name: string, driver = loop): TransferEnd => ({
    driver,
    pool: {
      name,
      uid: name,
      source: join(test.dataDir, name),
      settings: { volumeSize: '32MiB' },
      member: 'm1',
    },
  });
  const disks = () => end('disks');
  const directories = () => end('folders', dir);
  const apply = ({ driver, pool }: TransferEnd, step: StorageStep) => driver.apply(pool, step, signal);

  before(async () => {
    broker = createCommandBroker(silentLogger);
    test = await createTestHost('block');
    const host = await createHost({
      commands: broker,
      clock: systemClock,
      dataDir: test.dataDir,
    });
    [loop, dir] = [await createLoopDriver(host), host.storage.dir];
    for (const one of [disks(), directories()]) await apply(one, { action: 'createPool' });
  });
  after(() => {
    broker.close();
    test.dispose();
  });

  describeStorageDriver('loop files', () => ({
    driver: loop,
    // By this suffix, the contract knows that the pool shares its file system with other tests.
    pool: { ...end('new').pool, source: join(test.dataDir, 'new.disks') },
    image: { path: test.image, compression: 'xz' },
  }));
  describeBlockDriver('loop files', disks);
  describeMachineDisk('loop files', disks);
  describeRawDisk('loop files', disks, directories);
  describeTransfer('disks to dir', disks, directories);
  describeTransfer('dir to disks', directories, disks);

  it('receives a volume that is larger than the default volume size', async () => {
    await apply(directories(), { action: 'createVolume', volume: { name: sent, from: { kind: 'nothing' } } });
    const sum = await runInVolume(directories(), sent, 'yes | head -c 40M >large; cksum large');
    await transferOnce(directories(), disks(), false);
    assert.equal(await runInVolume(disks(), received, 'cksum large'), sum);
    await apply(directories(), { action: 'deleteVolume', name: sent });
    await apply(disks(), { action: 'deleteVolume', name: received });
  });

  it("leaves a pending disk replacement to the volume's holder when another member detaches it", async () => {
    const other = { ...disks().pool, member: 'm2' };
    const both = [nameReplacementDisk(sent), sent];
    await using _ = { [Symbol.asyncDispose]: () => apply(disks(), { action: 'deleteVolume', name: sent }) };
    for (const name of [...both, nameTemporaryDisk(other, sent)]) writeFileSync(join(other.source, name), '');
    await loop.apply(other, { action: 'detachVolume', name: sent }, signal);
    await loop.apply(other, { action: 'removeLeftovers' }, signal);
    assert.deepEqual(
      readdirSync(other.source).filter((name) => name.endsWith(sent)),
      both,
    );
  });

  it('refuses a size whose file system metadata alone could fill the pool', async () => {
    const sizeBytes = 900 * 1024 ** 4;
    const volume = { name: sent, from: { kind: 'nothing' } } as const;
    const refusal = /NoSpace.*request at most/;
    await assert.rejects(
      apply(disks(), { action: 'createVolume', volume: { ...volume, sizeBytes } }),
      refusal,
    );
    await apply(disks(), { action: 'createVolume', volume });
    await assert.rejects(apply(disks(), { action: 'limitVolume', name: sent, sizeBytes }), refusal);
    await apply(disks(), { action: 'deleteVolume', name: sent });
  });

  it("does not remove another member's incomplete volume", async () => {
    const other = { ...disks().pool, member: 'm2' };
    writeFileSync(join(other.source, nameTemporaryDisk(other, sent)), '');
    await apply(disks(), { action: 'removeLeftovers' });
    assert.equal((await loop.observe(other, signal)).hasLeftovers, true);
    await loop.apply(other, { action: 'removeLeftovers' }, signal);
    assert.equal((await loop.observe(other, signal)).hasLeftovers, false);
  });
});
