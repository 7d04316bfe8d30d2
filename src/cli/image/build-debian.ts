import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, mkdtemp, rename, rm, writeFile } from 'node:fs/promises';
import { machine } from 'node:os';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { UsageError } from '../../base/usage-error.ts';
import { diskTools, finishVmImageScript, vmImagePackages, packDiskScript } from './debian-machine.ts';

export interface DebianImage {
  /** The codename of the Debian release, such as bookworm. */
  readonly suite: string;
  /** Packages in addition to the base system. */
  readonly packages: readonly string[];
  /** The mirror for the build and for the image's apt sources. The default is debootstrap's. */
  readonly mirror?: string | undefined;
  readonly isMachine: boolean;
  readonly nowMs: number;
}

const basePackages = [
  'systemd-sysv',
  'systemd-resolved',
  'dbus',
  'iproute2',
  'netbase',
  'procps',
  'ca-certificates',
];
const longestStepMs = 3_600_000;
const linesKept = 10;

/** Rendered for each instance, so that no two share a host name or machine ID. systemd regenerates an empty machine ID. */
const templates = [
  { name: 'hostname', when: ['create', 'copy', 'rename'], text: '{{ instance.name }}\n' },
  {
    name: 'hosts',
    when: ['create', 'copy', 'rename'],
    text: '127.0.0.1\tlocalhost\n127.0.1.1\t{{ instance.name }}\n::1\tlocalhost ip6-localhost ip6-loopback\n',
  },
  { name: 'machine-id', when: ['create', 'copy'], text: '' },
];

/**
 * Arguments: the new system's directory, then the packages. Uses apt, because debootstrap resolves neither virtual packages
 * nor alternatives. No service is started, and names are resolved as on this host.
 */
const installing = `
echo "I: Installing $*"
cd "$0"
mount -t proc proc proc
cp --remove-destination /etc/resolv.conf /etc/hosts etc/
printf '#!/bin/sh\\nexit 101\\n' > usr/sbin/policy-rc.d
chmod +x usr/sbin/policy-rc.d
unset TMPDIR
export DEBIAN_FRONTEND=noninteractive LC_ALL=C.UTF-8
chroot . apt-get update --error-on=any
chroot . apt-get install --yes --no-install-recommends -o Dpkg::Options::=--force-unsafe-io -- "$@"
rm usr/sbin/policy-rc.d etc/hosts
`;

/** Masks the units that need privileges which only the host's root has. */
const finishingContainer = `
systemctl mask systemd-journald-audit.socket systemd-modules-load.service dev-hugepages.mount \\
  sys-kernel-config.mount sys-kernel-debug.mount sys-kernel-tracing.mount
`;

/** Runs inside the new system. */
const finishing = `
cat > /etc/systemd/network/80-instance.network <<END
[Match]
Name=eth* enp*

[Network]
DHCP=yes

[DHCPv4]
ClientIdentifier=mac
UseDomains=yes
UseMTU=yes
END
systemctl enable systemd-networkd systemd-resolved
ln -sf ../run/systemd/resolve/stub-resolv.conf /etc/resolv.conf
: > /etc/machine-id
# Without one, cloud-init fails to generate en_US.
echo LANG=C.UTF-8 > /etc/default/locale
rm -f /etc/hostname /etc/.resolv.conf.systemd-resolved.bak /var/lib/dbus/machine-id /etc/ssh/ssh_host_*
find /var/cache/apt /var/lib/apt/lists /var/log -type f -delete
if [ -x /usr/sbin/sshd ]; then
  mkdir -p /etc/systemd/system/ssh.service.d
  printf '[Service]\\nExecStartPre=\\nExecStartPre=/usr/bin/ssh-keygen -A\\nExecStartPre=/usr/sbin/sshd -t\\n' \\
    > /etc/systemd/system/ssh.service.d/host-keys.conf
fi
`;

/**
 * Builds a Debian image that boots systemd, for this host's architecture: a unified image, or a qcow2 disk for a VM. The
 * file is written atomically.
 */
export async function buildDebianImage(
  image: DebianImage,
  file: string,
  report: (line: string) => void,
  signal: AbortSignal,
): Promise<void> {
  const { suite, mirror, isMachine } = image;
  const packages = [...(isMachine ? vmImagePackages : []), ...image.packages];
  if (isMachine && machine() !== 'x86_64')
    throw new UsageError(`virtual machines are x86_64, and this host is ${machine()}`);
  if (process.getuid?.() !== 0) throw new UsageError('debootstrap needs root: run this with sudo');
  const run = (...words: readonly string[]): Promise<void> => runApart(words, report, signal);
  for (const [program, from] of Object.entries({
    debootstrap: 'debootstrap',
    ...(isMachine ? diskTools : {}),
  })) {
    await run('sh', '-c', 'command -v "$0"', program).catch((cause: unknown) => {
      throw new Error(`${program} cannot be run; "apt-get install ${from}" installs it`, { cause });
    });
  }
  const work = await mkdtemp(`${path.resolve(file)}.building-`);
  try {
    const rootfs = path.join(work, 'rootfs');
    const include = `--include=${basePackages.join()}`;
    await run(
      'debootstrap',
      '--variant=minbase',
      include,
      suite,
      rootfs,
      ...(mirror === undefined ? [] : [mirror]),
    );
    if (packages.length > 0) await run('sh', '-ec', installing, rootfs, ...packages);
    await run(
      'chroot',
      rootfs,
      'sh',
      '-ec',
      finishing + (isMachine ? finishVmImageScript : finishingContainer),
    );
    report('Packing the image');
    const packed = path.join(work, 'image');
    if (isMachine) {
      await run('sh', '-ec', packDiskScript, work, packed);
    } else {
      await writeMetadata(work, image);
      // The metadata comes first, so that members can identify the image without reading further.
      const content = ['metadata.yaml', 'templates', 'rootfs'];
      await run('tar', '-czf', packed, '--numeric-owner', '--xattrs', '-C', work, ...content);
    }
    await rename(packed, file);
  } finally {
    await rm(work, { recursive: true, force: true, maxRetries: 5 });
  }
}

async function writeMetadata(directory: string, { suite, nowMs }: DebianImage): Promise<void> {
  const architecture = machine();
  const metadata = {
    architecture,
    creation_date: Math.floor(nowMs / 1_000),
    properties: { os: 'Debian', release: suite, architecture, description: `Debian ${suite} with systemd` },
    templates: Object.fromEntries(
      templates.map(({ name, when }) => [`/etc/${name}`, { when, template: `${name}.tpl` }]),
    ),
  };
  await writeFile(path.join(directory, 'metadata.yaml'), JSON.stringify(metadata, undefined, 2));
  await mkdir(path.join(directory, 'templates'));
  for (const { name, text } of templates)
    await writeFile(path.join(directory, 'templates', `${name}.tpl`), text);
}

/** Runs in its own mount and PID namespaces, so that nothing stays mounted in the work directory when that is removed. */
async function runApart(
  words: readonly string[],
  report: (line: string) => void,
  signal: AbortSignal,
): Promise<void> {
  const child = spawn('unshare', ['--mount-proc', '--pid', '--kill-child', ...words], {
    stdio: ['ignore', 'pipe', 'pipe'],
    timeout: longestStepMs,
    killSignal: 'SIGKILL',
    signal,
  });
  const lines: string[] = [];
  for (const input of [child.stdout, child.stderr]) {
    createInterface({ input }).on('line', (line) => {
      if (lines.push(line) > linesKept) lines.shift();
      if (line.startsWith('I: ')) report(line.slice(3));
    });
  }
  await once(child, 'close');
  if (child.exitCode !== 0) throw new Error(`${words[0] ?? ''} failed:\n${lines.join('\n')}`);
}
