import { humanizeBytes } from '../../api/formats/quantity.ts';
import { isAccessible } from '../../base/is-accessible.ts';
import { gibibyte } from '../../base/sizes.ts';
import { HostError, isHostError } from '../exec/host-error.ts';
import type { PoolRef } from './driver.ts';
import type { PoolFiles } from './pool-files.ts';

/** A pool's backing storage: a directory, a disk that Muster formats, or a loop file that Muster creates and formats. */
type BackingType = 'disk' | 'file' | 'folder';

export function classifyPoolSource(source: string): BackingType {
  if (source.startsWith('/dev/')) return 'disk';
  return source.endsWith('.img') ? 'file' : 'folder';
}

const blankBytes = 4 * 1024 ** 2;
const unknownContent = 'data';
const blankMs = 60_000;
// As in LXD, the default size is a fifth of the free space, within these bounds.
const leastBytes = 5 * gibibyte;
const maxBytes = 30 * gibibyte;
const spareBytes = 256 * 1024 ** 2;

// Describes the file system that contains the path, or would contain it.
const ancestorScript = `
path=$1
while [ ! -e "$path" ]; do path=$(dirname -- "$path"); done
exec stat --file-system --format="$2" -- "$path"
`;

// The new length is synced before anything relies on it.
const growFileScript = `
stat --dereference --format=%s -- "$1"
truncate --no-create --size=">$2" -- "$1"
sync -- "$1"
losetup --noheadings --output NAME --associated "$1" | xargs -r -n 1 losetup --set-capacity
`;
export const growTimeoutMs = 5 * 60_000;

/** Returns the tags that `blkid` finds in a disk or file. Empty if it is missing or has no known signature. */
export async function readBlkidTags(
  files: PoolFiles,
  path: string,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, string>> {
  const text = await files
    .run('blkid', ['--probe', '--output', 'export', path], signal)
    .catch((error: unknown) => {
      if (isHostError(error) && error.failed?.exitCode === 2) return '';
      throw error;
    });
  return new Map(
    text
      .split('\n')
      .filter((line) => line.includes('='))
      .map((line) => [line.slice(0, line.indexOf('=')), line.slice(line.indexOf('=') + 1)] as const),
  );
}

export async function requireBlank(files: PoolFiles, pool: PoolRef, signal: AbortSignal): Promise<void> {
  if (!(await isAccessible(pool.source))) {
    const advice = 'set another source in spec.members';
    throw new HostError(
      'NotFound',
      `creating pool ${pool.name}: this member has no ${pool.source}; ${advice}`,
    );
  }
  const content = await findDiskSignature(files, pool.source, signal);
  if (content !== undefined)
    throw diskInUseError(pool, content === unknownContent ? 'it is not empty' : `it contains ${content}`);
}

/** Returns the type of a disk's content, such as ext4 or gpt, or undefined if it is blank. */
export async function findDiskSignature(
  files: PoolFiles,
  path: string,
  signal: AbortSignal,
): Promise<string | undefined> {
  const found = await readBlkidTags(files, path, signal);
  const content = found.get('TYPE') ?? found.get('PTTYPE');
  if (content !== undefined) return content;
  // A disk without a known signature may still hold data.
  return files.run('cmp', ['--quiet', `--bytes=${blankBytes}`, '--', path, '/dev/zero'], signal).then(
    () => undefined,
    (error: unknown) => {
      if (isHostError(error) && error.failed?.exitCode === 1) return unknownContent;
      throw error;
    },
  );
}

/** Zeroes the start of a deleted pool's disk, so that `requireBlank` accepts it again. */
export async function zeroDiskHeader(files: PoolFiles, device: string, signal: AbortSignal): Promise<void> {
  const args = [
    'if=/dev/zero',
    `of=${device}`,
    `bs=${blankBytes}`,
    'count=1',
    'conv=fsync,nocreat',
    'status=none',
  ];
  await files.run('dd', args, signal, blankMs);
}

/** `format` is a format of `stat --file-system`. */
export async function describeBackingStore(
  files: PoolFiles,
  path: string,
  format: string,
  signal: AbortSignal,
): Promise<string> {
  return (await files.run('sh', ['-c', ancestorScript, 'disk', path, format], signal)).trim();
}

async function measureFree(files: PoolFiles, path: string, signal: AbortSignal): Promise<number> {
  const [blockBytes = 0, blocks = 0] = (await describeBackingStore(files, path, '%S %a', signal))
    .split(' ')
    .map(Number);
  return blockBytes * blocks;
}

/** Call this before preallocating space: a failed attempt would fill the disk, which may also hold the store. */
export async function requireSpace(
  files: PoolFiles,
  { name, source }: PoolRef,
  bytes: number,
  signal: AbortSignal,
): Promise<void> {
  const freeBytes = await measureFree(files, source, signal);
  if (bytes + spareBytes <= freeBytes) return;
  throw new HostError(
    'NoSpace',
    `allocating ${humanizeBytes(bytes)} for pool ${name} at ${source}: ` +
      `${Math.floor(freeBytes / 1024 ** 2)} MiB are free, and ${humanizeBytes(spareBytes)} must stay free; ` +
      `free some space, or lower spec.size${bytes > 0 ? '; or accept a sparse file with btrfs.preallocate=false' : ''}`,
  );
}

export async function chooseFileSize(
  files: PoolFiles,
  { name, source }: PoolRef,
  signal: AbortSignal,
): Promise<number> {
  const freeBytes = await measureFree(files, source, signal);
  if (freeBytes < leastBytes) {
    const free = `${Math.floor(freeBytes / 1024 ** 2)} MiB`;
    throw new HostError(
      'NoSpace',
      `creating a loop file for pool ${name} at ${source}: ${free} are free, and it needs 5 GiB unless spec.size is smaller`,
    );
  }
  const size = Math.min(maxBytes, Math.max(leastBytes, freeBytes / 5));
  return Math.floor(size / gibibyte) * gibibyte;
}

/** Also resizes the file's loop device, if it has one. */
export async function growFile(
  files: PoolFiles,
  { source }: PoolRef,
  sizeBytes: number,
  signal: AbortSignal,
): Promise<void> {
  const had = Number(
    await files.run('sh', ['-ec', growFileScript, 'grow', source, `${sizeBytes}`], signal, growTimeoutMs),
  );
  if (had > sizeBytes)
    throw new HostError(
      'NotSupported',
      `resizing ${source}: it has ${humanizeBytes(had)} and cannot shrink; set spec.size, or this member's size in spec.members, to at least that`,
    );
}

export function diskInUseError({ name, source }: PoolRef, why: string): HostError {
  const advice =
    'a disk that may be in use is never formatted; to free it, run "wipefs --all" and zero its first 4 MiB';
  return new HostError('InUse', `using ${source} for pool ${name}: ${why}; ${advice}`);
}
