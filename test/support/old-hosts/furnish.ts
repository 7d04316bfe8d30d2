import { mkdir, rm } from 'node:fs/promises';

import { buildBusyboxImage } from '../../../scripts/build-image.ts';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import { mkfsBtrfs } from '../../../src/base/mkfs-btrfs.ts';
import type { OldDaemon } from './old-daemon.ts';

/** The image of all tests, under the alias `busybox`. Its init asks for an address by DHCP. */
export async function importBusybox(daemon: OldDaemon): Promise<void> {
  const file = `${daemon.directory}.busybox.tar.xz`;
  // LXD takes a date of 0 for none, and refuses the image.
  await buildBusyboxImage(file, 1);
  await daemon.client('image', 'import', file, '--alias', 'busybox');
  await rm(file);
}

/**
 * What `lxd init --auto` leaves, on one daemon or on all of a cluster: a `dir` pool named `default` and a bridge named `lxdbr0` or
 * `incusbr0`, both in the default profile. And busybox.
 */
export async function furnish(daemons: readonly OldDaemon[], bridgeAddress = '10.200.0.1/24'): Promise<void> {
  const [first] = daemons;
  if (first === undefined) return;
  const bridge = `${first.kind}br0`;
  for (const { host } of daemons.length > 1 ? daemons : []) {
    await first.client('storage', 'create', 'default', 'dir', '--target', host.name);
    await first.client('network', 'create', bridge, '--target', host.name);
  }
  await first.client('storage', 'create', 'default', 'dir');
  const addresses = [`ipv4.address=${bridgeAddress}`, 'ipv4.nat=true', 'ipv6.address=none'];
  await first.client('network', 'create', bridge, ...addresses);
  const addDevice = ['profile', 'device', 'add', 'default'];
  await first.client(...addDevice, 'root', 'disk', 'path=/', 'pool=default');
  await first.client(...addDevice, 'eth0', 'nic', 'name=eth0', `network=${bridge}`);
  await importBusybox(first);
}

/** A new btrfs at a directory below the lab's directory, with which it goes. A daemon sees it if it starts afterwards. */
export async function mountBtrfs(directory: string, size = '2G'): Promise<void> {
  const file = `${directory}.img`;
  await mkdir(directory, { recursive: true });
  await runCommand('truncate', ['--size', size, file]);
  await runCommand('sh', ['-c', `${mkfsBtrfs} "$0"`, file]);
  await runCommand('mount', ['-o', 'loop,user_subvol_rm_allowed', file, directory]);
}
