import { createReadStream } from 'node:fs';
import { open, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { createByteReader } from '../../../base/tar/byte-reader.ts';
import type { Entry } from '../../../base/tar/entry.ts';
import { tarEnd } from '../../../base/tar/header.ts';
import { streamFile } from '../../../base/tar/plain-files.ts';
import { readEntries } from '../../../base/tar/read-entries.ts';
import { stallTimeoutMs, type CommandRunner } from '../../exec/command.ts';
import { HostError } from '../../exec/host-error.ts';
import { syntheticEntryMtimeMs } from '../../storage/content/flags-entry.ts';
import { imageDiskFile, machineDiskFile, uefiVariableFiles } from '../../storage/content/unpack-disk.ts';
import { createImageDraft, requireSpace } from '../image-drafts.ts';

/**
 * Turns the archive of a VM's volume into the rest of a unified image, after its metadata. LXD takes only qcow2 for
 * `rootfs.img`, and qemu-img converts only between files, so the disk is written to `directory` twice.
 */
export async function* packVmDisk(
  { commands, directory }: { readonly commands: CommandRunner; readonly directory: string },
  archive: AsyncIterable<Buffer>,
  signal: AbortSignal,
): AsyncGenerator<Buffer> {
  await using draft = await createImageDraft(directory);
  const found = new Set<string>();
  for await (const entry of readEntries(createByteReader(archive[Symbol.asyncIterator]()))) {
    if (entry.type !== 'file' || ![machineDiskFile, ...uefiVariableFiles].includes(entry.name)) continue;
    const dataBytes = (entry.extents ?? []).reduce((sum, { lengthBytes }) => sum + lengthBytes, 0);
    await requireSpace(directory, 2 * dataBytes);
    await writeSparseFile(join(draft.path, entry.name), entry);
    found.add(entry.name);
  }
  if (!found.delete(machineDiskFile))
    throw new HostError('NotFound', 'publishing a VM: it has no disk yet; start it once');
  const raw = join(draft.path, machineDiskFile);
  const args = ['convert', '-f', 'raw', '-O', 'qcow2', raw, join(draft.path, imageDiskFile)];
  await commands.run({ program: 'qemu-img', args, timeoutMs: stallTimeoutMs }, signal);
  await rm(raw);
  // LXD ignores the UEFI variables. They hold the boot entries, without which some guests do not start.
  for (const name of [imageDiskFile, ...found]) {
    const file = join(draft.path, name);
    const { size: sizeBytes } = await stat(file);
    yield* streamFile({ name, sizeBytes }, createReadStream(file), syntheticEntryMtimeMs);
  }
  yield tarEnd;
}

async function writeSparseFile(path: string, { content, sizeBytes }: Entry): Promise<void> {
  await using file = await open(path, 'wx', 0o600);
  for await (const { at, bytes } of content) {
    for (let done = 0; done < bytes.length;)
      done += (await file.write(bytes, done, bytes.length - done, at + done)).bytesWritten;
  }
  await file.truncate(sizeBytes);
}
