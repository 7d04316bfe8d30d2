import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { HostError } from '../../exec/host-error.ts';
import type { Disk, CloneOptions } from '../block/block-devices.ts';
import { requireIdle } from '../block/require-idle.ts';
import { type DiskUsage, exclusiveDiskUsage } from '../disk-usage.ts';
import { isRawDisk } from '../raw/raw-device.ts';
import { runLvmChange, runLvmReport, type VolumeGroupContext } from './lvm-commands.ts';
import { scratchTag, tagDisk } from './lvm-report.ts';

const copyMs = 60 * 60_000;
// Keeps the host from activating the volumes at boot.
const skipped = '--setactivationskip=y';

// Copies only the blocks in use, which the metadata shows after the journal is replayed. e2image continues after
// a read error, so the snapshot is read once more at the end: after an overflow, every read fails.
const copyScript = `
e2fsck -p -E journal_only -- "$1" >&2 || [ $? = 1 ] || exit
said=$(e2image -ra -- "$1" "$2" 2>&1) && ! printf %s "$said" | grep -qi error || { printf %s "$said" | tail -n 3 >&2; exit 1; }
dd if="$1" of=/dev/null bs=4096 count=1 iflag=direct status=none && exec sync -- "$2"
`;

// Copies every block of a raw disk: a guest may use any of them, and a skipped block would expose the target's old data.
const rawCopyScript = 'exec dd if="$1" of="$2" bs=4M iflag=direct oflag=direct conv=fsync status=none';
const slowestBytesPerMs = 10_000;

export async function createVolume(
  group: VolumeGroupContext,
  name: string,
  sizeBytes: number,
): Promise<Disk> {
  const place =
    group.thinPool === undefined
      ? [`--size=${sizeBytes}b`, '--wipesignatures=n', group.name]
      : [`--virtualsize=${sizeBytes}b`, '--thin', `${group.name}/${group.thinPool}`];
  return add(group, name, ['--ignoreactivationskip', ...place]);
}

export function cloneThin(group: VolumeGroupContext, from: Disk, name: string): Promise<Disk> {
  return add(group, name, ['--snapshot', pathOf(group, from.id)]);
}

/**
 * Copies the volume, because a thick LVM snapshot would slow down every write while it exists, and be removed
 * with its origin.
 */
export async function cloneThick(
  group: VolumeGroupContext,
  from: Disk,
  name: string,
  inUse: Set<string>,
  how?: CloneOptions,
): Promise<Disk> {
  const { bytes } = await readSize(group, from);
  const isRaw = isRawDisk(name);
  const disk = await createVolume(group, name, bytes);
  const scratch = chooseId();
  const wasActive = existsSync(deviceOf(group, from.id));
  const withoutCancellation = { ...group, signal: new AbortController().signal };
  await using undo = new AsyncDisposableStack();
  inUse.add(scratch);
  undo.defer(() => void inUse.delete(scratch));
  await activate(group, from);
  // Errors are ignored, because the volume may have been mounted in the meantime.
  if (!wasActive) undo.defer(() => deactivate(withoutCancellation, from).catch(() => undefined));
  await runLvmChange(
    group,
    'lvcreate',
    '--yes',
    '--snapshot',
    '--extents=20%ORIGIN',
    '--name',
    scratch,
    '--addtag',
    scratchTag,
    pathOf(group, from.id),
  );
  undo.defer(() => removeVolume(withoutCancellation, scratch));
  how?.onFixed?.();
  await group.files.run(
    'sh',
    ['-c', isRaw ? rawCopyScript : copyScript, 'copy', deviceOf(group, scratch), deviceOf(group, disk.id)],
    group.signal,
    copyMs + (isRaw ? Math.ceil(bytes / slowestBytesPerMs) : 0),
  );
  return disk;
}

export function renameVolume(group: VolumeGroupContext, disk: Disk, name: string): Promise<void> {
  const { uid } = group.pool;
  return runLvmChange(
    group,
    'lvchange',
    '--deltag',
    tagDisk(uid, disk.name),
    '--addtag',
    tagDisk(uid, name),
    pathOf(group, disk.id),
  );
}

export async function resizeVolume(group: VolumeGroupContext, disk: Disk, sizeBytes: number): Promise<void> {
  const { bytes, extentBytes } = await readSize(group, disk);
  const wanted = Math.ceil(sizeBytes / extentBytes) * extentBytes;
  if (wanted !== bytes)
    await runLvmChange(group, 'lvresize', '--yes', '--force', `--size=${wanted}b`, pathOf(group, disk.id));
}

export function removeVolume(group: VolumeGroupContext, id: string): Promise<void> {
  return runLvmChange(group, 'lvremove', '--yes', pathOf(group, id));
}

/** Returns the volume's device. */
export async function activate(group: VolumeGroupContext, { id }: Disk): Promise<string> {
  const device = deviceOf(group, id);
  if (!existsSync(device))
    await runLvmChange(
      group,
      'lvchange',
      '--yes',
      '--activate=y',
      '--ignoreactivationskip',
      pathOf(group, id),
    );
  return device;
}

/** The kernel reports the usage of a thin volume only while it is active, and does not say what it shares. */
export async function measureDisk(group: VolumeGroupContext, disk: Disk): Promise<DiskUsage> {
  const isInactive = group.thinPool !== undefined && !existsSync(deviceOf(group, disk.id));
  if (isInactive) await activate(group, disk);
  const [row] = await runLvmReport(group, 'lvs', 'lv_size,data_percent', disk.id);
  if (isInactive) await deactivate(group, disk);
  const sizeBytes = Number(row?.['lv_size']);
  if (group.thinPool === undefined) return exclusiveDiskUsage(sizeBytes);
  return { totalBytes: Math.round((sizeBytes * Number(row?.['data_percent'])) / 100), ownBytes: 0 };
}

export async function requireUnused(group: VolumeGroupContext, { id, name }: Disk): Promise<void> {
  const device = deviceOf(group, id);
  if (existsSync(device)) await requireIdle(group, name, device);
}

export async function deactivate(group: VolumeGroupContext, disk: Disk): Promise<void> {
  const { id } = disk;
  if (!existsSync(deviceOf(group, id))) return;
  await requireUnused(group, disk);
  await runLvmChange(group, 'lvchange', '--yes', '--activate=n', pathOf(group, id));
}

async function add(group: VolumeGroupContext, name: string, args: readonly string[]): Promise<Disk> {
  // The udev rule in Muster's package recognizes a raw disk by the `_raw` suffix.
  const id = chooseId() + (isRawDisk(name) ? '_raw' : '');
  await runLvmChange(
    group,
    'lvcreate',
    '--yes',
    skipped,
    '--name',
    id,
    '--addtag',
    tagDisk(group.pool.uid, name),
    ...args,
  );
  return { name, id };
}

export async function readSize(
  group: VolumeGroupContext,
  { id, name }: Disk,
): Promise<{ readonly bytes: number; readonly extentBytes: number }> {
  const [row] = await runLvmReport(group, 'lvs', 'lv_size,vg_extent_size', id);
  if (row === undefined)
    throw new HostError('NotFound', `looking for ${name}: it is not in pool ${group.pool.name}`);
  return { bytes: Number(row['lv_size']), extentBytes: Number(row['vg_extent_size']) };
}

function chooseId(): string {
  return `muster_${randomBytes(8).toString('hex')}`;
}

export function pathOf({ name }: VolumeGroupContext, id: string): string {
  return `${name}/${id}`;
}

function deviceOf({ name }: VolumeGroupContext, id: string): string {
  return `/dev/mapper/${name.replaceAll('-', '--')}-${id}`;
}
