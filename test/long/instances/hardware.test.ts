import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { build } from 'esbuild';
import { buildBusyboxImage } from '../../../scripts/build-image.ts';
import { writeGuestKernel } from '../../../scripts/lab/guest-kernel.ts';
import { root } from '../../../scripts/root.ts';

const run = promisify(execFile);
const limitMs = 900_000;
const modules = [
  'virtio_pci',
  'virtio_blk',
  '9pnet_virtio',
  '9p',
  'crc32c_generic',
  'ext4',
  'xfs',
  'quota_v2',
  'bochs',
  'xhci_pci',
  'tpm_vtpm_proxy',
];

/** The guest has this machine's files, read-only, under Debian's own kernel with nothing but cgroup v2. */
const describeBoot = (work: string): string => `
mount -t 9p -o ro,trans=virtio,cache=loose,msize=512000 host /root
cd /root
mount --move /dev dev; mkdir dev/pts; mount -t devpts pts dev/pts
mount --move /proc proc; mount -t sysfs sys sys; mount -t cgroup2 cgroup sys/fs/cgroup
mount -t tmpfs run run; mkdir run/ext4 run/xfs
mount -t ext4 -o prjquota dev/vda run/ext4; mount -t xfs -o prjquota dev/vdb run/xfs
export PATH=/usr/sbin:/usr/bin:/sbin:/bin
exec switch_root . /bin/sh -c '${process.execPath} --test-reporter=tap ${work}/cases.mjs ${work}/busybox.tar.xz; busybox poweroff -f'
`;

describe('long: a host with hardware, emulated by QEMU', function () {
  this.timeout(limitMs + 60_000);
  let work = '';
  let said = '';

  before(async () => {
    work = await mkdtemp(join(root, 'build', 'hardware-'));
    await buildBusyboxImage(join(work, 'busybox.tar.xz'));
    // Stripping types is slow without a real CPU.
    await build({
      entryPoints: [join(root, 'test/support/host/hardware-cases.ts')],
      outfile: join(work, 'cases.mjs'),
      bundle: true,
      platform: 'node',
      format: 'esm',
      packages: 'external',
    });
    await writeGuestKernel(work, { flavour: 'amd64', modules, script: describeBoot(work) });
    await run(
      'sh',
      ['-ec', 'truncate -s 320M ext4 xfs; mkfs.ext4 -q -I 256 -O quota,project ext4; mkfs.xfs -q xfs'],
      { cwd: work },
    );
    await run(
      'qemu-system-x86_64',
      [
        ...['-machine', 'q35', '-m', '1024', '-nodefaults', '-display', 'none', '-no-reboot'],
        ...['-kernel', 'vmlinuz', '-initrd', 'initrd', '-serial', 'file:log'],
        ...['-append', 'console=ttyS0 quiet panic=-1 no_timer_check apparmor=0 mitigations=off'],
        ...['-virtfs', 'local,path=/,mount_tag=host,security_model=none,readonly=on,multidevs=remap'],
        ...['ext4', 'xfs'].flatMap((file) => ['-drive', `file=${file},format=raw,if=virtio`]),
        ...['-device', 'bochs-display,addr=9', '-device', 'qemu-xhci', '-device', 'usb-tablet'],
      ],
      { cwd: work, timeout: limitMs },
    );
    said = await readFile(join(work, 'log'), 'utf8');
  });

  after(() => rm(work, { recursive: true, force: true }));

  it('passes every case of test/support/host/hardware-cases.ts', () => {
    assert(/^# pass [1-9]\d*\s+# fail 0\s+# cancelled 0/m.test(said), said);
  });
});
