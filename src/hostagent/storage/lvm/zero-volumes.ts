import type { Disk } from '../block/block-devices.ts';
import { isRawDisk } from '../raw/raw-device.ts';
import { runLvmChange, runLvmReport, type VolumeGroupContext } from './lvm-commands.ts';
import { readTag } from './lvm-report.ts';
import { activate, pathOf, readSize, resizeVolume } from './lvm-volumes.ts';

/** The tag of a thick volume that is not fully zeroed, followed by the offset from which it may hold an earlier volume's data. */
const dirtyTag = 'muster.dirty=';
const stepBytes = 8 * 1024 ** 3;
const stepMs = 30 * 60_000;

/** Without zeroing, a thin pool exposes old data in the rest of each chunk that a guest has partly written. */
export async function zeroesNewBlocks(group: VolumeGroupContext): Promise<boolean> {
  if (group.thinPool === undefined) return true;
  return (await runLvmReport(group, 'lvs', 'zero', group.thinPool))[0]?.['zero'] === '1';
}

export function needsZeroing({ thinPool }: VolumeGroupContext, { name }: Disk): boolean {
  return thinPool === undefined && isRawDisk(name);
}

export async function resizeZeroed(group: VolumeGroupContext, disk: Disk, sizeBytes: number): Promise<void> {
  if (!needsZeroing(group, disk)) return resizeVolume(group, disk, sizeBytes);
  await finishZeroing(group, disk);
  const { bytes } = await readSize(group, disk);
  // Tags the volume before growing it, so that after a crash the next use finishes zeroing.
  await runLvmChange(group, 'lvchange', '--addtag', `${dirtyTag}${bytes}`, pathOf(group, disk.id));
  await resizeVolume(group, disk, sizeBytes);
  await finishZeroing(group, disk);
}

/** Records its progress, so that an interrupted call is not repeated from the start. */
export async function finishZeroing(group: VolumeGroupContext, disk: Disk): Promise<void> {
  if (!needsZeroing(group, disk)) return;
  const [row] = await runLvmReport(group, 'lvs', 'lv_tags,lv_size', disk.id);
  const dirty = readTag(row?.['lv_tags'], dirtyTag);
  if (dirty === undefined) return;
  const from = Number(dirty);
  const bytes = Number(row?.['lv_size']);
  const to = Math.min(bytes, from + stepBytes);
  await zeroRange(group, disk, from, to);
  const next = to < bytes ? ['--addtag', `${dirtyTag}${to}`] : [];
  await runLvmChange(group, 'lvchange', '--deltag', dirtyTag + dirty, ...next, pathOf(group, disk.id));
  if (to < bytes) await finishZeroing(group, disk);
}

/** Zeroes a volume without recording progress. Only for a volume under a temporary name, which a crash discards anyway. */
export async function zeroVolume(group: VolumeGroupContext, disk: Disk): Promise<void> {
  const { bytes } = await readSize(group, disk);
  for (let from = 0; from < bytes; from += stepBytes)
    await zeroRange(group, disk, from, Math.min(bytes, from + stepBytes));
}

async function zeroRange(group: VolumeGroupContext, disk: Disk, from: number, to: number): Promise<void> {
  if (from >= to) return;
  const script = 'blkdiscard --zeroout --force --offset "$1" --length "$2" "$0" && exec sync -- "$0"';
  const args = ['-c', script, await activate(group, disk), `${from}`, `${to - from}`];
  await group.files.run('sh', args, group.signal, stepMs);
}
