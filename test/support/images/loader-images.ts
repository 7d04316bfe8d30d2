// Guests that have no cloud-init, and start an agent as the images of LXD and Incus do.
import { cp, mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { fillRootfs } from '../../../scripts/build-image.ts';
import { bootScript, guestModules, kernelOptions } from '../../../scripts/build-machine-image.ts';
import { writeGuestKernel } from '../../../scripts/lab/guest-kernel.ts';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import { root } from '../../../scripts/root.ts';
import { provideDebianMachine } from './debian-image.ts';

/** Copies the first medium that can be mounted to a tmpfs, and ejects the CD. Leaves the name of that medium in /run/PRODUCT.source. */
const describeLoader = (product: 'incus' | 'lxd'): string => `#!/bin/sh -e
cd=/dev/disk/by-id/scsi-0QEMU_QEMU_CD-ROM_${product}_agent
medium=/run/${product}.medium
mkdir -p $medium /run/${product}_agent
mount -t 9p -o trans=virtio,access=0 config $medium || mount -t virtiofs config $medium || mount $cd $medium
awk -v at=$medium '$2 == at { print $3 }' /proc/mounts >/run/${product}.source
mount -t tmpfs -o mode=700 none /run/${product}_agent
cp -a $medium/* /run/${product}_agent
chown -R 0:0 /run/${product}_agent
umount $medium
eject $cd || true
`;

const debianFiles = {
  // For an emulated CPU on a busy host.
  '/etc/systemd/system.conf': '[Manager]\nDefaultTimeoutStartSec=900\nDefaultDeviceTimeoutSec=900\n',
  '/etc/udev/rules.d/99-loader.rules':
    'SYMLINK=="virtio-ports/org.linuxcontainers.incus", TAG+="systemd", ENV{SYSTEMD_WANTS}+="incus-agent.service"\n',
  '/usr/local/sbin/load-agent': describeLoader('incus'),
  '/etc/systemd/system/incus-agent.service': `[Unit]
DefaultDependencies=no
Before=multi-user.target
[Service]
Type=notify
ExecStartPre=/bin/sh -e /usr/local/sbin/load-agent
ExecStart=/run/incus_agent/incus-agent
Restart=on-failure
RestartSec=5
`,
  '/etc/systemd/system/grow-root.service': `[Service]
Type=oneshot
ExecStart=/bin/sh -c 'growpart /dev/sda 2; resize2fs /dev/sda2'
`,
};

/** Debian's cloud kernel has no 9p, so this loader uses the CD. Returns a raw disk in the directory. */
export async function buildDebianWithLoader(directory: string): Promise<string> {
  const disk = path.join(directory, 'debian.raw');
  const commands = [
    'rm /etc/systemd/system.conf',
    'rm /usr/bin/cloud-init',
    'rm /usr/lib/systemd/system-generators/cloud-init-generator',
  ];
  for (const [target, text] of Object.entries(debianFiles)) {
    const file = path.join(directory, path.basename(target));
    await writeFile(file, text);
    commands.push(`cd ${path.dirname(target)}`, `write ${file} ${path.basename(target)}`);
  }
  commands.push(
    'cd /etc/systemd/system/multi-user.target.wants',
    'symlink grow-root.service ../grow-root.service',
  );
  await writeFile(`${disk}.commands`, commands.join('\n'));
  const options = { timeoutMs: 600_000 };
  await runCommand('qemu-img', ['convert', '-O', 'raw', await provideDebianMachine(), disk], options);
  await runCommand('debugfs', ['-w', '-f', `${disk}.commands`, `${disk}?offset=${101 * 2 ** 20}`], options);
  return disk;
}

const busyboxStart = `#!/bin/sh
mount -t sysfs sys /sys
mount -t tmpfs run /run
mkdir /dev/pts
mount -t devpts pts /dev/pts
grep -qx com.canonical.lxd /sys/class/virtio-ports/*/name && /etc/load-agent && { /run/lxd_agent/lxd-agent & }
`;
const packForBios = `
cd "$0"
truncate -s 114M bios.raw
printf 'label: dos\\nstart=1MiB,size=48MiB,type=e,bootable\\nstart=49MiB,size=64MiB,type=L\\n' | sfdisk -q --no-tell-kernel bios.raw
dd if=/usr/lib/syslinux/mbr/mbr.bin of=bios.raw conv=notrunc status=none
mformat -i bios.raw@@1M -T 98304 -h 64 -s 32 -H 2048 ::
mcopy -i bios.raw@@1M boot/* ::
syslinux --install --offset $((1 << 20)) bios.raw
mke2fs -qF -t ext4 -E offset=$((49 << 20)) -d rootfs bios.raw 64M
`;

/** busybox on a disk that only a BIOS can boot, with drivers for 9p and SATA. Returns a raw disk in the directory. */
export async function buildBiosGuestWithLoader(directory: string): Promise<string> {
  const rootfs = path.join(directory, 'rootfs');
  const boot = path.join(directory, 'boot');
  await mkdir(rootfs);
  await fillRootfs(rootfs);
  await cp(path.join(root, 'images', 'busybox-machine'), rootfs, { recursive: true });
  await cp(path.join(rootfs, 'etc/init.d/rcS'), path.join(rootfs, 'etc/start-from-cidata'));
  // As Windows, the VM has no loader.
  const start = `${busyboxStart}[ -e /run/lxd.source ] || /etc/start-from-cidata\n`;
  await writeFile(path.join(rootfs, 'etc/init.d/rcS'), start);
  await writeFile(path.join(rootfs, 'etc/load-agent'), describeLoader('lxd'), { mode: 0o755 });
  const modules = [...guestModules, 'crc32c_generic', '9p', '9pnet_virtio', 'ahci'];
  await writeGuestKernel(boot, { flavour: 'amd64', modules, script: bootScript });
  // Under KVM on an emulated host, the mitigations make each context switch leave the guest.
  const entry = `default vmlinuz initrd=initrd ${kernelOptions} mitigations=off\n`;
  await writeFile(path.join(boot, 'syslinux.cfg'), entry);
  await runCommand('sh', ['-ec', packForBios, directory]);
  return path.join(directory, 'bios.raw');
}
