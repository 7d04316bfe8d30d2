import { hash } from 'node:crypto';
import { mkfsBtrfs } from '../../../base/mkfs-btrfs.ts';
import { KeyedMutex } from '../../../base/keyed-mutex.ts';
import { HostError, isHostError } from '../../exec/host-error.ts';
import type { PoolRef } from '../driver.ts';
import type { PoolFiles } from '../pool-files.ts';
import {
  zeroDiskHeader,
  chooseFileSize,
  describeBackingStore,
  growFile,
  growTimeoutMs,
  readBlkidTags,
  classifyPoolSource,
  diskInUseError,
  requireBlank,
  requireSpace,
} from '../backing-store.ts';

/** Creates and mounts a pool's file system, whose UUID is the pool's uid. */
export interface BtrfsDisks {
  /** Creates the file system. Refuses to format a disk that has data. */
  make(pool: PoolRef, directory: string, sizeBytes: number | undefined, signal: AbortSignal): Promise<void>;
  /** Does nothing if the pool's own file system is absent. */
  mount(pool: PoolRef, directory: string, signal: AbortSignal): Promise<void>;
  /**
   * Unmounts a file-backed file system that the kernel has aborted, once the underlying disk has space, because only a
   * remount fixes it. One on its own disk stays mounted: the disk may be failing, and this mount may be the last
   * chance to save data.
   */
  dropIfAborted(pool: PoolRef, directory: string, signal: AbortSignal): Promise<void>;
  grow(pool: PoolRef, directory: string, sizeBytes: number, signal: AbortSignal): Promise<void>;
  /** Removes an empty pool. */
  remove(pool: PoolRef, directory: string, signal: AbortSignal): Promise<void>;
}

const formatMs = 60_000;
/** The smallest size to which the kernel resizes a btrfs. */
const leastMebibytes = 256;
// The UUID starts with this many characters of the pool's UID. The rest varies by member, as members may share a kernel.
const ownChars = 24;

// The file is built under a temporary name, so the final name implies a complete file.
const makeFileScript = `
set -e
umask 077
mkdir -p -- "$(dirname -- "$1")"
trap 'rm -f -- "$5"' EXIT
truncate --size="$2" -- "$5"
${mkfsBtrfs} --uuid "$3" --label "$4" -- "$5"
[ "$6" != true ] || fallocate --length="$2" -- "$5"
sync -- "$5"
mv -T -- "$5" "$1"
`;

const heldExitCode = 75;

// Reuses the file's loop device if it has one, because two devices for one file would corrupt it. The device detaches when its
// last user closes it. If the kernel still has the file system but refuses to mount it, btrfs has aborted it.
// Holes, as in the file of an earlier release, are filled if that takes at most half of the free space. Discards would reopen them.
const mountFileScript = `
! mountpoint --quiet -- "$2" || exit 0
mkdir -p -- "$2"
options=
holes=$(($(stat --dereference --format='%s - %b * %B' -- "$1")))
free=$(($(stat --file-system --format='%S * %a' -- "$1")))
if [ "$3" = true ] && [ $((2 * holes)) -le $free ]; then
  fallocate --length="$(stat --dereference --format=%s -- "$1")" -- "$1" && options=,nodiscard
fi
device=$(losetup --find --nooverlap --direct-io=on --show -- "$1" 2>/dev/null) ||
  device=$(losetup --find --nooverlap --show -- "$1") || exit
mount -t btrfs -o "user_subvol_rm_allowed$options" -- "$device" "$2"
code=$?
[ $code = 0 ] || ! ls -d /sys/fs/btrfs/*/devices/"\${device##*/}" >/dev/null 2>&1 || code=${heldExitCode}
losetup --detach "$device"
exit $code
`;

// Finds the disk by UUID, because its device name may have changed since the host booted.
const findDiskScript = 'for uuid in $1; do ! blkid --cache-file /dev/null --uuid "$uuid" || break; done';
const mountDiskScript = `
! mountpoint --quiet -- "$2" || exit 0
device=$(${findDiskScript})
[ -n "$device" ] || exit 0
mkdir -p -- "$2"
exec mount -t btrfs -o user_subvol_rm_allowed -- "$device" "$2"
`;

// Also detaches a loop device that a killed mount command has left, because it would outlive the pool and hold its space.
const unmountScript = `
if mountpoint --quiet -- "$1"; then
  device=$(findmnt --noheadings --first-only --output SOURCE --mountpoint "$1")
  case $device in /dev/loop*) [ "$2" != file ] || losetup --detach "$device" || exit ;; esac
  umount -- "$1" || exit
fi
[ ! -e "$1" ] || rmdir -- "$1"
`;

// Retries, because a starting container briefly has copies of all mounts, which keep the disk busy.
const wipeScript = `
for try in $(seq 25); do
  ! wipefs --all --quiet -- "$1" 2>/dev/null || exit 0
  sleep 0.2
done
exec wipefs --all --quiet -- "$1"
`;

// Unmounts a btrfs that aborted after an error: its superblock is read-only but its mount is not (a manual remount changes
// both). Removing the mount point also detaches the copies in other mount namespaces, which would keep it alive.
const dropScript = `
# shellcheck disable=SC2046 # one word for each column
set -- "$1" $(findmnt --noheadings --first-only --nocanonicalize --output VFS-OPTIONS,FS-OPTIONS --mountpoint "$1")
case "$2, $3," in rw,*' ro,'*) umount -- "$1" && exec rmdir -- "$1" ;; esac
`;

export function createBtrfsDisks(files: PoolFiles): BtrfsDisks {
  const script = (text: string, args: readonly string[], signal: AbortSignal, timeoutMs?: number) =>
    files.run('sh', ['-c', text, 'disk', ...args], signal, timeoutMs);

  const turns = new KeyedMutex();
  /** Serialized, so that two pools do not count on the same free space. */
  const reserveSpace = (pool: PoolRef, bytes: number, signal: AbortSignal, take: () => Promise<unknown>) =>
    turns.take('room', signal, async () => {
      await requireSpace(files, pool, bytes, signal);
      await take();
    });

  const isOurs = async ({ source, uid }: PoolRef, signal: AbortSignal): Promise<boolean> =>
    (await readBlkidTags(files, source, signal)).get('UUID')?.slice(0, ownChars) === uid.slice(0, ownChars);

  async function mount(pool: PoolRef, directory: string, signal: AbortSignal): Promise<void> {
    const { source } = pool;
    if (classifyPoolSource(source) === 'disk')
      await script(mountDiskScript, [listUuids(pool), directory], signal, formatMs);
    if (classifyPoolSource(source) === 'file' && (await isOurs(pool, signal))) {
      await script(mountFileScript, [source, directory, `${isPreallocated(pool)}`], signal, formatMs).catch(
        (error: unknown) => {
          throw isHostError(error) && error.failed?.exitCode === heldExitCode ? stillHeld(pool) : error;
        },
      );
    }
  }

  async function makeFile(pool: PoolRef, sizeBytes: number | undefined, signal: AbortSignal): Promise<void> {
    const { name, source, uid } = pool;
    if ((await files.list(source, signal)).length > 0) throw diskInUseError(pool, 'the file already exists');
    // The file of a killed attempt may occupy the space that this one needs.
    await files.run('rm', ['-f', '--', draftOf(pool)], signal, formatMs);
    const size = sizeBytes ?? (await chooseFileSize(files, pool, signal));
    if (size < leastMebibytes * 1024 ** 2)
      throw new HostError(
        'NotSupported',
        `creating pool ${name}: btrfs needs a size of at least ${leastMebibytes}MiB`,
      );
    const uuid = uid.slice(0, ownChars) + crypto.randomUUID().slice(ownChars);
    const args = [source, `${size}`, uuid, name, draftOf(pool), `${isPreallocated(pool)}`];
    const make = () => script(makeFileScript, args, signal, formatMs);
    await (isPreallocated(pool) ? reserveSpace(pool, size, signal, make) : make());
  }

  async function preallocateMore(pool: PoolRef, sizeBytes: number, signal: AbortSignal): Promise<void> {
    const had = Number(await files.run('stat', ['--dereference', '--format=%s', '--', pool.source], signal));
    if (sizeBytes <= had) return;
    // Allocates only the added range: holes that were punched into the rest may exceed the free space that was checked.
    const range = [`--offset=${had}`, `--length=${sizeBytes - had}`];
    await reserveSpace(pool, sizeBytes - had, signal, () =>
      files.run('fallocate', [...range, '--', pool.source], signal, growTimeoutMs),
    );
  }

  async function formatDisk(pool: PoolRef, signal: AbortSignal): Promise<void> {
    const { name, source } = pool;
    await requireBlank(files, pool, signal);
    await files.run(
      'sh',
      ['-c', `${mkfsBtrfs} "$@"`, 'format', '--uuid', uuidOfDisk(pool), '--label', name, '--', source],
      signal,
      formatMs,
    );
  }

  return {
    mount,

    async make(pool, directory, sizeBytes, signal) {
      const ground = classifyPoolSource(pool.source);
      if (ground === 'folder') {
        const type = await describeBackingStore(files, pool.source, '%T', signal);
        if (type !== 'btrfs') throw new HostError('NotSupported', describeNoBtrfs(pool, type));
        return;
      }
      if (!(await isOurs(pool, signal))) {
        await (ground === 'file' ? makeFile(pool, sizeBytes, signal) : formatDisk(pool, signal));
      }
      await mount(pool, directory, signal);
    },

    async dropIfAborted(pool, directory, signal) {
      if (classifyPoolSource(pool.source) !== 'file') return;
      await requireSpace(files, pool, 0, signal);
      await script(dropScript, [directory], signal, formatMs);
    },

    async grow(pool, directory, sizeBytes, signal) {
      if (classifyPoolSource(pool.source) !== 'file') return;
      if (isPreallocated(pool)) await preallocateMore(pool, sizeBytes, signal);
      await growFile(files, pool, sizeBytes, signal);
      await files.run('btrfs', ['filesystem', 'resize', 'max', directory], signal, growTimeoutMs);
    },

    async remove(pool, directory, signal) {
      const ground = classifyPoolSource(pool.source);
      if (ground === 'folder') return;
      const isDisk = ground === 'disk';
      if (!isDisk) await files.run('rm', ['-f', '--', draftOf(pool)], signal);
      const place = isDisk ? (await script(findDiskScript, [listUuids(pool)], signal)).trim() : pool.source;
      if (place === '' || !(await isOurs({ ...pool, source: place }, signal))) return;
      // Mounts before the check for other files, because a disk that has only just appeared would otherwise look empty.
      await mount(pool, directory, signal);
      const others = await files.list(directory, signal);
      if (others.length > 0) {
        const names = others.slice(0, 5).join(', ');
        throw new HostError(
          'InUse',
          `deleting pool ${pool.name}: it contains ${names}, which Muster did not create`,
        );
      }
      await script(unmountScript, [directory, isDisk ? 'disk' : 'file'], signal, formatMs);
      await (isDisk ? script(wipeScript, [place], signal, formatMs) : files.run('rm', ['--', place], signal));
      // The disk is zeroed only after wipefs, because wipefs refuses a disk that is still mounted somewhere.
      if (isDisk) await zeroDiskHeader(files, place, signal);
    },
  };
}

function isPreallocated({ settings }: PoolRef): boolean {
  return settings?.btrfs?.preallocate !== false;
}

/** The UUID depends on the source, because a member may see other members' disks, as on a SAN, and must not mount them. */
function uuidOfDisk({ uid, source }: PoolRef): string {
  return uid.slice(0, ownChars) + hash('sha256', source).slice(0, uid.length - ownChars);
}

/** Returns the UUIDs that the pool's disk may have. Muster 0.1 used the pool's UID itself, on all members. */
function listUuids(pool: PoolRef): string {
  return `${uuidOfDisk(pool)} ${pool.uid}`;
}

/** Includes the pool's UID to mark the file as Muster's, because the directory may be shared with other software. */
function draftOf({ source, uid }: PoolRef): string {
  return `${source}.new-${uid}`;
}

function stillHeld({ name, source }: PoolRef): HostError {
  return new HostError(
    'InUse',
    `remounting pool ${name}: the kernel made it read-only, for example because the disk under ` +
      `${source} was full, and it is still in use; stop the instances that have a disk or volume in it`,
  );
}

function describeNoBtrfs({ name, source }: PoolRef, type: string): string {
  return (
    `using ${source} for pool ${name}: it is on ${type}, not on btrfs; use a directory on btrfs, a ` +
    'disk (/dev/...), a new loop file (....img), or no source'
  );
}
