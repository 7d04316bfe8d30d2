import { parseBytes } from '../../../api/formats/quantity.ts';
import { HostError } from '../../exec/host-error.ts';
import {
  zeroDiskHeader,
  chooseFileSize,
  readBlkidTags,
  classifyPoolSource,
  diskInUseError,
  requireBlank,
} from '../backing-store.ts';
import { runLvmChange, runLvmReport, type VolumeGroupContext } from './lvm-commands.ts';
import { managedThinPoolTag, parseReport, poolTag, readTag } from './lvm-report.ts';

const diskMs = 60_000;

// An existing file without allocated blocks is left from an earlier attempt.
const makeFileScript = `
[ ! -e "$1" ] || { [ "$(stat --format='%b' -- "$1")" = 0 ] && [ -f "$1" ]; } || { echo taken; exit; }
umask 077
mkdir -p -- "$(dirname -- "$1")" && truncate --size="$2" -- "$1" && exec sync -- "$1" "$(dirname -- "$1")"
`;
const attachScript = `
losetup --find --nooverlap --direct-io=on --show -- "$1" 2>/dev/null || exec losetup --find --nooverlap --show -- "$1"
`;
const removeFileScript = `
losetup --noheadings --output NAME --associated "$1" | xargs -r losetup --detach && exec rm -- "$1"
`;

/** The tag is added last, so a group that has it is ready. */
export async function createPool(group: VolumeGroupContext, sizeBytes: number | undefined): Promise<void> {
  const { name, pool } = group;
  const [found] = await runLvmReport(group, 'vgs', 'vg_tags');
  const mark = readTag(found?.['vg_tags'], poolTag);
  if (mark === pool.uid) return;
  const doing = `using volume group ${name} for pool ${pool.name}`;
  if (mark !== undefined) throw new HostError('InUse', `${doing}: it belongs to another pool`);
  if (group.isOwn) await createGroup(group, sizeBytes);
  else if (found === undefined) throw new HostError('NotFound', `${doing}: it does not exist on this member`);
  else if (pool.settings?.takeOver !== true)
    throw new HostError(
      'InUse',
      `${doing}: it was not created for this pool; set "takeOver: true" to use it`,
    );
  // Makes writes to a full thin pool fail at once. By default they would hang for a minute first.
  if (group.thinPool !== undefined && (await ensureThinPool(group, group.thinPool)))
    await runLvmChange(group, 'lvchange', '--errorwhenfull=y', `${name}/${group.thinPool}`);
  await runLvmChange(group, 'vgchange', '--addtag', poolTag + pool.uid, name);
}

async function createGroup(group: VolumeGroupContext, sizeBytes: number | undefined): Promise<void> {
  const isBegun = await isOurs(group);
  if (!isBegun) await prepareGround(group, sizeBytes);
  const { source } = group.pool;
  const device = classifyPoolSource(source) === 'file' ? await script(group, attachScript, source) : source;
  if (!isBegun) await runLvmChange(group, 'pvcreate', '--norestorefile', '--uuid', group.uuid, device);
  if ((await runLvmReport(group, 'vgs', 'vg_name')).length === 0)
    await runLvmChange(group, 'vgcreate', group.name, device);
}

async function prepareGround(group: VolumeGroupContext, sizeBytes: number | undefined): Promise<void> {
  const { files, pool, signal } = group;
  if (classifyPoolSource(pool.source) === 'disk') return requireBlank(files, pool, signal);
  if (classifyPoolSource(pool.source) === 'folder') {
    const advice = 'use a disk (/dev/...), a new loop file (....img), a volume group, or no source';
    throw new HostError(
      'NotSupported',
      `using ${pool.source} for pool ${pool.name}: LVM cannot use a directory; ${advice}`,
    );
  }
  const size = sizeBytes ?? (await chooseFileSize(files, pool, signal));
  if ((await script(group, makeFileScript, pool.source, `${size}`)) !== '')
    throw diskInUseError(pool, 'the file already exists');
}

/** Returns whether Muster created the thin pool and it still queues writes when it is full. */
async function ensureThinPool(group: VolumeGroupContext, thinPool: string): Promise<boolean> {
  const { name, pool } = group;
  const [found] = await runLvmReport(group, 'lvs', 'segtype,lv_tags,lv_when_full', thinPool);
  if (found?.['segtype'] === 'thin-pool')
    return readTag(found['lv_tags'], managedThinPoolTag) === pool.uid && found['lv_when_full'] !== 'error';
  if (found !== undefined)
    throw new HostError(
      'InUse',
      `using ${name}/${thinPool} for pool ${pool.name}: it is not a thin pool; choose another in lvm.thinPool`,
    );
  const metadataSize = pool.settings?.lvm?.metadataSize;
  await runLvmChange(
    group,
    ...['lvcreate', '--yes', '--type=thin-pool', '--zero=y', '--extents=100%FREE', '--name', thinPool, name],
    ...['--addtag', managedThinPoolTag + pool.uid],
    ...(metadataSize === undefined
      ? []
      : [`--poolmetadatasize=${Math.ceil(parseBytes(metadataSize) / 1024)}k`]),
  );
  return true;
}

/** Only a loop file needs attaching. LVM finds disks by itself. */
export async function openPool(group: VolumeGroupContext): Promise<void> {
  const { source } = group.pool;
  if (group.isOwn && classifyPoolSource(source) === 'file' && (await isOurs(group)))
    await script(group, attachScript, source);
}

/** Removes only what was created for the pool, and nothing that still contains volumes of others. */
export async function deletePool(group: VolumeGroupContext): Promise<void> {
  const { name, pool } = group;
  const [found] = await runLvmReport(group, 'vgs', 'vg_tags');
  const mark = readTag(found?.['vg_tags'], poolTag);
  if (mark !== undefined && mark !== pool.uid) return;
  const rows = await runLvmReport(group, 'lvs', 'lv_name,lv_tags,pool_lv');
  const made = rows.find((row) => readTag(row['lv_tags'], managedThinPoolTag) === pool.uid)?.['lv_name'];
  if (!group.isOwn) {
    if (mark !== undefined) await runLvmChange(group, 'vgchange', '--deltag', poolTag + pool.uid, name);
    if (made !== undefined && !rows.some((row) => row['pool_lv'] === made))
      await runLvmChange(group, 'lvremove', '--yes', `${name}/${made}`);
    return;
  }
  const others = rows.map((row) => row['lv_name']).filter((volume) => volume !== made);
  if (others.length > 0)
    throw new HostError(
      'InUse',
      `deleting pool ${pool.name}: Muster did not create ${others.slice(0, 5).join(', ')} in ${name}`,
    );
  if (found !== undefined) await runLvmChange(group, 'vgremove', '--yes', '--force', name);
  await freeGround(group);
}

async function freeGround(group: VolumeGroupContext): Promise<void> {
  const { files, pool, signal, uuid } = group;
  const ask = ['pvs', '--reportformat=json', '-o', 'pv_name,vg_name', '-S', `pv_uuid="${uuid}"`];
  // Asks LVM for the device, whose name may have changed since a reboot, and checks that no group uses it.
  const { pv_name: device, vg_name: user = '' } =
    parseReport(await files.run('lvm', ask, signal, diskMs))[0] ?? {};
  if (device === undefined) return;
  // A volume group may still use the disk, for example if an operator has renamed the pool's group.
  if (user !== '')
    throw new HostError(
      'InUse',
      `deleting pool ${pool.name}: ${pool.source} belongs to volume group ${user} now`,
    );
  if (classifyPoolSource(pool.source) === 'disk') await zeroDiskHeader(files, device, signal);
  else if (await isOurs(group)) await script(group, removeFileScript, pool.source);
}

async function isOurs({ files, pool, signal, uuid }: VolumeGroupContext): Promise<boolean> {
  return (
    classifyPoolSource(pool.source) !== 'folder' &&
    (await readBlkidTags(files, pool.source, signal)).get('UUID') === uuid
  );
}

async function script(
  { files, signal }: VolumeGroupContext,
  text: string,
  ...args: readonly string[]
): Promise<string> {
  return (await files.run('sh', ['-c', text, 'disk', ...args], signal, diskMs)).trim();
}
