import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { resolve } from 'node:path';
import { text } from 'node:stream/consumers';
import { readTool } from '../read-tool.ts';
import { requireRoom, scratchFolder } from '../scratch-file.ts';

/** A file system of this program alone. A stream commands the kernel, so no member ever gets one (ADR 183). */
export interface Receiver extends AsyncDisposable {
  /** Answers the tree as a tarball. A stream may build on those before it. */
  receive(stream: AsyncIterable<Buffer>): AsyncGenerator<Buffer>;
}

export type OpenReceiver = (signal: AbortSignal) => Promise<Receiver>;

/** Shell scripts, which have the name of the scratch file as $0. `open` has its path as $1; `receive` a number. */
interface Scripts {
  readonly packageName: string;
  readonly open: string;
  /** Leaves the tree in /mnt/tree-$1. */
  readonly receive: string;
}

const harmless = 'nodev,nosuid,noexec';

// The loop device and the file go with the mount. --chroot keeps the paths of a stream within it.
export const openBtrfs = openReceiver({
  packageName: 'btrfs-progs',
  open: `
    mkfs.btrfs --quiet --nodiscard --metadata single "$1" >/dev/null
    mount -t btrfs -o loop,${harmless} "$1" /mnt`,
  receive: `
    btrfs --quiet receive --chroot /mnt
    new=$(find /mnt -mindepth 1 -maxdepth 1 -type d ! -name 'tree-*')
    mv -T "$new" "/mnt/tree-$1"`,
});

// Whatever properties a stream brings, nothing of it is mounted, shared or shown as a device on this host.
export const openZfs = openReceiver({
  packageName: 'zfsutils-linux',
  open: `
    mount -t tmpfs -o ${harmless} scratch /mnt
    zpool create -R /mnt/root -m none -O acltype=posixacl -O volmode=none "$0" "$1"
    trap 'umount -R /mnt || :; zpool destroy -f "$0"' EXIT`,
  receive: `
    zfs receive -u -F -x mountpoint -x sharenfs -x sharesmb -x volmode "$0/disk"
    if [ "$(zfs list -H -r -o type "$0/disk")" != filesystem ]; then
      echo 'it holds a ZFS volume or nested datasets, which is not served; export it without --optimized-storage' >&2
      exit 1
    fi
    mkdir "/mnt/tree-$1"
    newest=$(zfs list -H -t snapshot -o name -s createtxg "$0/disk" | tail -n 1)
    mount -t zfs -o ro,${harmless} "$newest" "/mnt/tree-$1"
    trap 'umount "/mnt/tree-$1"' EXIT`,
});

const pack = `tar --create --file=- --numeric-owner --sparse --xattrs --xattrs-include='*' --exclude=./.zfs -C "/mnt/tree-$1" .`;

function openReceiver({ packageName, open, receive }: Scripts): OpenReceiver {
  return async (signal) => {
    const name = `muster-import-${randomBytes(6).toString('hex')}`;
    const holder = await hold(open, name).catch((cause: unknown) => {
      throw new Error(`making a file system for its streams, which takes the package ${packageName}`, {
        cause,
      });
    });
    let count = 0;
    return {
      async *receive(input) {
        // With its first process all others of the namespace end, also when this program is killed.
        const enter = ['nsenter', `--mount=/proc/${holder.pid}/ns/mnt`, 'setpriv', '--pdeathsig=KILL'];
        const alone = [...enter, 'unshare', '--pid', '--kill-child'];
        const script = `{ ${receive}\n} >&2\n${pack}`;
        yield* readTool(
          { words: [...alone, 'sh', '-ec', script, name, `${++count}`], packageName, input },
          signal,
        );
      },
      [Symbol.asyncDispose]: holder.end,
    };
  };
}

/** A shell with mounts of its own, which cleans up when its input ends: also then, when this program is killed. */
async function hold(open: string, name: string) {
  // Half of the room: what is received is packed beside it.
  const sizeBytes = Math.floor((await requireRoom()) / 2);
  const script = `
    trap 'rm -f "$1"' EXIT
    (umask 077; set -C; : >"$1")
    truncate --size=${sizeBytes} "$1"
    ${open}
    rm "$1"
    trap '' PIPE
    echo ready
    read -r line || :`;
  const words = ['--mount', 'sh', '-ec', script, name, resolve(scratchFolder, name)];
  const child = spawn('unshare', words, { detached: true });
  const said = text(child.stderr);
  const ended = once(child, 'close');
  const isReady = await Promise.race([once(child.stdout, 'data').then(() => true), ended.then(() => false)]);
  if (!isReady) throw new Error((await said).trim());
  return {
    pid: child.pid,
    end: async (): Promise<void> => {
      child.stdin.end();
      if ((await ended)[0] !== 0) console.error(`${name} could not be removed: ${await said}`);
    },
  };
}
