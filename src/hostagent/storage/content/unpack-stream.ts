import { join } from 'node:path';
import { streamStallMs } from '../../../api/storage/disk-work.ts';
import { createDeadline, renewDeadlinePerChunk } from '../../../base/deadline.ts';
import { inUserNamespace, withIdmappedMount } from '../../exec/disk-program.ts';
import { limitMemory } from '../../exec/limit-memory.ts';
import { runWithStreamedInput } from '../../exec/stream-command.ts';
import type { ArchiveStream, VolumeImage } from '../driver.ts';
import { readDiskExtents, writeDiskExtents } from './disk-extents.ts';
import { extractArchive, failOnTarDataLoss, findDataLossError, tarOptions } from './extract-archive.ts';
import { countStoredBytes, divertDisk } from './split-disk-archive.ts';
import { addAllPrivileges } from './tree-rights.ts';
import { exclusionsOf, prepareSecondAttempt, type UnpackTarget, type UnpackTools } from './unpack-image.ts';

// Keeps reading after tar has exited, because the stream reports a wrong checksum last.
const drainScript = '"$@" && exec cat >/dev/null';

/** Like `unpackImage`, for an image that has no file. The directory may already have a blank raw disk. */
export async function unpackStream(
  tools: UnpackTools,
  image: VolumeImage & { readonly stream: ArchiveStream },
  target: UnpackTarget,
  parent: AbortSignal,
): Promise<void> {
  const { clock, files, sessions } = tools;
  const { directory, ids, storedAs, allowance } = target;
  const { path, similarVolume, stream } = image;
  const rootfs = join(directory, 'rootfs');
  const options = exclusionsOf(image);
  await files.run('mkdir', ['-p', '--', rootfs], parent);
  await files.run('chown', [`${storedAs}:${storedAs}`, '--', directory, rootfs], parent);
  using stall = createDeadline(clock, streamStallMs, `unpacking ${path}`, parent);
  const { signal } = stall;
  const { disk } = stream;
  const known = disk &&
    similarVolume !== undefined && {
      startBytes: disk.startBytes,
      lengthBytes: countStoredBytes(disk),
      open: (until: AbortSignal) => readDiskExtents(sessions, similarVolume, disk.extents, until),
    };
  const open = (until: AbortSignal): AsyncIterable<Buffer> =>
    renewDeadlinePerChunk(stall, stream.open(until, known || undefined));
  if (disk !== undefined) {
    const tree = addAllPrivileges({ directory, owner: storedAs, ids, storedAs }, allowance);
    const archive = (until: AbortSignal): AsyncIterable<Buffer> =>
      divertDisk(open(until), (entry) => writeDiskExtents(sessions, target, entry, until));
    await extractArchive(sessions, { tree, directory: rootfs, options, archive }, signal);
    return;
  }
  const tar = failOnTarDataLoss(['tar', ...tarOptions(rootfs), '--blocking-factor=512', ...options]);
  const command = limitMemory(inUserNamespace(ids, ['sh', '-c', drainScript, 'unpack', ...tar]));
  const mapped = withIdmappedMount(command, directory, { base: storedAs }, ids);
  try {
    const unpacking = { ...mapped, doing: `unpacking ${path}` };
    await runWithStreamedInput(sessions, unpacking, (_output, until) => open(until), signal);
  } catch (error) {
    const loss = findDataLossError(error);
    if (loss === undefined) throw error;
    stall.lift();
    const tree = await prepareSecondAttempt(tools, target, loss, signal);
    stall.renew();
    await extractArchive(sessions, { tree, directory: rootfs, options, archive: open }, signal);
  }
}
