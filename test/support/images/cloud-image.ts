import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rename, rm } from 'node:fs/promises';
import path from 'node:path';
import { installDebian } from '../../../scripts/lab/debian-tree.ts';
import { runCommand } from '../../../scripts/lab/run-command.ts';

const directory = path.join(import.meta.dirname, '..', '..', '..', 'build', 'images');
const rootId = '0b7c1a52-6e0d-4c53-9d0e-3f5a8c1e7a01';
const espId = '0b7c1a52-6e0d-4c53-9d0e-3f5a8c1e7a15';
// For an emulated CPU on a busy host.
const waitLimit = 'no_timer_check cryptomgr.notests systemd.default_timeout_start_sec=900';

const script = `
cd "$0/root"
mount -t proc proc proc
cp --remove-destination /etc/resolv.conf /etc/hosts etc/
unset TMPDIR
export DEBIAN_FRONTEND=noninteractive LC_ALL=C.UTF-8
chroot . apt-get -qq update
chroot . apt-get -qq install --no-install-recommends -o Dpkg::Options::=--force-unsafe-io systemd-sysv systemd-resolved dbus udev \\
  linux-image-cloud-amd64 zstd grub-efi-amd64-signed cloud-init cloud-guest-utils netplan.io qemu-guest-agent "$@"
chroot . systemctl enable systemd-networkd
umount proc
find var/cache/apt var/lib/apt/lists -type f -delete
rm -f etc/hostname var/lib/dbus/machine-id
: > etc/machine-id
echo 127.0.0.1 localhost > etc/hosts
echo LANG=C.UTF-8 > etc/default/locale
mkdir -p boot/efi boot/grub ../EFI/BOOT ../EFI/debian
cat > etc/fstab <<END
PARTUUID=${rootId} / ext4 rw,discard,errors=remount-ro,x-systemd.growfs 0 1
PARTUUID=${espId} /boot/efi vfat defaults,x-systemd.device-timeout=900 0 0
END
cat > boot/grub/grub.cfg <<END
set timeout=0
menuentry Debian {
  linux /$(ls boot/vmlinuz-*) root=PARTUUID=${rootId} ro console=ttyS0,115200 ${waitLimit}
  initrd /$(ls boot/initrd.img-*)
}
END
cd ..
cp root/usr/lib/grub/x86_64-efi-signed/grubx64.efi.signed EFI/BOOT/BOOTX64.EFI
printf 'search --file --set=root /boot/grub/grub.cfg\\nconfigfile /boot/grub/grub.cfg\\n' > EFI/debian/grub.cfg
truncate -s 2G disk
sfdisk -q --no-tell-kernel disk <<END
label: gpt
disk14: start=1MiB, size=3MiB, type=21686148-6449-6E6F-744E-656564454649
disk15: start=4MiB, size=124MiB, type=U, uuid=${espId}
disk1: start=128MiB, size=1919MiB, type=4F68BCE3-E8CD-4DB1-96E7-FBCAF984B709, uuid=${rootId}
END
mformat -i disk@@4M -T 253952 -h 64 -s 32 ::
mcopy -s -i disk@@4M EFI ::
mke2fs -qF -t ext4 -E offset=$((128 << 20)) -d root disk 1919M
qemu-img convert -c -o compression_type=zstd -f raw -O qcow2 disk image
`;

/**
 * A compressed qcow2 that is laid out like Debian's cloud images: root in partition 1, after 14 and the ESP 15; GRUB, cloud-init and
 * netplan. It also has qemu-guest-agent. Nothing of Muster is in it or has made it. Built once, and again when the script changes.
 */
export async function provideCloudImage(packages: readonly string[] = []): Promise<string> {
  const file = path.join(
    directory,
    `cloud-${createHash('sha256')
      .update(script + packages.join())
      .digest('hex')
      .slice(0, 12)}.qcow2`,
  );
  if (existsSync(file)) return file;
  await mkdir(directory, { recursive: true });
  const work = await mkdtemp(`${file}.building-`);
  try {
    await installDebian('bookworm', path.join(work, 'root'), ['ca-certificates']);
    await runCommand(
      'unshare',
      ['--mount-proc', '--pid', '--kill-child', 'sh', '-ec', script, work, ...packages],
      {
        timeoutMs: 30 * 60_000,
      },
    );
    await rename(path.join(work, 'image'), file);
    return file;
  } finally {
    await rm(work, { recursive: true, force: true, maxRetries: 5 });
  }
}
