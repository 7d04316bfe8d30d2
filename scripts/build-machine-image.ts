import { cp, mkdir, mkdtemp, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';

import { fillRootfs } from './build-image.ts';
import { writeGuestKernel } from './lab/guest-kernel.ts';
import { runCommand } from './lab/run-command.ts';
import { root } from './root.ts';

export const guestModules = [
  'virtio_pci',
  'virtio_blk',
  'virtio_net',
  'virtio_console',
  // Before the controller, so that each drive is named as soon as it is found.
  'sd_mod',
  'sr_mod',
  'virtio_scsi',
  'virtiofs',
  'ext4',
  'isofs',
  'button',
  'evdev',
];
export const bootScript = `
until mount -t ext4 /dev/[sv]d?2 /root; do sleep 0.1; done 2>/dev/null
mount --move /dev /root/dev
mount --move /proc /root/proc
exec switch_root /root /sbin/init
`;
// The kernel's checks of its timers and ciphers take long, or fail, on an emulated CPU.
export const kernelOptions = 'console=ttyS0 quiet no_timer_check cryptomgr.notests';
const bootEntry = `linux /vmlinuz
initrd /initrd
options ${kernelOptions}
`;
// Without a mount or a loop device.
const packScript = `
cd "$1"
truncate -s $(($3 + 50))M disk
printf 'label: gpt\\nstart=1MiB,size=48MiB,type=U\\nstart=49MiB,size=%sMiB,type=L\\n' "$3" | sfdisk -q --no-tell-kernel disk
mformat -i disk@@1M -T 98304 -h 64 -s 32 ::
mcopy -s -i disk@@1M boot/* ::
mke2fs -qF -t ext4 -E offset=$((49 << 20)) -d "$2" disk "$3M"
qemu-img convert -f raw -O qcow2 disk "$4"
`;

/** Makes a qcow2 image of a root file system: GPT, systemd-boot under UEFI, and Debian's cloud kernel with the drivers of virtio. */
export async function packMachineImage(rootfs: string, sizeMib: number, target: string): Promise<void> {
  const work = await mkdtemp(path.join(tmpdir(), 'muster-machine-'));
  const boot = path.join(work, 'boot');
  const unfinished = path.resolve(`${target}.${process.pid}`);
  try {
    await cp('/usr/lib/systemd/boot/efi/systemd-bootx64.efi', path.join(boot, 'EFI/BOOT/BOOTX64.EFI'));
    await mkdir(path.join(boot, 'loader/entries'), { recursive: true });
    await writeFile(path.join(boot, 'loader/entries/linux.conf'), bootEntry);
    await writeGuestKernel(boot, { flavour: 'cloud-amd64', modules: guestModules, script: bootScript });
    await mkdir(path.dirname(target), { recursive: true });
    await runCommand('sh', ['-ec', packScript, 'pack', work, rootfs, `${sizeMib}`, unfinished], {
      timeoutMs: 600_000,
    });
    await rename(unfinished, target);
  } finally {
    await rm(work, { recursive: true, force: true });
  }
}

/** The busybox of the container image, as a VM. */
export async function buildBusyboxMachine(target: string): Promise<void> {
  const rootfs = await mkdtemp(path.join(tmpdir(), 'muster-image-'));
  try {
    await fillRootfs(rootfs);
    await cp(path.join(root, 'images', 'busybox-machine'), rootfs, { recursive: true });
    await packMachineImage(rootfs, 64, target);
  } finally {
    await rm(rootfs, { recursive: true, force: true });
  }
}

if (import.meta.main) {
  const target = process.argv[2] ?? path.join(root, 'build', 'images', 'busybox.qcow2');
  await buildBusyboxMachine(target);
  console.log(`built ${path.relative(process.cwd(), target)}`);
}
