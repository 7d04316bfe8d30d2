// Reads and writes the extents of a volume's disk, which is a file or a raw device.
import { join } from 'node:path';
import { Readable } from 'node:stream';
import type { Entry } from '../../../base/tar/entry.ts';
import type { Extent } from '../../../base/tar/read-extents.ts';
import { blocksProgram } from '../../exec/disk-program.ts';
import { minIdCount } from '../../exec/id-map.ts';
import type { SessionRunner } from '../../exec/session.ts';
import { runWithStreamedInput, streamCommandOutput } from '../../exec/stream-command.ts';
import { findRawDevice } from '../raw/raw-device.ts';
import type { OwnedTree } from './as-container-root.ts';
import { machineDiskFile } from './unpack-disk.ts';

/** The disk may be in use. */
export async function* readDiskExtents(
  sessions: SessionRunner,
  directory: string,
  extents: readonly Extent[],
  signal: AbortSignal,
): AsyncGenerator<Buffer> {
  const rootfs = join(directory, 'rootfs');
  const device = await findRawDevice(rootfs);
  const args = ['read', ...(device === undefined ? [rootfs, machineDiskFile] : [device])];
  const lines = Readable.from(extents.values().map(({ at, lengthBytes }) => `${at} ${lengthBytes}\n`));
  const command = { program: blocksProgram, args, doing: `reading the disk of ${directory}` };
  yield* streamCommandOutput(sessions, command, signal, lines);
}

/** The disk must be new. */
export async function writeDiskExtents(
  sessions: SessionRunner,
  { directory, storedAs }: Pick<OwnedTree, 'directory' | 'storedAs'>,
  { content, gid, mode, mtime, sizeBytes, uid }: Entry,
  signal: AbortSignal,
): Promise<void> {
  const rootfs = join(directory, 'rootfs');
  const device = await findRawDevice(rootfs);
  const owners = [uid, gid].map((id) => storedAs + (id < minIdCount ? id : 0));
  const facts = [sizeBytes, ...owners, mode, Math.floor(Number(mtime))].join(' ');
  const args = ['write', rootfs, machineDiskFile, facts, ...(device === undefined ? [] : [device])];
  async function* feed(): AsyncGenerator<Buffer> {
    for await (const { at, bytes } of content) yield* [Buffer.from(`${at} ${bytes.length}\n`), bytes];
  }
  const command = { program: blocksProgram, args, doing: `writing the disk of ${directory}` };
  await runWithStreamedInput(sessions, command, feed, signal);
}
