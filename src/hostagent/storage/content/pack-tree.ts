import { dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import { gzipSync } from 'node:zlib';
import { HostError } from '../../exec/host-error.ts';
import type { SessionRunner } from '../../exec/session.ts';
import { streamCommandOutput, type StreamedCommand } from '../../exec/stream-command.ts';
import { diskProgram } from '../../exec/disk-program.ts';
import type { ArchiveMode } from '../driver.ts';
import { asContainerRoot, type OwnedTree } from './as-container-root.ts';
import { encodeFileListTarEntry, fileFlagsHeaderKey, maxFlagBytes } from './flags-entry.ts';

/** Works around a bug of Linux 6.1: see `native/muster-acl/muster-acl.c`. */
const aclLibrary = join(dirname(diskProgram), 'muster-acl');

const tarPrograms: Readonly<Record<ArchiveMode, readonly string[]>> = {
  gzip: ['tar', '--use-compress-program=gzip -1 -n'],
  // A PID namespace makes the output reproducible: tar puts its PID in the header of each sparse (on ZFS, compressed) file.
  stable: [
    'unshare',
    '--pid',
    '--kill-child',
    'tar',
    '--blocking-factor=128',
    '--format=posix',
    '--pax-option=delete=atime,delete=ctime',
  ],
};

/** Packs a tree as a tarball, with the owners that the container sees. */
export async function packTree(
  sessions: SessionRunner,
  tree: OwnedTree,
  signal: AbortSignal,
  packing: ArchiveMode = 'gzip',
  excluded?: string,
): Promise<Readable> {
  // Read the file flags before the first byte is sent, because an error during a download reaches the client without its message.
  const flags = await readFlags(sessions, tree, signal);
  const exclusion = excluded === undefined ? [] : ['--anchored', `--exclude=./${excluded}`];
  async function* read(): AsyncGenerator<Buffer> {
    if (flags !== undefined) yield packing === 'gzip' ? gzipSync(flags) : flags;
    yield* streamCommandOutput(
      sessions,
      describePacking(tree, [...tarPrograms[packing], ...exclusion]),
      signal,
    );
  }
  return Readable.from(read(), { objectMode: false });
}

/** Like `packTree`, but uncompressed, and for a tree that may be in use. */
export async function* archiveTree(
  sessions: SessionRunner,
  tree: OwnedTree,
  signal: AbortSignal,
): AsyncGenerator<Buffer> {
  const flags = await readFlags(sessions, tree, signal);
  if (flags !== undefined) yield flags;
  // tar exits with 1 if a file changed or vanished while it was read.
  yield* streamCommandOutput(sessions, { ...describePacking(tree, ['tar']), tolerated: [1] }, signal);
}

function describePacking(tree: OwnedTree, program: readonly string[]): StreamedCommand {
  const tar = [
    ...['env', `LD_PRELOAD=${aclLibrary}`],
    ...[...program, '--create', '--file=-', '--sort=name', '--numeric-owner', '--sparse'],
    ...['--xattrs', '--xattrs-include=*', `--directory=${join(tree.directory, 'rootfs')}`, '.'],
  ];
  return { ...asContainerRoot(tree, tar), doing: `packing ${tree.directory}` };
}

/** Returns the tar entry that lists the immutable and append-only files, or undefined if there are none. */
async function readFlags(
  sessions: SessionRunner,
  tree: OwnedTree,
  signal: AbortSignal,
): Promise<Buffer | undefined> {
  if (tree.isHostRoot !== true) return undefined;
  const listing = asContainerRoot(tree, [diskProgram, 'list-flags', join(tree.directory, 'rootfs')]);
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of streamCommandOutput(
    sessions,
    { ...listing, doing: `listing ${tree.directory}` },
    signal,
  )) {
    chunks.push(chunk);
    bytes += chunk.length;
    if (bytes > maxFlagBytes)
      throw new HostError(
        'NotSupported',
        'cannot pack the disk: it has too many immutable or append-only files',
      );
  }
  return bytes === 0 ? undefined : encodeFileListTarEntry(fileFlagsHeaderKey, Buffer.concat(chunks));
}
