import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { systemClock } from '../../../src/base/clock.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { createCommandBroker, type CommandBroker } from '../../../src/hostagent/exec/command-broker.ts';
import { createSpaceReader } from '../../../src/hostagent/storage/space-reader.ts';
import { mountHangingDisk } from '../../support/disks/hanging-disk.ts';
import { mountSmallDisk } from '../../support/disks/small-disk.ts';

const mebibyte = 1024 * 1024;

describe('host: hostagent: the space of root disks', function () {
  this.timeout(30_000);
  let directory = '';
  let mounted = '';
  let broker: CommandBroker;
  let unmount: () => Promise<void>;
  const rootIn = (pool: string): string => join(directory, pool, 'instances', 'web', 'rootfs');

  before(async () => {
    broker = createCommandBroker(silentLogger);
    directory = mkdtempSync(join(tmpdir(), 'muster-space-'));
    mounted = rootIn('mounted');
    unmount = await mountSmallDisk(dirname(mounted), 8);
    mkdirSync(join(mounted, 'srv'), { recursive: true });
    writeFileSync(join(mounted, 'data'), Buffer.alloc(3 * mebibyte));
  });
  after(async () => {
    broker.close();
    await unmount();
    rmSync(directory, { recursive: true });
  });

  it('is reported for a disk with its own file system, and unknown for a plain directory', async () => {
    const spaces = await createSpaceReader(
      broker,
      systemClock,
    )([rootIn('gone'), join(mounted, 'srv'), mounted]);
    const space = { usedBytes: 3 * mebibyte, availableBytes: 5 * mebibyte, sizeBytes: 8 * mebibyte };
    assert.deepEqual([...spaces], [[mounted, space]]);
  });

  it('is reported for other pools while one pool hangs, and the hanging pool is queried only once', async () => {
    mkdirSync(rootIn('content'), { recursive: true });
    const disk = await mountHangingDisk(join(directory, 'content'), join(directory, 'hanging'));
    let runs = 0;
    const run: CommandBroker['run'] = (...asked) => {
      runs += 1;
      return broker.run(...asked);
    };
    const read = createSpaceReader({ run }, systemClock);
    try {
      disk.hang();
      for (const total of [2, 3])
        assert.deepEqual([[...(await read([rootIn('hanging'), mounted])).keys()], runs], [[mounted], total]);
    } finally {
      disk.dispose();
    }
  });
});
