// Container images laid out like those that users bring. They are built from Debian's packages: no image server is asked.
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rename, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { ensureBase, ensureLayer, runOnStack } from '../../../scripts/lab/debian-layers.ts';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import { root } from '../../../scripts/root.ts';

export interface SplitImage {
  readonly metadata: string;
  readonly rootfs: string;
}

const directory = path.join(root, 'build', 'images');
const packages = [
  ...['systemd-sysv', 'systemd-resolved', 'dbus', 'udev', 'iproute2', 'netbase', 'procps', 'locales'],
  ...['cloud-init', 'netplan.io', 'sudo', 'openssh-server'],
];

// The list of data sources leaves out all that would ask a metadata address.
const script = `
echo 'datasource_list: [NoCloud, LXD, None]' >/etc/cloud/cloud.cfg.d/90-sources.cfg
echo LANG=C.UTF-8 >/etc/default/locale
systemctl mask dev-hugepages.mount sys-kernel-config.mount sys-kernel-debug.mount sys-kernel-tracing.mount \\
  systemd-modules-load.service systemd-journald-audit.socket
rm -rf /etc/ssh/ssh_host_* /var/lib/dbus/machine-id /var/lib/apt/lists/* /usr/share/doc /usr/share/man /usr/share/locale/*/
: >/etc/machine-id
echo 127.0.0.1 localhost >/etc/hosts
ln -sf ../run/systemd/resolve/stub-resolv.conf /etc/resolv.conf
tar -cf /mnt/rootfs.tar --numeric-owner --one-file-system --exclude='./dev/*' -C / .
`;

const hostnameTemplate = { '/etc/hostname': '{{ container.name }}\n' };

/**
 * Like `ubuntu:24.04`: systemd, netplan, cloud-init and sshd, with no network configuration, no SSH host keys and no seed.
 * `templates` has the text of further templates by their paths.
 */
export async function provideUbuntuLikeImage(
  templates: Readonly<Record<string, string>> = {},
): Promise<SplitImage> {
  const rootfs = await buildOnce('ubuntu-like', script + packages.join(), 'squashfs', async (work) => {
    await runOnStack(await ensureLayer(await ensureBase('trixie'), packages), script, { shared: work });
    const pack =
      'cd "$0"; mkdir root; tar -xpf rootfs.tar --numeric-owner -C root; mksquashfs root out -comp lz4';
    await runCommand('sh', ['-ec', pack, work], { timeoutMs: 600_000 });
  });
  const all = Object.entries({ ...hostnameTemplate, ...templates });
  const metadata = await buildOnce('metadata', JSON.stringify(all), 'tar.xz', async (work) => {
    await mkdir(path.join(work, 'templates'));
    for (const [target, text] of all)
      await writeFile(path.join(work, 'templates', path.basename(target)), text);
    const entries = all.map(([target]) => [
      target,
      { when: ['create', 'copy'], template: path.basename(target) },
    ]);
    const fields = { architecture: 'x86_64', creation_date: 1_700_000_000 };
    const text = JSON.stringify({ ...fields, templates: Object.fromEntries(entries) as unknown });
    await writeFile(path.join(work, 'metadata.yaml'), text);
    await runCommand('tar', ['-cJf', path.join(work, 'out'), '-C', work, 'metadata.yaml', 'templates']);
  });
  return { metadata, rootfs };
}

/** Returns the file `out` that `build` writes into a scratch directory. It is built again when `recipe` changes. */
export async function buildOnce(
  name: string,
  recipe: string,
  extension: string,
  build: (work: string) => Promise<void>,
): Promise<string> {
  const hash = createHash('sha256').update(recipe).digest('hex').slice(0, 12);
  const file = path.join(directory, `${name}-${hash}.${extension}`);
  if (existsSync(file)) return file;
  await mkdir(directory, { recursive: true });
  const work = await mkdtemp(`${file}.building-`);
  try {
    await build(work);
    await rename(path.join(work, 'out'), file);
    return file;
  } finally {
    await rm(work, { recursive: true, force: true, maxRetries: 5 });
  }
}
