import { existsSync } from 'node:fs';
import path from 'node:path';
import { ensureLayer, runOnStack, type Stack } from '../../../scripts/lab/debian-layers.ts';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import { ensureHostLayers } from '../bare-hosts/host-layers.ts';
import { buildOnce } from '../images/stock-images.ts';

/** `MUSTER_STOCK_SUITE=bookworm` runs the same test on Debian 12. */
export const suite = process.env['MUSTER_STOCK_SUITE'] ?? 'trixie';
export const hostAddress = '10.99.0.2';
export const gatewayAddress = '10.99.0.1';

/** What Debian's installer puts on a server, and the part of the package's recommendations that containers use. */
const packages = [
  ...['udev', 'libpam-systemd', 'apparmor', 'ifupdown', 'netbase', 'openssh-server', 'initramfs-tools'],
  ...['btrfs-progs', 'busybox-static', 'fuse3', 'swtpm'],
];

const qemuPackages = [
  'qemu-system-x86',
  'qemu-utils',
  'ovmf',
  'genisoimage',
  'nfs-common',
  ...(suite === 'bookworm' ? [] : ['virtiofsd']),
];

// lxcfs is only downloaded, so that apt installs it together with the package, under the running systemd.
const script = `
printf 'MODULES=list\\nCOMPRESS=zstd\\nRESUME=none\\n' >/etc/initramfs-tools/conf.d/virtio
printf 'virtio_pci\\nvirtio_blk\\next4\\n' >>/etc/initramfs-tools/modules
apt-get update
apt-get install -y --no-install-recommends linux-image-amd64
apt-get clean
apt-get install -y --no-install-recommends --download-only lxcfs
mv /var/cache/apt/archives/*.deb /root/
rm -r /var/lib/apt/lists/*
echo host1 >/etc/hostname
printf '127.0.0.1 localhost\\n127.0.1.1 host1\\n' >/etc/hosts
: >/etc/resolv.conf
echo '/dev/vda / ext4 errors=remount-ro 0 1' >/etc/fstab
printf 'auto lo enp0s2\\niface lo inet loopback\\niface enp0s2 inet static\\n  address ${hostAddress}/24\\n  gateway ${gatewayAddress}\\n' \\
  >/etc/network/interfaces
systemctl mask apt-daily.timer apt-daily-upgrade.timer
mkdir -p /var/log/journal
ssh-keygen -q -t ed25519 -N '' -f /mnt/key
install -D -m 600 /mnt/key.pub /root/.ssh/authorized_keys
cp /boot/vmlinuz-* /mnt/vmlinuz
cp /boot/initrd.img-* /mnt/initrd
tar -cf /mnt/root.tar --numeric-owner --xattrs --one-file-system --exclude='./dev/*' -C / .
`;

const pack = `
cd "$0"
mkdir root out
tar -xpf root.tar --numeric-owner --xattrs -C root
mv key vmlinuz initrd out/
truncate -s 20G out/disk.img
mke2fs -q -F -t ext4 -E assume_storage_prezeroed=1 -d root out/disk.img
`;

/** Returns a directory with a Debian server without Muster: `disk.img`, `vmlinuz`, `initrd`, and root's SSH `key`. */
export async function provideHostDisk(hasQemu: boolean): Promise<string> {
  const stack = await ensureServerLayers(hasQemu);
  const recipe = [script, pack, ...stack.map((layer) => path.basename(layer))].join();
  return buildOnce('stock-host', recipe, 'd', async (work) => {
    await runOnStack(stack, script, { shared: work });
    await runCommand('sh', ['-ec', pack, work], { timeoutMs: 1_200_000 });
  });
}

/** Returns a directory with these packages, and their dependencies that the host lacks. */
export async function providePackages(names: readonly string[]): Promise<string> {
  const stack = await ensureServerLayers(false);
  const download = `apt-get update; apt-get install -y --no-install-recommends --download-only ${names.join(' ')}
    mkdir /mnt/out; mv /var/cache/apt/archives/*.deb /mnt/out/`;
  return buildOnce('host-packages', [download, ...stack].join(), 'd', async (work) => {
    await runOnStack(stack, download, { shared: work });
  });
}

/** Returns the command that runs the host's own QEMU on this machine, so that the emulation of SVM does not depend on this machine's release. */
export async function provideHostQemu(): Promise<readonly string[]> {
  const stack = await ensureServerLayers(true);
  const findAll = (name: string) => stack.map((layer) => path.join(layer, name)).filter(existsSync);
  const libraries = 'usr/lib/x86_64-linux-gnu';
  return [
    ...findAll(`${libraries}/ld-linux-x86-64.so.2`).slice(0, 1),
    ...['--library-path', findAll(libraries).join(':'), ...findAll('usr/bin/qemu-system-x86_64')],
    ...['usr/share/qemu', 'usr/share/seabios'].flatMap(findAll).flatMap((firmware) => ['-L', firmware]),
  ];
}

async function ensureServerLayers(hasQemu: boolean): Promise<Stack> {
  const server = await ensureLayer(await ensureHostLayers(suite, 'for muster'), packages);
  return hasQemu ? ensureLayer(server, qemuPackages) : server;
}
