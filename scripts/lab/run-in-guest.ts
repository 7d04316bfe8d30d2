import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { build } from 'esbuild';

import { buildBusyboxImage } from '../build-image.ts';
import { bundleOptions } from '../bundle-options.ts';
import { writeGuestKernel } from './guest-kernel.ts';
import { runCommand } from './run-command.ts';

export interface GuestRun {
  /** Has cases for mocha. */
  readonly file: string;
  /** Only those whose titles match. */
  readonly pattern?: string | undefined;
  /** An interface of this machine, whose other end is the guest's `eth0`. Without it there is no network. */
  readonly tap?: string;
  /** Texts by the names that they have in the guest's current directory. */
  readonly files?: Readonly<Record<string, string>>;
  /** By default 2. */
  readonly memoryGib?: number;
  /** By default 1. */
  readonly cpus?: number | undefined;
  readonly onOutput: (text: string) => void;
}

const root = path.join(import.meta.dirname, '../..');
const caseLimitMs = 15 * 60_000;
// The test runner kills a run that hangs, which then cannot clean up.
const endsWithParent = ['--pdeathsig', 'KILL'];
const modules = ['virtio_pci', 'virtio_blk', 'virtiofs', 'overlay', 'crc32c_generic', 'ext4'];
// With the same addresses in every process, QEMU translates a program once and not at each of its starts.
// QEMU does not see virtiofsd's writes to the guest's memory. Unless the guest clears a page first, QEMU may run its former code.
const kernelFlags =
  'console=ttyS0 quiet panic=-1 no_timer_check apparmor=0 mitigations=off norandmaps init_on_alloc=1 cryptomgr.notests';

/** Runs the cases as root under Debian's own kernel, with this machine's programs. Answers whether some ran and all passed. */
export async function runInGuest(run: GuestRun, signal: AbortSignal): Promise<boolean> {
  await using stack = new AsyncDisposableStack();
  const makeDirectory = async (prefix: string): Promise<string> =>
    stack.adopt(await mkdtemp(prefix), (directory) => rm(directory, { recursive: true, force: true }));
  // The cases find the helpers from where they lie, and the path of a socket has to be short.
  const work = await makeDirectory(path.join(root, 'build', 'guest-'));
  const socket = path.join(await makeDirectory(path.join(tmpdir(), 'guest-')), 'files');
  await prepare(work, run);
  for (const [name, text] of Object.entries(run.files ?? {})) await writeFile(path.join(work, name), text);
  const server = spawn(
    'setpriv',
    [...endsWithParent, 'unshare', '--mount', 'sh', '-ec', describeSharing(), 'share', socket],
    {
      cwd: work,
      stdio: 'ignore',
    },
  );
  stack.defer(() => void server.kill());
  await runCommand('sh', ['-c', 'until [ -S "$0" ]; do sleep 0.1; done', socket]);
  const qemu = spawn('setpriv', [...endsWithParent, 'qemu-system-x86_64', ...describeMachine(socket, run)], {
    cwd: work,
    signal,
  });
  let said = '';
  for (const stream of [qemu.stdout, qemu.stderr]) {
    stream.setEncoding('utf8').on('data', (text: string) => {
      said += text;
      run.onOutput(text.replaceAll('\r', ''));
    });
  }
  await once(qemu, 'close');
  return /^guest: ended with 0\b/m.test(said);
}

async function prepare(work: string, { file, pattern }: GuestRun): Promise<void> {
  // Stripping types, and opening hundreds of files, is slow without a real CPU.
  await build({
    ...bundleOptions,
    splitting: false,
    entryPoints: [file],
    outfile: path.join(work, 'cases.mjs'),
  });
  const options = { timeout: caseLimitMs, grep: pattern, failZero: true, forbidPending: true, color: false };
  await writeFile(
    path.join(work, 'main.mjs'),
    `import Mocha from 'mocha';
    const mocha = new Mocha(${JSON.stringify(options)}).addFile('cases.mjs');
    await mocha.loadFilesAsync();
    mocha.run((failures) => process.exit(failures === 0 ? 0 : 1)).on('fail', (_, error) => console.log(error));`,
  );
  await buildBusyboxImage(path.join(work, 'busybox.tar.xz'));
  await writeGuestKernel(work, { flavour: 'cloud-amd64', modules, script: describeBoot(work) });
  const disks =
    'cd "$0"; truncate -s 4G first second nvme; truncate -s 32G scratch; mkfs.ext4 -q -J size=16 scratch';
  await runCommand('sh', ['-ec', disks, work]);
}

/** Read-only on this side, so that no mistake in a test reaches this machine's files. */
function describeSharing(): string {
  // The guest's overlay cannot enter a submount, and the checkout would be one.
  const server = existsSync('/usr/libexec/virtiofsd')
    ? '/usr/libexec/virtiofsd --shared-dir="$PWD/shared" --sandbox=chroot --cache=always --no-announce-submounts'
    : '/usr/lib/qemu/virtiofsd -o source="$PWD/shared",sandbox=chroot,cache=always';
  return `
    mkdir shared
    mount --bind -o ro / shared
    mount --bind -o ro '${root}' shared/mnt
    exec ${server} --socket-path="$1"`;
}

/** The checkout is `/mnt` there, whichever file system it is on here. */
function describeBoot(work: string): string {
  return `
mkdir /host /changes; mount -t virtiofs -o ro host /host; mount -t tmpfs changes /changes; mkdir /changes/files /changes/work
mount -t overlay -o lowerdir=/host,upperdir=/changes/files,workdir=/changes/work root /root
cd /root
mount -t ext4 -o noinit_itable /dev/vda tmp; chmod 1777 tmp
mount --move /dev dev; mkdir dev/pts dev/shm; mount -t devpts pts dev/pts; ln -s /proc/self/fd dev/fd
mount --move /proc proc; mount -t sysfs sys sys; mount -t cgroup2 cgroup sys/fs/cgroup
mount -t tmpfs run run; mkdir run/lock
mkdir -p usr/lib/modules; mount --bind mnt/build/kernels/cloud-amd64/lib/modules usr/lib/modules
ip link set lo up
export PATH=/usr/sbin:/usr/bin:/sbin:/bin
exec switch_root . /bin/sh -c 'cd /mnt/${path.relative(root, work)}
  /mnt/node_modules/.bin/node --no-opt main.mjs; echo "guest: ended with $?"; sleep 1; busybox poweroff -fn'
`;
}

function describeMachine(socket: string, { tap, memoryGib = 2, cpus = 1 }: GuestRun): readonly string[] {
  const drive = (file: string, how: string) => [
    '-drive',
    `file=${file},format=raw,cache=unsafe,discard=on,${how}`,
  ];
  return [
    ...[
      '-machine',
      'q35,memory-backend=all',
      '-object',
      `memory-backend-memfd,id=all,size=${memoryGib}G,share=on`,
    ],
    ...['-m', `${memoryGib}G`, '-nodefaults', '-display', 'none', '-no-reboot', '-serial', 'stdio'],
    // While the guest works, its clock counts instructions, each as a nanosecond: no deadline in it depends on this machine's load.
    // That does not go with CPUs that work at the same time.
    ...(cpus === 1 ? ['-icount', 'shift=0'] : ['-smp', `${cpus}`]),
    ...['-kernel', 'vmlinuz', '-initrd', 'initrd', '-append', kernelFlags],
    ...['-chardev', `socket,id=files,path=${socket}`, '-device', 'vhost-user-fs-pci,chardev=files,tag=host'],
    ...['scratch', 'first', 'second'].flatMap((file) => drive(file, 'if=virtio')),
    ...(tap === undefined
      ? []
      : [
          '-netdev',
          `tap,id=wire,ifname=${tap},script=no,downscript=no`,
          '-device',
          'virtio-net-pci,netdev=wire,romfile=',
        ]),
    ...drive('nvme', 'if=none,id=worn'),
    ...['-device', 'nvme,drive=worn,serial=worn,smart_critical_warning=4'],
    // Hardware to lend to a container. No cable is in it.
    ...['-device', 'virtio-net-pci,mac=52:54:00:00:00:99,romfile='],
  ];
}
