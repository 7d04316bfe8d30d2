import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';

import { runCommand } from '../../../scripts/lab/run-command.ts';
import { runMuster } from '../../support/clients/run-muster.ts';
import { useTestCluster } from '../../support/cluster.ts';
import { eventually } from '../../support/eventually.ts';
import { buildBiosGuestWithLoader, buildDebianWithLoader } from '../../support/images/loader-images.ts';
import { bootMs, driveMachine } from '../../support/workloads/machines.ts';

describe('long: guests without cloud-init', function () {
  this.timeout(4 * bootMs);
  const cluster = useTestCluster({ name: 'guests', members: 2 });
  const muster = (line: string) => runMuster(cluster(), line.split(' '));
  const untilAnswers = (name: string, script: string) =>
    eventually(`answer of ${name}`, 3 * bootMs, () => driveMachine(cluster, name).sh(script));

  describe('Debian with the boot units of Incus’ images', () => {
    const { sh } = driveMachine(cluster, 'debian');
    // A degraded system has booted too. The log of its failed units then appears in the assertion.
    const untilBooted = () =>
      untilAnswers(
        'debian',
        `systemctl is-system-running | grep -Ex 'running|degraded' &&
        systemctl --failed --plain --no-legend | while read -r unit _; do journalctl -n 20 -u "$unit"; done`,
      );
    before(async () => {
      await muster(`image import --vm ${await buildDebianWithLoader(cluster().directory)} --alias debian`);
      await muster('volume create local data size=8MiB --type block --target n1');
      await muster('launch debian debian --target n1 --no-wait');
    });
    after(() => muster('delete debian --force'));

    it('answers exec, and no unit has failed', async () => {
      assert.equal(await untilBooted(), 'running');
      assert.equal(await sh('cat /run/incus.source; command -v cloud-init; ls /var/lib/cloud; :'), 'iso9660');
    });

    it('has grown its root, and gets a volume as its second disk', async () => {
      assert.equal(await sh('df -h --output=source,size / | tail -1 | tr -s " "'), '/dev/sda2 9.8G');
      // Disks that are there at the boot race for their names.
      await muster('volume attach local data debian');
      await untilAnswers('debian', '[ -b /dev/sdb ] && udevadm settle');
      assert.equal(
        await sh('lsblk -dno serial /dev/sda /dev/sdb; ls /sys/class/net'),
        'root\ndata\nenp5s0\nlo',
      );
    });

    it('has its agent again after it reboots itself', async () => {
      await sh('touch /run/before; systemd-run --on-active=1 systemctl reboot 2>/dev/null');
      await untilAnswers('debian', '[ ! -e /run/before ]');
    });
  });

  describe('a BIOS guest with the loader of LXD’s images', () => {
    const { patch, sh, untilReady, untilTold, untilTrue } = driveMachine(cluster, 'bios');
    const countReseeds = 'dmesg | grep -c "reseeded due to virtual machine fork"; :';
    before(async () => {
      await muster(`image import --vm ${await buildBiosGuestWithLoader(cluster().directory)} --alias bios`);
      await muster(
        'launch bios bios --no-wait --target n1 -c limits.memory=256MiB -c limits.cpu=2 -c security.csm=true -c migration.stateful=true -d root,size=128MiB',
      );
    });

    it('boots, and gets its agent from the 9p share', async () => {
      assert.equal(await untilAnswers('bios', '[ ! -e /sys/firmware/efi ] && cat /run/lxd.source'), '9p');
    });

    it('uses a NIC queue for each CPU, and four disk queues', async () => {
      assert.equal(
        await sh('ls /sys/class/net/eth0/queues | xargs; ls /sys/block/sda/mq | xargs'),
        'rx-0 rx-1 tx-0 tx-1\n0 1 2 3',
      );
    });

    it('moves live after it has got another CPU, and keeps its generation ID', async () => {
      await patch({ resources: { cpus: 3 } });
      await untilReady();
      // Linux reports a new generation ID only once its random generator is initialized.
      await sh('echo kept >/run/word; head -c 1 /dev/random');
      await muster('move bios --target n2');
      assert.equal(await untilAnswers('bios', `cat /run/word; ${countReseeds}`), 'kept\n0');
    });

    it('keeps its generation ID over a stateful stop, and gets another with restored memory', async () => {
      for (const line of ['stop bios --stateful', 'start bios']) await muster(line);
      assert.equal(await untilAnswers('bios', `cat /run/word; ${countReseeds}`), 'kept\n0');
      for (const line of ['snapshot bios moment --stateful', 'restore bios moment']) await muster(line);
      assert.equal(await untilAnswers('bios', `cat /run/word; ${countReseeds}`), 'kept\n1');
    });

    it('as Windows, has two CDs on SATA, which can be changed while it runs', async () => {
      for (const name of ['setup', 'drivers']) {
        const directory = path.join(cluster().directory, name);
        await mkdir(directory);
        await writeFile(path.join(directory, 'word'), `${name}\n`);
        await runCommand('genisoimage', ['-quiet', '-r', '-o', `${directory}.iso`, directory]);
        await muster(`volume import local ${directory}.iso --target n2`);
      }
      for (const line of [
        'stop bios --force',
        'config set bios hardware.os=Windows',
        'volume attach local setup bios',
        'start bios --force',
      ])
        await muster(line);
      const read = (drive: string) =>
        `mount -t iso9660 -o ro /dev/${drive} /mnt && cat /mnt/word && umount /mnt`;
      assert.equal(await untilAnswers('bios', read('sr0')), 'setup');
      assert.match(await sh('readlink /sys/block/sr0 && ls -d /sys/block/sr*'), /1f\.2\/ata1\/[^]*sr3$/);
      await muster('volume attach local drivers bios');
      assert.equal(await untilAnswers('bios', read('sr1')), 'drivers');
      await muster('volume detach local setup bios');
      await untilTrue(`! { ${read('sr0')}; }`);
    });

    it('is refused Secure Boot', async () => {
      await patch({ security: { secureBoot: true } });
      await untilTold(/boot.firmware BIOS together with security.secureBoot/);
    });
  });
});
