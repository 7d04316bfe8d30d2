import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { resolve } from 'node:path';
import { text } from 'node:stream/consumers';
import { mkfsBtrfs } from '../../../base/mkfs-btrfs.ts';
import { diskFile } from '../backup.ts';
import { streamProgramOutput } from '../stream-program-output.ts';
import { findScratchDirectory, requireSpace } from '../scratch-file.ts';

/** A private file system that receives streams. Streams are parsed by the kernel, so members never get one (ADR 183). */
export interface Receiver extends AsyncDisposable {
  /** Returns the tree as a tarball. A stream may be incremental to earlier ones. */
  receive(stream: AsyncIterable<Buffer>): AsyncGenerator<Buffer>;
}

export type OpenReceiver = (signal: AbortSignal) => Promise<Receiver>;

/** Shell scripts. $0 is the scratch file's name. $1 is its path for `open`, and a number for `receive`. */
interface Scripts {
  readonly packageName: string;
  readonly open: string;
  /** Leaves the tree in /media/tree-$1. */
  readonly receive: string;
}

const harmless = 'nodev,nosuid,noexec';

// The loop device and the file are released with the mount. --chroot confines a stream's paths to it.
export const openBtrfs = openReceiver({
  packageName: 'btrfs-progs',
  open: `
    ${mkfsBtrfs} --nodiscard --metadata single "$1" >/dev/null
    mount -t btrfs -o loop,${harmless} "$1" /media`,
  receive: `
    btrfs --quiet receive --chroot /media
    new=$(find /media -mindepth 1 -maxdepth 1 -type d ! -name 'tree-*')
    mv -T "$new" "/media/tree-$1"`,
});

// Whatever properties a stream sets, none of its datasets is mounted or shared on this host.
const zfs = {
  packageName: 'zfsutils-linux',
  open: `
    zpool create -R /media/root -m none -O acltype=posixacl -O volmode=none "$0" "$1"
    trap 'umount -R /media || :; zpool destroy -f "$0" || { sleep 3; zpool destroy -f "$0"; }' EXIT
    mount -t tmpfs -o ${harmless} scratch /media`,
};

const requireZfsType = (type: string): string => `
    if [ "$(zfs list -H -r -o type "$0/disk")" != ${type} ]; then
      echo 'nested datasets and zfs.block_mode are not supported; export it without --optimized-storage'
      exit 1
    fi`;

export const openZfsDatasets = openReceiver({
  ...zfs,
  receive: `
    zfs receive -u -F -x mountpoint -x sharenfs -x sharesmb "$0/disk"
    ${requireZfsType('filesystem')}
    mkdir "/media/tree-$1"
    newest=$(zfs list -H -t snapshot -o name -s createtxg "$0/disk" | tail -n 1)
    mount -t zfs -o ro,${harmless} "$newest" "/media/tree-$1"
    trap 'umount "/media/tree-$1"' EXIT`,
});

// With volmode=dev the kernel does not scan for partitions. The device appears shortly after, and udev may be absent.
export const openZfsVolumes = openReceiver({
  ...zfs,
  receive: `
    zfs receive -u -F -o volmode=dev "$0/disk"
    ${requireZfsType('volume')}
    for try in $(seq 100); do
      for device in /dev/zd*; do
        [ "$(PATH=$PATH:/lib/udev zvol_id "$device" 2>/dev/null)" != "$0/disk" ] || break 2
      done
      [ "$try" != 100 ] || { echo 'its ZFS volume has got no device'; exit 1; }
      sleep 0.2
    done
    mkdir "/media/tree-$1"
    zfs create -o mountpoint=legacy "$0/plain"
    mount -t zfs -o ${harmless} "$0/plain" "/media/tree-$1"
    trap 'umount "/media/tree-$1"; zfs destroy "$0/plain"' EXIT
    dd if="$device" of="/media/tree-$1/${diskFile}" bs=1M iflag=direct conv=sparse status=none`,
});

// If the tree's root were a symlink, tar would pack this host's files.
const pack = `
  [ ! -L "/media/tree-$1" ] || { echo 'its stream has made a link of its root' >&2; exit 1; }
  tar --create --file=- --numeric-owner --sparse --xattrs --xattrs-include='*' -C "/media/tree-$1" .`;

function openReceiver({ packageName, open, receive }: Scripts): OpenReceiver {
  return async (signal) => {
    const name = `muster-import-${randomBytes(6).toString('hex')}`;
    const holder = await hold(open, name).catch((cause: unknown) => {
      throw new Error(`creating a file system for its streams, which requires the package ${packageName}`, {
        cause,
      });
    });
    let count = 0;
    return {
      async *receive(input) {
        // When the first process of the PID namespace exits, all others end too, even if this program is killed.
        const enter = ['nsenter', `--mount=/proc/${holder.pid}/ns/mnt`, 'setpriv', '--pdeathsig=KILL'];
        const alone = [...enter, 'unshare', '--pid', '--kill-child'];
        const script = `{ ${receive}\n} >&2\n${pack}`;
        yield* streamProgramOutput(
          { words: [...alone, 'sh', '-ec', script, name, `${++count}`], packageName, input },
          signal,
        );
      },
      [Symbol.asyncDispose]: holder.end,
    };
  };
}

/**
 * Starts a shell in its own mount namespace. It cleans up when its stdin closes, which also happens if this program is
 * killed.
 */
async function hold(open: string, name: string) {
  // Use only half of the free space, because the received tree is packed onto the same disk.
  const sizeBytes = Math.floor((await requireSpace()) / 2);
  const script = `
    trap 'rm -f "./$0"' EXIT
    (umask 077; set -C; : >"$1")
    truncate --size=${sizeBytes} "$1"
    ${open}
    rm "./$0"
    trap '' PIPE
    echo ready
    read -r line || :`;
  const scratchDirectory = findScratchDirectory();
  const words = ['--mount', 'sh', '-ec', script, name, resolve(scratchDirectory, name)];
  const child = spawn('unshare', words, { cwd: scratchDirectory, detached: true });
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
