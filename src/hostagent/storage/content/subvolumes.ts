// Docker keeps each image layer in a btrfs subvolume, and fails if it finds a plain directory there. rsync and tar know
// only directories, so a list of the subvolumes travels beside the files: their paths below `rootfs/`, each ended by a zero.

import { createReadStream } from 'node:fs';
import { pipeline, Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { createByteReader } from '../../../base/tar/byte-reader.ts';
import { readExtensions } from '../../../base/tar/pax.ts';
import { HostError } from '../../exec/host-error.ts';
import type { SessionRunner } from '../../exec/session.ts';
import { type StreamedCommand, runWithStreamedInput } from '../../exec/stream-command.ts';
import type { VolumeImage } from '../driver.ts';
import { type OwnedTree, asContainerRoot } from './as-container-root.ts';
import { encodeFileListTarEntry, maxFlagBytes } from './flags-entry.ts';

/** The tar header key that holds the list in base64. Other programs, and earlier releases, ignore it. */
const subvolumesKey = 'MUSTER.subvolumes';
const maxListBytes = 512 * 1024;

// The tree is searched only if it has a subvolume, or if btrfs cannot tell. A parent precedes its children.
const listScript = `
[ "$(stat -f -c %T -- "$1")" = btrfs ] || exit 0
nested=$(btrfs subvolume list -o -- "$1" 2>&1) && [ -z "$nested" ] && exit
exec find "$1/rootfs" -ignore_readdir_race -mindepth 1 -type d -inum 256 -printf '%P\\0'
`;

// The copy shares its blocks with the directory. The temporary name is beside rootfs/, where no file of the instance is.
const createScript = `
set -e
cd -- "$1"
while IFS= read -r -d '' name; do
  path=rootfs/$name
  [ -d "$path" ] && [ "$(stat -c %i -- "$path")" != 256 ] || continue
  time=$(stat -c %.9Y -- "\${path%/*}")
  rm -rf subvolume
  btrfs -q subvolume create subvolume
  cp -a --reflink=auto -T -- "$path" subvolume
  rm -rf -- "$path"
  mv -T -- subvolume "$path"
  touch -h -m -d "@$time" -- "\${path%/*}"
done >&2
`;

export function buildListSubvolumesCommand(directory: string): StreamedCommand {
  return { program: 'sh', args: ['-c', listScript, 'list', directory], doing: `listing ${directory}` };
}

/** Turns the listed directories of a complete copy into subvolumes, with the privileges of the tree's container. */
export async function recreateSubvolumes(
  sessions: SessionRunner,
  tree: OwnedTree,
  list: Buffer,
  signal: AbortSignal,
): Promise<void> {
  if (list.length === 0) return;
  const names = list.toString('latin1').slice(0, -1).split(/[\0/]/);
  if (names.some((name) => ['', '.', '..'].includes(name)))
    throw new HostError('NotSupported', 'reading a list of btrfs subvolumes: it has an invalid path');
  const command = asContainerRoot(tree, ['bash', '-c', createScript, 'create', tree.directory]);
  await runWithStreamedInput(
    sessions,
    { ...command, doing: `creating subvolumes in ${tree.directory}` },
    () => Readable.from([list]),
    signal,
  );
}

export async function collectSubvolumes(chunks: AsyncIterable<Buffer>): Promise<Buffer> {
  let list = Buffer.alloc(0);
  for await (const chunk of chunks) {
    list = Buffer.concat([list, chunk]);
    if (list.length > maxListBytes)
      throw new HostError(
        'NotSupported',
        'the paths of its nested btrfs subvolumes exceed 512 KiB; delete some of them',
      );
  }
  return list;
}

/** Returns the entry that begins the tarball of a tree with subvolumes. */
export function encodeSubvolumes(list: Buffer): Buffer | undefined {
  return list.length === 0 ? undefined : encodeFileListTarEntry(subvolumesKey, list);
}

/** Reads the list from the first entry of a tarball that Muster has packed. Any other image has an empty one. */
export async function readImageSubvolumes(image: VolumeImage, signal: AbortSignal): Promise<Buffer> {
  if (image.compression !== 'gzip' && image.compression !== 'none') return Buffer.alloc(0);
  await using archive = openArchive(image, signal);
  const { records } = await readExtensions(createByteReader(archive), 2 * maxFlagBytes);
  return Buffer.from(records.find(([key]) => key === subvolumesKey)?.[1] ?? '', 'base64');
}

async function* openArchive(
  { compression, path, stream }: VolumeImage,
  signal: AbortSignal,
): AsyncGenerator<Buffer> {
  if (stream !== undefined) {
    yield* stream.open(signal);
    return;
  }
  const file = createReadStream(path);
  // An error of the file also reaches the reader.
  yield* compression === 'gzip' ? pipeline(file, createGunzip(), () => undefined) : file;
}
