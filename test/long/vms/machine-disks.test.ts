import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdir, readdir, readFile, rm, stat, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';

import { buildBusyboxImage } from '../../../scripts/build-image.ts';
import { writeGuestKernel } from '../../../scripts/lab/guest-kernel.ts';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import { networks, storageVolumes } from '../../../src/api/generated/resources.ts';
import { runMuster } from '../../support/clients/run-muster.ts';
import { useTestCluster } from '../../support/cluster.ts';
import { eventually } from '../../support/eventually.ts';
import { bootMs, driveMachine, importMachineImage } from '../../support/workloads/machines.ts';

const isoScript = `
cd "$1"; mkdir -p cd boot/EFI/BOOT boot/loader/entries
cp /usr/lib/systemd/boot/efi/systemd-bootx64.efi boot/EFI/BOOT/BOOTX64.EFI
printf 'linux /vmlinuz\\ninitrd /initrd\\noptions console=ttyS0 quiet no_timer_check cryptomgr.notests\\n' >boot/loader/entries/linux.conf
mformat -C -i cd/efi.img -T 49152 -h 64 -s 32 ::; mcopy -s -i cd/efi.img boot/* ::
echo pressed >cd/word
genisoimage -quiet -r -e efi.img -no-emul-boot -o setup.iso cd`;

describe('long: disks, directories and ports of virtual machines', function () {
  this.timeout(2 * bootMs);
  const cluster = useTestCluster({ name: 'vmdisk', members: 2, prepare: importMachineImage });
  const muster = (line: string) => runMuster(cluster(), line.split(' '));
  const fileOf = (name: string): string => path.join(cluster().directory, name);
  const vm = driveMachine(cluster, 'vm');
  const blank = driveMachine(cluster, 'blank');
  const directoryOf = async (volume: string) =>
    (await cluster().get(storageVolumes, volume)).status?.path ?? '';
  const share = (name: string, disk: object) =>
    vm.patch({ devices: { [name]: { type: 'disk', disk: { path: `/${name}`, ...disk } } } });
  const readPid = async () => (await vm.untilReady()).status?.pid ?? assert.fail('no process');
  const untilLogs = (name: string, text: RegExp) =>
    eventually(`${name} shows ${text.source}`, bootMs, async () => {
      assert.match(await cluster().kubectl(['logs', name]), text);
    });

  /** All that shares a cgroup with QEMU. */
  async function listProcesses(): Promise<readonly { readonly pid: number; readonly name: string }[]> {
    const read = (pid: number, file: string) => readFile(`/proc/${pid}/${file}`, 'utf8').catch(() => '');
    const own = await read(await readPid(), 'cgroup');
    const found = [];
    for (const pid of (await readdir('/proc')).map(Number))
      if ((await read(pid, 'cgroup')) === own) found.push({ pid, name: (await read(pid, 'comm')).trim() });
    return found;
  }
  const findServer = async () =>
    (await listProcesses()).find(({ name }) => name === 'virtiofsd')?.pid ?? assert.fail('no virtiofsd');
  const untilGone = (processes: readonly { readonly pid: number }[]) =>
    eventually('their end', bootMs, () => {
      assert.deepEqual(
        processes.filter(({ pid }) => existsSync(`/proc/${pid}`)),
        [],
      );
      return Promise.resolve();
    });
  let address = '';

  before(async () => {
    await mkdir(fileOf('granted/open'), { recursive: true });
    await writeFile(fileOf('granted/open/word'), 'public');
    await writeFile(fileOf('granted/open/secret'), 'of root', { mode: 0o600 });
    await symlink('/etc', fileOf('granted/link'));
    const hostAccess = [{ instances: ['*'], paths: [fileOf('granted')], addresses: ['tcp:0.0.0.0:8080'] }];
    await cluster().kubectl([
      'patch',
      'cluster',
      'cluster',
      '--type=merge',
      '-p',
      JSON.stringify({ spec: { hostAccess } }),
    ]);
    await writeGuestKernel(fileOf('boot'), {
      flavour: 'cloud-amd64',
      modules: ['virtio_pci', 'virtio_scsi', 'sd_mod'],
      script:
        'until [ -b /dev/sda ]; do sleep 0.1; done; echo installer sees $(grep sda$ /proc/partitions); sleep 9999',
    });
    await runCommand('sh', ['-ec', isoScript, 'press', cluster().directory]);
    await muster(`volume import local ${fileOf('setup.iso')} --target n1`);
    await muster('volume create local data size=8MiB --type block --target n1');
    await muster('volume create local files --target n1');
    address = (await cluster().get(networks, 'musterbr0')).status?.ipv4Address?.replace(/\d+\/.*/, '9') ?? '';
    await muster(
      `launch guest vm --vm --target n1 -c limits.memory=256MiB -d trust,type=tpm -d eth0,ipv4.address=${address} -d files,type=disk,volume=files,path=/srv`,
    );
  });

  it('has a volume mounted from its boot on, with the owners that a container sees', async () => {
    await vm.sh('echo shared >/srv/word; chown 33:44 /srv/word');
    const { uid, gid } = await stat(`${await directoryOf('files')}/word`);
    assert.deepEqual([uid, gid], [33, 44]);
    await buildBusyboxImage(fileOf('small.tar.xz'));
    await muster(`image import ${fileOf('small.tar.xz')} --alias small`);
    await muster('launch small box -d files,type=disk,volume=files,path=/srv');
    const box = driveMachine(cluster, 'box');
    assert.equal(await box.sh('stat -c %u /srv/word; cat /srv/word'), '33\nshared');
    await box.patch({ devices: { data: { type: 'disk', disk: { volume: 'data' } } } });
    await box.untilTold(/only a virtual machine can use it/);
    await muster('delete box --force');
  });

  it("runs virtiofsd unprivileged, without access to the host's files or network", async () => {
    const pid = await findServer();
    assert.match(
      await readFile(`/proc/${pid}/status`, 'utf8'),
      /Uid:\t\d{6,}[^]*NSpid:.*\t1\n[^]*NoNewPrivs:\t1\nSeccomp:\t2/,
    );
    assert.deepEqual(await readdir(`/proc/${pid}/root`), ['word']);
    assert.doesNotMatch(await readFile(`/proc/${pid}/net/dev`, 'utf8'), /musterbr0/);
  });

  it('reads an ISO image that it gets while it runs', async () => {
    await muster('volume attach local setup vm');
    await vm.untilTrue('mount -t iso9660 -o ro /dev/sr2 /mnt');
    assert.equal(await vm.sh('cat /mnt/word; umount /mnt'), 'pressed');
  });

  it('grows a block volume that is open, and does not shrink it', async () => {
    await muster('volume attach local data vm');
    await vm.untilTrue('test -b /dev/sdb');
    await vm.sh('echo first | dd of=/dev/sdb conv=fsync; setsid sleep 999 </dev/sdb >/dev/null 2>&1 &');
    await assert.rejects(muster('volume set local data size=4MiB'), /cannot shrink/);
    await muster('volume set local data size=16MiB');
    await vm.untilTrue('grep -q 32768 /sys/block/sdb/size');
    assert.equal(
      await vm.sh('head -n1 /dev/sdb; dmesg | grep -c "Attached SCSI disk"; killall -q sleep; true'),
      'first\n2',
    );
  });

  it('copies, exports and imports a block volume in use, and attaches it read-only', async () => {
    await muster('volume copy local/data local/copy');
    await muster(`volume export local copy ${fileOf('copy.tar')}`);
    await muster(`volume import local ${fileOf('copy.tar')} back --target n1`);
    await vm.patch({ devices: { back: { type: 'disk', disk: { volume: 'back', readOnly: true } } } });
    await vm.untilTrue('test -b /dev/sdc');
    assert.equal(await vm.sh('head -n1 /dev/sdc; cat /sys/block/sdc/ro'), 'first\n1');
    await vm.patch({ devices: { back: null, setup: null } });
    await vm.untilTrue('[ ! -e /dev/sdc -a ! -e /dev/sr2 ]');
  });

  it('follows no symlink in place of a disk or in the path of a directory', async () => {
    const disk = `${await directoryOf('copy')}/root.img`;
    await rm(disk);
    await symlink(fileOf('granted/open/secret'), disk);
    await share('thief', { path: null, volume: 'copy' });
    await vm.untilTold(/root.img: Too many levels of symbolic links/);
    await share('thief', { volume: null, source: fileOf('granted/link') });
    await vm.untilTold(/it leads through a link/);
    await share('thief', { source: '/etc' });
    await vm.untilTold(/does not allow default\/vm the path \/etc/);
    await share('thief', { source: fileOf('granted/none'), required: false });
    await vm.untilReady();
    await vm.patch({ devices: { thief: null } });
  });

  it('mounts a host directory as the user nobody, keeps it read-only, and detaches it', async () => {
    const before = await listProcesses();
    await share('open', { source: fileOf('granted/open'), readOnly: true });
    await vm.untilTrue('grep public /open/word');
    assert.match(await vm.sh('cat /open/secret 2>&1; true'), /Permission denied/);
    await share('open', { shifted: true });
    await vm.untilTrue('grep root /open/secret');
    assert.match(await vm.sh('mount -o remount,rw /open && touch /open/new 2>&1; true'), /Read-only/);
    const added = (await listProcesses()).filter(({ pid }) => !before.some((one) => one.pid === pid));
    await vm.patch({ devices: { open: null } });
    await vm.untilTrue('! grep /open /proc/mounts');
    await untilGone(added);
  });

  it('keeps a nested directory when the outer one is added and removed', async () => {
    await muster('volume create local outer --target n1');
    await share('inner', { path: '/nest/in', source: fileOf('granted/open') });
    await vm.untilTrue('grep public /nest/in/word');
    await share('nest', { volume: 'outer' });
    await vm.untilTrue('grep " /nest " /proc/mounts && grep public /nest/in/word');
    assert.equal(await vm.sh('grep -c " /nest/in " /proc/mounts'), '1');
    await vm.patch({ devices: { nest: null } });
    await vm.untilTrue('! grep " /nest " /proc/mounts && grep public /nest/in/word');
    await vm.patch({ devices: { inner: null } });
    await vm.untilTrue('! grep /nest /proc/mounts');
  });

  it('detaches a directory that the guest has not released, and can attach it again', async () => {
    await share('held', { source: fileOf('granted/open') });
    await vm.untilTrue('grep public /held/word');
    await vm.patch({ frozen: true, devices: { held: null } });
    await vm.untilTold(/has not released it yet/);
    await share('held', { source: fileOf('granted/open') });
    await vm.patch({ frozen: false });
    await vm.untilReady();
    await writeFile(fileOf('granted/open/news'), '');
    await vm.untilTrue('test -e /held/news');
    await vm.patch({ devices: { held: null } });
    await vm.untilTrue('! grep /held /proc/mounts');
  });

  it('is reached through a proxy with nat', async () => {
    const { lab } = cluster();
    await vm.sh('httpd -p 80 -h /srv');
    await vm.patch({
      devices: {
        door: {
          type: 'proxy',
          proxy: { listen: 'tcp:0.0.0.0:8080', connect: `tcp:${address}:80`, nat: true },
        },
      },
    });
    await eventually('an answer', 60_000, async () => {
      const fetch = [
        'timeout',
        '10',
        'busybox',
        'wget',
        '-Y',
        'off',
        '-qO-',
        `http://${lab.member(1).ipAddress}:8080/word`,
      ];
      assert.equal((await cluster().onHost(lab.member(2), fetch)).stdout, 'shared\n');
    });
  });

  it('refuses a stateful stop, names the devices, and keeps running', async () => {
    const pid = await readPid();
    await vm.patch({ running: false, statefulStop: true });
    await vm.untilTold(/the disk data.* cannot be saved with its memory/);
    await vm.patch({ running: true, statefulStop: null });
    await assert.rejects(muster('snapshot vm kept --stateful'), /cannot be saved with its memory/);
    await cluster().kubectl(['delete', 'snapshots', '--all']);
    assert.equal(await readPid(), pid);
  });

  it('keeps QEMU, swtpm and virtiofsd while musterd is killed', async () => {
    const before = await listProcesses();
    const directory = await directoryOf('files');
    assert(before.some(({ name }) => name === 'swtpm'));
    await vm.sh(
      '(setsid sh -c "until [ -e /srv/ask ]; do sleep 1; done; touch /srv/answer" </dev/null >/dev/null 2>&1 &); sleep 1',
    );
    const member = cluster().lab.member(1);
    await cluster().kill(member);
    await writeFile(`${directory}/ask`, '');
    await eventually('the answer of the guest', 60_000, () => stat(`${directory}/answer`));
    await cluster().lab.start(member);
    assert.deepEqual(await listProcesses(), before);
  });

  it('remounts a hotplugged directory after the guest reboots itself', async () => {
    await share('late', { source: fileOf('granted/open') });
    await vm.untilTrue('grep public /late/word');
    await vm.sh('touch /run/old; reboot').catch(() => undefined); // the agent may end before it answers
    await eventually('the next boot', bootMs, () => vm.sh('[ ! -e /run/old ] && cat /late/word /srv/word'));
  });

  it('leaves nothing of a killed QEMU, and starts again with each disk in its slot', async () => {
    const before = await listProcesses();
    const pid = await readPid();
    process.kill(pid, 'SIGKILL');
    await untilGone(before);
    await vm.until('runs again', (status) => (status.pid ?? pid) !== pid);
    await vm.untilReady();
    assert.equal(await vm.sh('ls /sys/class/scsi_disk; cat /srv/word'), '0:0:0:0\n0:0:1:1\nshared');
  });

  it('lets a second VM write to a block volume only when it is shared', async () => {
    await muster(
      'launch blank --empty --vm --no-wait -c limits.memory=256MiB -d root,size=1GiB -d data,type=disk,volume=data -d cd,type=disk,volume=setup',
    );
    await blank.untilTold(/attaching disk data: another VM is using it/);
    await muster('volume set local data security.shared=true');
    await muster('volume detach local data vm');
    await vm.untilTrue('[ ! -e /dev/sdb ]');
    await muster('volume attach local data vm');
    await vm.untilTrue('test -b /dev/sdb');
    await blank.until('runs', ({ state }) => state === 'Running');
  });

  it('boots an empty VM from an ISO image', async () => {
    await untilLogs('blank', /installer sees \d+ 0 1048576 sda/);
  });

  it('boots an ISO image from a SATA drive if the VM is configured as Windows', async () => {
    await muster('config set blank hardware.os=Windows');
    await muster('restart blank --force --no-wait');
    await untilLogs('blank', /starting Boot.*Sata\(0x0[^]*installer sees/);
  });

  it('refuses to move live with a directory of its member', async () => {
    const open = { type: 'disk', disk: { path: '/open', source: fileOf('granted/open') } };
    await blank.patch({ migration: { stateful: true }, devices: { cd: null, data: null, open } });
    await eventually('the disks have gone', bootMs, async () => {
      assert.match(await cluster().kubectl(['get', 'events']), /DeviceAttached +instance\/blank/);
    });
    await blank.patch({ placement: { member: 'n2' } });
    const { status } = await blank.until('is refused', (said) =>
      JSON.stringify(said).includes('the shared directory at /open cannot be saved with its memory'),
    );
    assert.equal(status?.member, 'n1');
    await muster('delete blank --force');
  });

  it('starts again when virtiofsd is killed, from the disk with the highest priority', async () => {
    await vm.patch({ devices: { cd: { type: 'disk', disk: { volume: 'setup', bootPriority: 1 } } } });
    await vm.untilTold(/next start: .*boot order/);
    process.kill(await findServer(), 'SIGKILL');
    await untilLogs('vm', /installer sees/);
  });

  it('takes its block and iso volumes along when it is moved by a restart', async () => {
    await vm.patch({ migration: { stateful: true } });
    await assert.rejects(muster('move vm --target n2'), /its volumes .* cannot be moved live/);
    await vm.patch({ placement: { member: 'n1' } });
    await muster('stop vm --force');
    await vm.patch({ devices: { late: null } });
    await muster('move vm --target n2');
    await eventually('the disk on n2', 60_000, async () => {
      const directory = await directoryOf('data');
      assert(directory.startsWith(cluster().lab.member(2).dataDirectory));
      assert.match(await readFile(`${directory}/root.img`, 'latin1'), /^first/);
    });
    await vm.patch({ running: true });
    await vm.until('runs', ({ state }) => state === 'Running');
  });

  it('is deleted with all its devices, also if its stops are stateful', async () => {
    await vm.patch({ statefulStop: true });
    await muster('delete vm --force');
    const member = cluster().lab.member(2);
    assert.deepEqual(await readdir(path.join(member.dataDirectory, 'machines')), []);
    assert.doesNotMatch((await cluster().onHost(member, ['nft', 'list', 'ruleset'])).stdout, /8080/);
  });
});
