import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { build } from 'esbuild';
import { writeGuestKernel } from '../../../scripts/lab/guest-kernel.ts';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import { root } from '../../../scripts/root.ts';

const limitMs = 900_000;
const modules =
  'virtio_pci virtio_blk 9pnet_virtio 9p crc32c_generic ext4 xhci_pci vfio_iommu_type1 vfio_pci'.split(' ');

const describeBoot = (work: string): string => `
mount -t 9p -o ro,trans=virtio,cache=loose,msize=512000 host /root
cd /root
mount --move /dev dev; mount --move /proc proc; mount -t sysfs sys sys; mount -t cgroup2 cgroup sys/fs/cgroup
mount -t tmpfs run run; mkdir run/volume; mount -t ext4 dev/vda run/volume
echo 8086 2668 >sys/bus/pci/drivers/vfio-pci/new_id
export PATH=/usr/sbin:/usr/bin:/sbin:/bin
exec switch_root . /bin/sh -c '${process.execPath} --test-reporter=tap ${work}/cases.mjs; cat /run/data/machines/*/qemu.log; busybox poweroff -f'
`;

describe('long: a host with an IOMMU and huge pages, emulated by QEMU', function () {
  this.timeout(limitMs + 60_000);
  let work = '';

  after(() => rm(work, { recursive: true, force: true }));

  it('passes every case of test/support/host/passthrough-cases.ts', async () => {
    work = await mkdtemp(join(root, 'build', 'passthrough-'));
    await build({
      entryPoints: [join(root, 'test/support/host/passthrough-cases.ts')],
      outfile: join(work, 'cases.mjs'),
      bundle: true,
      platform: 'node',
      format: 'esm',
      packages: 'external',
    });
    await writeGuestKernel(work, { flavour: 'amd64', modules, script: describeBoot(work) });
    await runCommand('mkfs.ext4', ['-q', '-b4096', `${work}/pool`, '64M']);
    await runCommand('truncate', ['-s3M', `${work}/spare`]);
    const args = [
      ...['-machine', 'q35', '-m', '1024', '-nodefaults', '-display', 'none', '-no-reboot'],
      ...['-device', 'intel-iommu,intremap=on,aw-bits=48', '-device', 'intel-hda,addr=9'],
      ...['-kernel', `${work}/vmlinuz`, '-initrd', `${work}/initrd`, '-serial', `file:${work}/log`],
      ...[
        '-append',
        'console=ttyS0 quiet panic=-1 no_timer_check mitigations=off intel_iommu=on hugepages=40',
      ],
      ...['-virtfs', 'local,path=/,mount_tag=host,security_model=none,readonly=on,multidevs=remap'],
      ...['pool', 'spare'].flatMap((file) => ['-drive', `file=${work}/${file},format=raw,if=virtio`]),
      ...['-device', 'qemu-xhci', '-device', 'usb-tablet'],
    ];
    await runCommand('qemu-system-x86_64', args, { timeoutMs: limitMs });
    const said = await readFile(join(work, 'log'), 'utf8');
    assert(/^# pass [1-9]\d*\s+# fail 0\s+# cancelled 0/m.test(said), said);
  });
});
