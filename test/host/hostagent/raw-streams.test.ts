import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { systemClock } from '../../../src/base/clock.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { createCommandBroker } from '../../../src/hostagent/exec/command-broker.ts';
import { createHost } from '../../../src/hostagent/host/host.ts';
import type { StorageStep } from '../../../src/hostagent/storage/driver.ts';
import type { DiskStreams } from '../../../src/hostagent/storage/mounted/disk-streams.ts';
import {
  parseCall,
  readOffer,
  type VolumeSource,
} from '../../../src/hostagent/storage/transfer/volume-transfer.ts';
import { findDiskOf, useDisk } from '../../support/contracts/raw-disk-contract.ts';
import { received, sent, sourceOf } from '../../support/contracts/transfer-contract.ts';
import { createLoopDriver } from '../../support/host/loop-driver.ts';
import { createTestHost } from '../../support/host/test-host.ts';

const signal = new AbortController().signal;

/** Stands in for `zfs send`: a stream is the whole loop file. */
const streams: DiskStreams = {
  format: 'loop',
  describeSending: ({ source }, { id }) =>
    Promise.resolve({ program: 'cat', args: [join(source, id)], doing: 'sending' }),
  async receive(pool, name, { snapshot, source, tag }, until) {
    await writeFile(
      join(pool.source, name),
      source({ kind: 'stream', snapshot, tag, parent: undefined }, until),
    );
    return { name, id: name };
  },
};

describe('host: hostagent: a raw disk in a pool with native send streams', function () {
  this.timeout(120_000);

  it('is sent as a second stream, in a format that an earlier release does not accept', async () => {
    using stack = new DisposableStack();
    const commands = stack.adopt(createCommandBroker(silentLogger), (one) => one.close());
    const test = stack.adopt(await createTestHost('streams'), (one) => one.dispose());
    const host = await createHost({ commands, clock: systemClock, dataDir: test.dataDir });
    const pool = { name: 'disks', uid: 'p1', source: join(test.dataDir, 'disks') };
    const end = { driver: await createLoopDriver(host, streams), pool };
    const apply = (step: StorageStep) => end.driver.apply(pool, step, signal);
    const disk = { diskBytes: 1024 ** 2 };
    await apply({ action: 'createPool' });
    await apply({ action: 'createVolume', volume: { name: sent, from: { kind: 'nothing' }, disk } });
    await useDisk(end, sent, 'write -P 1 0 4k');
    await apply({ action: 'createSnapshot', volume: sent, snapshot: 'first' });
    await useDisk(end, sent, 'write -P 2 0 4k');

    const kinds = new Set<string>();
    const source: VolumeSource = (call, ...rest) => {
      // The size is asked for only if the transfer takes seconds.
      if (call.kind !== 'size') kinds.add(call.kind);
      return sourceOf(end)(parseCall(JSON.stringify(call)), ...rest);
    };
    const offer = await readOffer(source, signal);
    for (const isChanging of [true, false])
      await end.driver.receive(
        pool,
        { volume: received, source, offer, tag: 'test', disk, isChanging },
        signal,
        () => undefined,
      );
    assert.deepEqual([offer.format, [...kinds]], ['loop-raw', ['offer', 'stream']]);
    assert.match(await findDiskOf(end, received), /^\/dev\//);
    await useDisk(end, received, 'read -P 2 0 4k');
    await apply({ action: 'restoreSnapshot', volume: received, snapshot: 'first' });
    await useDisk(end, received, 'read -P 1 0 4k');
    for (const name of [sent, received]) await apply({ action: 'deleteVolume', name });
    assert.deepEqual(readdirSync(pool.source), []);
  });
});
