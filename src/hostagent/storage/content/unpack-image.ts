import assert from 'node:assert/strict';
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { Clock } from '../../../base/clock.ts';
import type { Command, CommandRunner } from '../../exec/command.ts';
import { HostError } from '../../exec/host-error.ts';
import { limitMemory } from '../../exec/limit-memory.ts';
import type { IdMap } from '../../id-map.ts';
import type { Tell } from '../../jobs.ts';
import { showAs, withIds } from '../disk-program.ts';
import type { ImageCompression, VolumeImage } from '../driver.ts';
import type { PoolFiles } from '../pool-files.ts';
import { tellHowFar } from './tell-how-far.ts';
import { imageDiskFile, unpackDisk } from './unpack-disk.ts';

const unpackTimeoutMs = 15 * 60_000;
/** Besides that, for the disks of backups, which are far larger than any image: 2 MB in a second. */
const slowestBytesPerMs = 2_000;

const devices = 'dev/*';
/**
 * Nobody may make device nodes in a user namespace, and a container gets a /dev of its own when it starts. The name of a host in an
 * image is that of whoever made it: without it, the system inside keeps the one that its instance has.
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
}

export interface UnpackTarget {
  /** Is there, and empty. */
  readonly folder: string;
  /** Those of the container: its root unpacks, and no other. */
  readonly ids: IdMap;
  /** The user that files of the container's root are stored with. */
  readonly storedAs: number;
}

/** Leaves `rootfs/` in the folder, and nothing else: metadata and templates belong to the image. */
export async function unpackImage(
  { commands, files, clock }: UnpackTools,
  image: VolumeImage,
  { folder, ids, storedAs }: UnpackTarget,
  tell: Tell,
  signal: AbortSignal,
): Promise<void> {
  const rootfs = join(folder, 'rootfs');
  // The jail is rootfs/ and not the folder: an image that takes qemu-img over would put a link in its place, which root mounts later.
  const convert = async (file: string): Promise<void> => {
    await files.run('mkdir', ['--mode=700', '--', rootfs], signal);
    await files.run('chown', [`${storedAs}:${storedAs}`, '--', folder, rootfs], signal);
    await unpackDisk(commands, { folder: rootfs, ids, storedAs }, file, tell, signal);
  };
  if (image.compression === 'disk') return convert(image.path);
  if (image.isBare === true) await files.run('mkdir', ['--', rootfs], signal);
  const own = image.isBare === true ? [folder, rootfs] : [folder];
  await files.run('chown', [`${storedAs}:${storedAs}`, '--', ...own], signal);
  // Of a file that is not there, the command says so.
  const { size } = await stat(image.path).catch(() => ({ size: 0 }));
  const timeoutMs = unpackTimeoutMs + Math.floor(size / slowestBytesPerMs);
  const unpack = { ...buildUnpackCommand(image, folder, ids), timeoutMs };
  {
    using _ = tellHowFar(clock, image.path, tell);
    await commands.run(showAs(unpack, folder, { base: storedAs }, ids), signal);
  }
  const within = [folder, '-mindepth', '1', '-maxdepth', '1'];
  // A link in its place would lead out of the pool.
  if ((await files.run('find', [...within, '-name', 'rootfs', '-type', 'd'], signal)) === '') {
    if ((await files.run('find', [...within, '-name', imageDiskFile, '-type', 'f'], signal)) === '')
      throw new HostError('NotSupported', `unpacking ${image.path}: it has no directory rootfs/`);
    await files.run('chmod', ['444', '--', join(folder, imageDiskFile)], signal);
    await convert(join(folder, imageDiskFile));
  }
  const removal = ['-exec', 'rm', '-rf', '--one-file-system', '--', '{}', '+'];
  await files.run('find', [...within, '!', '-name', 'rootfs', ...removal], signal);
}

/**
 * Runs tar as the root of the containers' user namespace: owners come out shifted, capabilities on files come
 * out bound to the namespace, and a path that points out of the archive meets the rights of an ordinary user.
 */
export function buildUnpackCommand(image: VolumeImage, directory: string, idMap: IdMap): Command {
  const { compression, isBare = false, path } = image;
  assert(compression !== 'disk', 'a disk is converted, not unpacked');
  const target = isBare ? join(directory, 'rootfs') : directory;
  const ofSystem = image.isOfOneHost === true ? [devices] : notOfSystems;
  const leftOut = image.isData === true ? [] : ofSystem;
  const unpack =
    compression === 'squashfs' ? unsquash(target, leftOut) : untar(compression, target, isBare, leftOut);
  return limitMemory({
    ...withIds(idMap, unpack),
    // Opened outside the namespace: in it, nobody may read the member's image store.
    input: { kind: 'file', path },
  });
}

function untar(
  compression: ImageCompression,
  directory: string,
  isBare: boolean,
  leftOut: readonly string[],
): readonly string[] {
  const inside = isBare ? '' : 'rootfs/';
  return [
    'tar',
    '--extract',
    '--file=-',
    ...decompress[compression],
    `--directory=${directory}`,
    '--numeric-owner',
    '--preserve-permissions',
    '--sparse',
    '--xattrs',
    '--xattrs-include=*',
    '--anchored',
    ...['', './'].flatMap((start) => leftOut.map((path) => `--exclude=${start}${inside}${path}`)),
  ];
}

/** It has to move about in the file, so it opens its own input once more, which is allowed to everybody who has it. */
function unsquash(directory: string, leftOut: readonly string[]): readonly string[] {
  return [
    'unsquashfs',
    ...['-no-progress', '-quiet', '-force', '-dest', directory],
    // By itself it takes as many processors as there are, and half a gigabyte.
    ...['-processors', '1', '-data-queue', '64', '-frag-queue', '64'],
    // What cannot be made in a user namespace is left out, as by tar: device nodes, and marks of other systems.
    '-no-exit-code',
    ...['-excludes', '/proc/self/fd/0', ...leftOut],
  ];
}
