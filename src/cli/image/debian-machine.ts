// What a Debian VM image needs in addition to a container image.

/** cloud-init sets the host name, starts the guest agent, and grows the root partition with cloud-guest-utils. */
export const vmImagePackages = [
  ...['linux-image-cloud-amd64', 'initramfs-tools', 'zstd', 'udev', 'systemd-timesyncd'],
  ...['shim-signed', 'grub-efi-amd64-signed', 'grub-efi-amd64', 'efibootmgr'],
  ...['cloud-init', 'cloud-guest-utils', 'fdisk', 'e2fsprogs', 'dosfstools'],
];

/** The programs of this host that `packDiskScript` runs, with their packages. */
export const diskTools = {
  sfdisk: 'fdisk',
  mformat: 'mtools',
  mke2fs: 'e2fsprogs',
  'qemu-img': 'qemu-utils',
};

// `no_timer_check`, because the kernel's timer check can fail on an emulated CPU.
const kernelOptions = 'console=tty0 console=ttyS0,115200 no_timer_check';

/** Runs inside the new system. Writes an initial grub.cfg by hand, because update-grub needs the real disk. */
export const finishVmImageScript = `
mkdir -p /boot/efi /boot/grub /etc/default/grub.d
cat > /etc/fstab <<END
LABEL=root / ext4 discard,errors=remount-ro 0 1
LABEL=ESP /boot/efi vfat umask=077,nofail 0 2
END
cat > /etc/default/grub.d/instance.cfg <<END
GRUB_TIMEOUT=0
GRUB_CMDLINE_LINUX="${kernelOptions}"
END
cat > /boot/grub/grub.cfg <<END
linux $(ls /boot/vmlinuz-*) root=LABEL=root ro ${kernelOptions} quiet
initrd $(ls /boot/initrd.img-*)
boot
END
cat > /etc/cloud/cloud.cfg.d/80-instance.cfg <<END
manage_etc_hosts: localhost
apt: { preserve_sources_list: true }
END
printf '127.0.0.1\\tlocalhost\\n::1\\tlocalhost ip6-localhost ip6-loopback\\n' > /etc/hosts
`;

/**
 * Arguments: the directory that contains `rootfs`, then the output file. Needs no mount or loop device. The root partition
 * is last, so that it can grow. Firmware finds shim by its name, shim finds GRUB beside itself, and the signed GRUB reads
 * EFI/debian.
 */
export const packDiskScript = `
cd "$0" || exit
mkdir -p esp/EFI/BOOT esp/EFI/debian
cp rootfs/usr/lib/shim/shimx64.efi.signed esp/EFI/BOOT/BOOTX64.EFI
cp rootfs/usr/lib/grub/x86_64-efi-signed/grubx64.efi.signed esp/EFI/BOOT/grubx64.efi
cat > esp/EFI/debian/grub.cfg <<'END'
search --label --set=root root
set prefix=($root)/boot/grub
configfile $prefix/grub.cfg
END
mib=$(($(du -sm --apparent-size rootfs | cut -f1) * 3 / 2 + 512))
truncate -s $((mib + 102))M disk
printf 'label: gpt\\nstart=1MiB,size=100MiB,type=U\\nstart=101MiB,size=%sMiB,type=L\\n' $mib | sfdisk -q --no-tell-kernel disk
mformat -i disk@@1M -F -v ESP -T 204800 -h 64 -s 32 ::
mcopy -s -i disk@@1M esp/EFI ::
mke2fs -qF -t ext4 -L root -E offset=$((101 << 20)) -d rootfs disk "$mib"M
qemu-img convert -f raw -O qcow2 disk "$1"
`;
