import assert from 'node:assert/strict';

import { buildBiosGuestWithLoader } from '../../support/images/loader-images.ts';
import { suite } from '../../support/stock-host/build-disk.ts';
import { biosGuest, counterGuest, driveHosts } from '../../support/stock-host/drive-hosts.ts';
import { stepMs } from '../../support/stock-host/stock-host.ts';
import { useTwoHosts } from '../../support/stock-host/two-hosts.ts';

const guest = { ...biosGuest, image: 'bios', resources: { memory: '256MiB' } } as const;

// What a move must keep: the boot, the CPU, a file in memory, and a file that is read from the disk again.
const writeMarks = 'for f in /run/mark /mark; do head -c 65536 /dev/urandom >>$f; done; sync';
const describeGuest = `cat /proc/sys/kernel/random/boot_id; grep -E '^(flags|address sizes)' /proc/cpuinfo
  echo 1 >/proc/sys/vm/drop_caches; md5sum /run/mark /mark`;

describe(`long: live moves under KVM between two emulated Debian hosts (${suite})`, function () {
  this.timeout(4 * stepMs);
  const { cluster, newer, older } = useTwoHosts({ name: 'kvms' });
  const { assertCounts, importCounter, importDisk, inside, launch, move, muster } = driveHosts(cluster);

  before(async () => {
    await importDisk(await buildBiosGuestWithLoader(cluster().directory), guest.image);
    await importCounter();
  });

  it('refuses to move a VM to a host that lacks its CPU features and address bits', async () => {
    await launch('rich', newer, 'local', counterGuest);
    assert.match(await move('rich', older), /^Failed: .*lacks aes; .*38 physical address bits/);
    await assertCounts('rich');
    await muster('delete rich --force');
  });

  it('moves a VM on a local pool live to the newer host and back', async () => {
    await launch('near', older, 'local', guest);
    assert.match(
      await inside('near', 'dmesg | grep Hypervisor; cat /proc/cpuinfo'),
      /KVM[^]*38 bits physical/,
    );
    for (const target of [newer, older]) {
      const before = await inside('near', `${writeMarks}; ${describeGuest}`);
      assert.match(await move('near', target), /^Moved/);
      assert.equal(await inside('near', describeGuest), before);
    }
  });
});
