import assert from 'node:assert/strict';
import { createReadStream } from 'node:fs';
import { join } from 'node:path';
import { streamStallMs } from '../../../api/storage/disk-work.ts';
import type { Clock } from '../../../base/clock.ts';
import { createDeadline, renewDeadlinePerChunk } from '../../../base/deadline.ts';
import type { Command, CommandRunner } from '../../exec/command.ts';
import { HostError } from '../../exec/host-error.ts';
import { limitMemory } from '../../exec/limit-memory.ts';
import type { SessionRunner } from '../../exec/session.ts';
import { streamCommandOutput } from '../../exec/stream-command.ts';
import type { IdMap } from '../../exec/id-map.ts';
import type { ReportProgress } from '../../shared/jobs.ts';
import { diskProgram, withIdmappedMount, inUserNamespace } from '../../exec/disk-program.ts';
import type { ImageCompression, VolumeImage } from '../driver.ts';
import type { PoolFiles } from '../pool-files.ts';
import { asContainerRoot, type OwnedTree } from './as-container-root.ts';
import {
  extractArchive,
  findDataLossError,
  failOnTarDataLoss,
  failOnSquashfsDataLoss,
  tarOptions,
} from './extract-archive.ts';
import { trackProgress } from './track-progress.ts';
import { addAllPrivileges, type PrivilegeLimit } from './tree-rights.ts';
import { imageDiskFile, uefiVariableFiles, unpackDisk } from './unpack-disk.ts';

const unpackTimeoutMs = 15 * 60_000;

const devices = 'dev/*';
/**
 * Paths left out of system images. Device nodes cannot be created in a user namespace, and a container gets its own /dev at
 * start. /etc/hostname names the image's build host; without it, the guest uses its instance's name.
 */
const notOfSystems: readonly string[] = [devices, 'etc/hostname'];

const decompress: Readonly<Record<ImageCompression, readonly string[]>> = {
  bzip2: ['--bzip2'],
  gzip: ['--gzip'],
  none: [],
  xz: ['--xz'],
  zstd: ['--zstd'],
};

export interface UnpackTools {
  readonly commands: CommandRunner;
  readonly files: PoolFiles;
  readonly clock: Clock;
  readonly sessions: SessionRunner;
}

export interface UnpackTarget {
  /** An existing, empty directory. */
  readonly directory: string;
  /** The container's IDs. Its root unpacks the archive, unless that needs more privileges. */
  readonly ids: IdMap;
  /** The on-disk owner of the container's root's files. */
  readonly storedAs: number;
  readonly allowance: PrivilegeLimit;
}

/** Leaves `rootfs/` in the directory, and nothing else: metadata and templates belong to the image. */
export async function unpackImage(
  tools: UnpackTools,
  image: VolumeImage,
  target: UnpackTarget,
  report: ReportProgress,
  signal: AbortSignal,
): Promise<void> {
  const { commands, files, clock } = tools;
  const { directory, ids, storedAs } = target;
  const rootfs = join(directory, 'rootfs');
  // The jail is rootfs/ and not its parent: an image that compromises qemu-img could replace rootfs/ with a
  // symlink, which root would later mount.
  const convert = async (file: string): Promise<void> => {
    await files.run('mkdir', ['--mode=700', '--', rootfs], signal);
    await files.run('chown', [`${storedAs}:${storedAs}`, '--', directory, rootfs], signal);
    await unpackDisk(
      commands,
      { directory: rootfs, ids, storedAs },
      { ...image, path: file },
      report,
      signal,
    );
  };
  if (image.compression === 'disk') return convert(image.path);
  if (image.isBare === true) await files.run('mkdir', ['--', rootfs], signal);
  const own = image.isBare === true ? [directory, rootfs] : [directory];
  await files.run('chown', [`${storedAs}:${storedAs}`, '--', ...own], signal);
  const unpack = { ...buildUnpackCommand(image, directory, ids), timeoutMs: unpackTimeoutMs };
  try {
    using _ = trackProgress(clock, image.path, report);
    await commands.run(withIdmappedMount(unpack, directory, { base: storedAs }, ids), signal);
  } catch (error) {
    const loss = findDataLossError(error);
    if (loss === undefined) throw error;
    await unpackAgain(tools, image, target, loss, signal);
  }
  const within = [directory, '-mindepth', '1', '-maxdepth', '1'];
  // A symlink in place of rootfs/ could lead out of the pool.
  if ((await files.run('find', [...within, '-name', 'rootfs', '-type', 'd'], signal)) === '') {
    if ((await files.run('find', [...within, '-name', imageDiskFile, '-type', 'f'], signal)) === '')
      throw new HostError('NotSupported', `unpacking ${image.path}: it has no directory rootfs/`);
    await files.run('chmod', ['444', '--', join(directory, imageDiskFile)], signal);
    await convert(join(directory, imageDiskFile));
    for (const name of uefiVariableFiles) {
      const move = ['-exec', 'mv', '--no-target-directory', '--', '{}', join(rootfs, name), ';'];
      await files.run('find', [...within, '-name', name, '-type', 'f', ...move], signal);
    }
  }
  const removal = ['-exec', 'rm', '-rf', '--one-file-system', '--', '{}', '+'];
  await files.run('find', [...within, '!', '-name', 'rootfs', ...removal], signal, unpackTimeoutMs);
}

/** Empties the directory, and returns it with all allowed privileges. Throws the loss if another attempt cannot avoid it. */
export async function prepareSecondAttempt(
  { files }: UnpackTools,
  { directory, ids, storedAs, allowance }: UnpackTarget,
  loss: HostError,
  signal: AbortSignal,
): Promise<OwnedTree> {
  const usual = { directory, owner: storedAs, ids, storedAs };
  const tree = addAllPrivileges(usual, allowance);
  if (tree === usual && !loss.message.includes('File name too long')) throw loss;
  const removal = ['-mindepth', '1', '-maxdepth', '1', '-exec', diskProgram, 'remove', '{}', ';'];
  await files.run('find', [directory, ...removal], signal, unpackTimeoutMs);
  // An archive may have set the owner and mode of the directory itself.
  await files.run(diskProgram, ['give', directory, `${storedAs}`], signal);
  return tree;
}

/**
 * The slower fallback, for an archive with long paths, or with files that need more privileges than the
 * container's root has.
 */
async function unpackAgain(
  tools: UnpackTools,
  image: VolumeImage,
  target: UnpackTarget,
  loss: HostError,
  signal: AbortSignal,
): Promise<void> {
  const { clock, commands, sessions } = tools;
  const { directory: dir, ids } = target;
  const { compression, isBare = false, path } = image;
  const tree = await prepareSecondAttempt(tools, target, loss, signal);
  const directory = isBare ? join(dir, 'rootfs') : dir;
  if (compression === 'squashfs') {
    const command = limitMemory(asContainerRoot(tree, unsquash(directory, leftOutOf(image))));
    await commands
      .run({ ...command, input: { kind: 'file', path }, timeoutMs: unpackTimeoutMs }, signal)
      .catch((error: unknown) => {
        throw findDataLossError(error) ?? error;
      });
    return;
  }
  const words = compression === 'none' ? ['cat'] : [compression, '--decompress', '--stdout'];
  const decompressing = { ...limitMemory(inUserNamespace(ids, words)), doing: `unpacking ${path}` };
  using stall = createDeadline(clock, streamStallMs, `unpacking ${path}`, signal);
  const archive = async function* (until: AbortSignal): AsyncGenerator<Buffer> {
    const unread = new AbortController();
    const file = createReadStream(path).on('error', (error) => unread.abort(error));
    try {
      yield* renewDeadlinePerChunk(
        stall,
        streamCommandOutput(sessions, decompressing, AbortSignal.any([until, unread.signal]), file),
      );
    } finally {
      file.destroy();
    }
  };
  const flagsRoot = isBare ? '.' : 'rootfs';
  await extractArchive(
    sessions,
    { tree, directory, flagsRoot, options: exclusionsOf(image), archive },
    stall.signal,
  );
}

/**
 * Runs tar as root of the container's user namespace. Owners are therefore shifted, file capabilities are bound
 * to the namespace, and a path that escapes the archive has only an ordinary user's permissions.
 */
export function buildUnpackCommand(image: VolumeImage, directory: string, idMap: IdMap): Command {
  const { compression, isBare = false, path } = image;
  assert(compression !== 'disk', 'a disk is converted, not unpacked');
  const target = isBare ? join(directory, 'rootfs') : directory;
  const unpack =
    compression === 'squashfs'
      ? unsquash(target, leftOutOf(image))
      : failOnTarDataLoss(['tar', ...tarOptions(target), ...decompress[compression], ...exclusionsOf(image)]);
  return limitMemory({
    ...inUserNamespace(idMap, unpack),
    // Opened outside the namespace, in which the member's image store is not readable.
    input: { kind: 'file', path },
  });
}

function leftOutOf({ isData, isOfOneHost, keepsHostname }: VolumeImage): readonly string[] {
  if (isData === true) return [];
  return isOfOneHost === true || keepsHostname === true ? [devices] : notOfSystems;
}

export function exclusionsOf(image: VolumeImage): readonly string[] {
  const inside = image.isBare === true ? '' : 'rootfs/';
  const exclude = (start: string) => leftOutOf(image).map((path) => `--exclude=${start}${inside}${path}`);
  return ['--anchored', ...exclude(''), ...exclude('./')];
}

/** unsquashfs has to seek, so it reopens its input through /proc, which any process with the descriptor may do. */
function unsquash(directory: string, leftOut: readonly string[]): readonly string[] {
  return failOnSquashfsDataLoss([
    'unsquashfs',
    ...['-no-progress', '-quiet', '-force', '-dest', directory],
    // By default it uses all CPUs and 512 MB of memory.
    ...['-processors', '1', '-data-queue', '64', '-frag-queue', '64'],
    // unsquashfs ignores all errors, and its messages are checked instead to decide whether it has failed.
    ...['-ignore-errors', '-no-exit-code'],
    ...['-excludes', '/proc/self/fd/0', ...leftOut],
  ]);
}
