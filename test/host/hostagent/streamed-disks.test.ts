import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { systemClock } from '../../../src/base/clock.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { createCommandBroker } from '../../../src/hostagent/exec/command-broker.ts';
import { createHost, type Host } from '../../../src/hostagent/host/host.ts';
import { findDiskInArchive } from '../../../src/hostagent/storage/content/split-disk-archive.ts';
import type { ArchiveStream, StorageStep } from '../../../src/hostagent/storage/driver.ts';
import { findDiskOf, useDisk } from '../../support/contracts/raw-disk-contract.ts';
import { sent, type TransferEnd } from '../../support/contracts/transfer-contract.ts';
import { createLoopDriver } from '../../support/host/loop-driver.ts';
import { createTestHost } from '../../support/host/test-host.ts';

const { signal } = new AbortController();
// Files of odd lengths surround the disk, whose last extent ends in the middle of a block.
const fillScript = `
echo before >nvram; echo after >state; truncate -s 16M root.img
qemu-io -f raw -c 'write -P 1 0 4k' -c 'write -P 2 8M 1M' root.img >/dev/null; printf end >>root.img
tar --create --format=posix --sparse --sort=name --numeric-owner .`;

for (const kind of ['files', 'raw disks'])
  describe(`host: hostagent: a disk that is streamed into a pool of ${kind}`, function () {
    this.timeout(120_000);
    const stack = new DisposableStack();
    const disk = { diskBytes: 20 * 1024 ** 2 };
    let end: TransferEnd;
    let tarball: Buffer;
    let known: Buffer | undefined;
    const apply = (step: StorageStep) => end.driver.apply(end.pool, step, signal);
    const observe = () => end.driver.observe(end.pool, signal);

    async function buildOrigin({ hasDisk = true, isDamaged = false } = {}) {
      const open: ArchiveStream['open'] = async function* (until, range) {
        known = range && (await buffer(range.open(until)));
        for (let at = 0; at < tarball.length; at += 70_001) yield tarball.subarray(at, at + 70_001);
        if (isDamaged) throw new Error('checksum mismatch');
      };
      const found = hasDisk ? await findDiskInArchive(open(signal), tarball.length) : undefined;
      const stream = { open, disk: found };
      return {
        kind: 'image',
        digest: '',
        image: { path: 'web', compression: 'none', isBare: true, stream },
      } as const;
    }

    before(async () => {
      const commands = stack.adopt(createCommandBroker(silentLogger), (one) => one.close());
      const { dataDir } = stack.adopt(await createTestHost('offered'), (one) => one.dispose());
      const host: Host = await createHost({ commands, clock: systemClock, dataDir });
      const driver = kind === 'files' ? host.storage.dir : await createLoopDriver(host);
      end = { driver, pool: { name: 'disks', uid: 'p1', source: join(dataDir, 'disks') } };
      await apply({ action: 'createPool' });
      const cwd = join(dataDir, 'source');
      mkdirSync(cwd);
      tarball = execFileSync('sh', ['-ec', fillScript], { cwd, maxBuffer: 2 ** 25 });
    });
    after(async () => {
      await apply({ action: 'deleteVolume', name: sent });
      stack.dispose();
    });

    for (const hasDisk of [true, false])
      it(`leaves nothing of ${hasDisk ? 'a VM' : 'a container'} whose checksum fails after the last byte`, async () => {
        const from = await buildOrigin({ hasDisk, isDamaged: true });
        const volume = { name: sent, from, disk: hasDisk ? disk : undefined };
        await assert.rejects(apply({ action: 'createVolume', volume }), /checksum mismatch/);
        assert.partialDeepStrictEqual(await observe(), { hasLeftovers: false });
        assert.deepEqual((await observe()).volumes, []);
      });

    it('gets its data, its holes and the files beside it', async () => {
      await apply({ action: 'createVolume', volume: { name: sent, from: await buildOrigin(), disk } });
      for (const command of ['read -P 1 0 4k', 'read -P 0 4k 7M', 'read -P 2 8M 1M', 'read -P 0x65 16M 1'])
        await useDisk(end, sent, command);
      assert.equal((await findDiskOf(end, sent)).startsWith('/dev/'), kind === 'raw disks');
      const { rootfs = '' } = (await observe()).volumes[0] ?? {};
      const texts = ['nvram', 'state'].map((name) => readFileSync(join(rootfs, name), 'utf8'));
      assert.deepEqual(texts, ['before\n', 'after\n']);
      assert(statSync(join(rootfs, 'root.img')).blocks * 512 < 2 * 1024 ** 2);
      assert.equal(statSync(join(rootfs, 'root.img')).uid, statSync(join(rootfs, 'state')).uid);
    });

    it('offers the present disk as a known copy when it becomes a snapshot, and leaves that disk alone', async () => {
      await useDisk(end, sent, 'write -P 3 0 4k');
      const from = await buildOrigin();
      await apply({ action: 'createSnapshot', volume: sent, snapshot: 'backup', from });
      const { startBytes = 0 } = from.image.stream.disk ?? {};
      const expected = Buffer.from(tarball.subarray(startBytes, startBytes + (known?.length ?? 0)));
      assert(expected.length > 1024 ** 2 && known?.equals(expected.fill(3, 0, 4_096)));
      await useDisk(end, sent, 'read -P 3 0 4k');
      await apply({ action: 'restoreSnapshot', volume: sent, snapshot: 'backup' });
      await useDisk(end, sent, 'read -P 1 0 4k');
    });
  });
