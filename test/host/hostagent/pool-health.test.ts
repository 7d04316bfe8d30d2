import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { systemClock } from '../../../src/base/clock.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { mkfsBtrfs } from '../../../src/base/mkfs-btrfs.ts';
import { createCommandBroker, type CommandBroker } from '../../../src/hostagent/exec/command-broker.ts';
import { createHost, type Host } from '../../../src/hostagent/host/host.ts';
import { neverAborted } from '../../support/build-objects.ts';
import { eventually } from '../../support/eventually.ts';
import { createTestHost, type TestHost } from '../../support/host/test-host.ts';

describe("host: hostagent: the health of a directory's backing storage", function () {
  this.timeout(60_000);
  let test: TestHost;
  let broker: CommandBroker;
  let host: Host;
  const sh = (script: string): string =>
    execFileSync('sh', ['-ec', script], { cwd: test.dataDir, encoding: 'utf8', stdio: 'pipe' }).trim();
  const read = async (driver: 'btrfs' | 'dir', name: string) =>
    (await host.storage[driver].measure({ name, uid: name, source: join(test.dataDir, name) }, neverAborted))
      .health ?? {};

  before(async () => {
    broker = createCommandBroker(silentLogger);
    test = await createTestHost('health');
    host = await createHost({
      commands: broker,
      clock: systemClock,
      dataDir: test.dataDir,
    });
  });
  after(() => {
    broker.close();
    test.dispose();
  });

  it('reports the errors of an ext4 behind a symlink, and the disks below its loop file', async () => {
    sh(
      'mkdir "an ext4"; ln -s "an ext4" link; mkfs.ext4 -q ext4.img 8M; mount -o loop,errors=continue ext4.img link',
    );
    using _ = { [Symbol.dispose]: () => void sh('umount link') };
    const disks = sh(`lsblk -snrpo TYPE,NAME "$(findmnt -nvfo SOURCE -T .)" | sed -n 's/^disk //p'`)
      .split('\n')
      .filter(Boolean);
    const { faults, devices } = await read('dir', 'link');
    assert.deepEqual([faults, new Set(devices)], [[], new Set(disks)]);
    sh('device=$(findmnt -no SOURCE link); echo test >/sys/fs/ext4/${device#/dev/}/trigger_fs_error');
    await eventually('a fault', 10_000, async () =>
      assert.match((await read('dir', 'link')).faults?.join() ?? '', /ext4 on \/dev\/loop\d+ has had errors/),
    );
  });

  it('reports what a scrub of btrfs has found, until the count is reset', async () => {
    sh(`mkdir pool; truncate -s 128M pool.img; ${mkfsBtrfs} pool.img; mount -o loop pool.img pool`);
    using _ = {
      [Symbol.dispose]: () =>
        void sh('umount pool; rm -f /var/lib/btrfs/scrub.status.$(blkid -po value -s UUID pool.img)'),
    };
    sh('yes precious | head -c 65536 >pool/letter; sync -f pool');
    const well = await read('btrfs', 'pool');
    assert.deepEqual([well.faults, well.scrub], [[], undefined]);
    sh(
      'printf x | dd of=pool.img bs=1 conv=notrunc seek=$(grep -abom 1 precious pool.img | cut -d : -f 1); btrfs scrub start -B pool || :',
    );
    const { faults = [], scrub = '' } = await read('btrfs', 'pool');
    assert.match(faults.join(), /^device 1 of its btrfs has had errors/);
    assert.match(scrub, /^scrub of 20\S+ repaired 0 errors and left [1-9]/);
    sh('btrfs device stats --reset pool');
    assert.deepEqual((await read('btrfs', 'pool')).faults, []);
  });

  it('reports a mirror that lacks a disk', async () => {
    sh(
      `mkdir half; truncate -s 128M a.img b.img; ${mkfsBtrfs} -d raid1 -m raid1 a.img b.img; mount -o loop,degraded a.img half`,
    );
    using _ = { [Symbol.dispose]: () => void sh('umount half') };
    assert.match((await read('btrfs', 'half')).faults?.join() ?? '', /^device 2 of its btrfs is missing/);
  });
});
