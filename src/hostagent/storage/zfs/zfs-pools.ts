import { parseBytes } from '../../../api/formats/quantity.ts';
import { HostError } from '../../exec/host-error.ts';
import type { PoolHealth, PoolRef, PoolUsage } from '../driver.ts';
import {
  chooseFileSize,
  growFile,
  classifyPoolSource,
  diskInUseError,
  requireBlank,
} from '../backing-store.ts';
import { listDatasets, poolMarkerProperty } from './datasets.ts';
import {
  runZfsQuery,
  runZfsChange,
  changeTimeoutMs,
  matchesStderr,
  usesExistingDataset,
  requiredPackagesMessage,
  runScript,
  rootDatasetOf,
  zpoolOf,
  type ZfsCallContext,
} from './zfs-tools.ts';

// While the pool's file is being created or removed, it has a second hard link, $2. That tells a retry that the file is ours.
const makeFileScript = `
[ ! "$1" -ef "$2" ] || exit 0
[ ! -e "$1" ] || { echo taken; exit; }
umask 077
mkdir -p -- "$(dirname -- "$1")"
truncate --size="$3" -- "$2"
exec ln -T -- "$2" "$1"
`;
const claimFileScript = '[ ! -e "$1" ] || [ "$1" -ef "$2" ] || exec ln -T -- "$1" "$2"';
const removeFileScript = '[ ! "$1" -ef "$2" ] || rm -- "$1"; exec rm -f -- "$2"';

// ZFS partitions a whole disk, and labels the first partition. If the source, $3, is a partition, such a label may be stale.
const destroyOnDiskScript = `
zpool destroy "$1"
zpool labelclear "$2"
disk=$2
if [ "$(lsblk --nodeps --noheadings --output TYPE -- "$3" 2>&-)" != part ] &&
  grep -q '^PARTNAME=zfs-[0-9a-f]\\{16\\}$' "/sys/class/block/\${2##*/}/uevent"; then
  disk=$(lsblk --nodeps --noheadings --paths --output PKNAME -- "$2")
  wipefs --all --quiet -- "$disk"
fi
exec dd if=/dev/zero of="$disk" bs=4M count=1 conv=fsync,nocreat status=none
`;

/** Never uses force, so that ZFS refuses a disk that it knows to be in use. */
export async function createPool(work: ZfsCallContext, sizeBytes: number | undefined): Promise<void> {
  const { files, pool, signal } = work;
  const versions = await runZfsQuery(work, 'zfs', ['version']);
  if (!canMapIds(versions))
    throw new HostError(
      'NotSupported',
      `creating pool ${pool.name}: this member has ${versions.trim().replace('\n', ' and ')}; ${requiredPackagesMessage}`,
    );
  await openPool(work);
  if (!(await isThere(work)))
    await (usesExistingDataset(pool) ? createBelow(work) : createZpool(work, sizeBytes));
  if (isInFile(pool)) await files.run('rm', ['-f', '--', claimOf(pool)], signal);
}

async function createBelow(work: ZfsCallContext): Promise<void> {
  const { pool } = work;
  const doing = `using ${pool.source} for pool ${pool.name}`;
  if (pool.settings?.takeOver !== true)
    throw new HostError(
      'InUse',
      `${doing}: an existing zpool or dataset is used only with spec.takeOver: true`,
    );
  const mark = await runZfsQuery(work, 'zfs', ['get', '-H', '-o', 'value', poolMarkerProperty, pool.source]);
  if (mark.trim() !== '-') throw new HostError('InUse', `${doing}: it belongs to another pool`);
  await runZfsChange(work, 'create', ...describeTop(pool).flatMap((one) => ['-o', one]), rootDatasetOf(pool));
}

async function createZpool(work: ZfsCallContext, sizeBytes: number | undefined): Promise<void> {
  const { files, pool, signal } = work;
  const { name, source } = pool;
  if (classifyPoolSource(source) === 'folder')
    throw new HostError(
      'NotSupported',
      `using ${source} for pool ${name}: use a disk (/dev/...), a new loop file (....img), a dataset, or no source`,
    );
  if (isInFile(pool)) {
    const size = sizeBytes ?? (await chooseFileSize(files, pool, signal));
    if ((await runScript(work, makeFileScript, source, claimOf(pool), `${size}`)) !== '')
      throw diskInUseError(pool, 'the file already exists');
  } else await requireBlank(files, pool, signal);
  const properties = [
    ...[`comment=${commentOf(pool)}`, 'autotrim=on', 'cachefile=none'].flatMap((one) => ['-o', one]),
    ...[...describeTop(pool), 'compression=on'].flatMap((one) => ['-O', one]),
  ];
  await runZfsQuery(work, 'zpool', ['create', ...properties, zpoolOf(pool), source], changeTimeoutMs);
}

/** Returns the properties of the pool's top dataset, which every disk inherits. */
function describeTop({ settings, uid }: PoolRef): readonly string[] {
  const recordSize = settings?.zfs?.recordSize;
  return [
    ...[`${poolMarkerProperty}=${uid}`, 'mountpoint=legacy', 'acltype=posix', 'xattr=sa', 'snapdir=hidden'],
    ...(settings?.zfs?.blockMode === true ? ['volmode=dev', 'snapdev=hidden'] : []),
    ...(recordSize === undefined ? [] : [`recordsize=${parseBytes(recordSize)}`]),
  ];
}

/** Imports a zpool that Muster created, even if its disk's name has changed. ZFS refuses one that another host uses. */
export async function openPool(work: ZfsCallContext): Promise<void> {
  const { files, pool, signal } = work;
  if (usesExistingDataset(pool) || (await isThere(work))) return;
  if (isInFile(pool) && (await files.list(pool.source, signal)).length === 0) return;
  const search = ['import', ...(isInFile(pool) ? ['-d', pool.source] : [])];
  const offered = await runZfsQuery(work, 'zpool', search, changeTimeoutMs).catch((error: unknown) => {
    if (matchesStderr(error, /no pools available/)) return '';
    throw error;
  });
  const id = findImportable(offered, commentOf(pool));
  if (id !== undefined)
    await runZfsQuery(
      work,
      'zpool',
      [...search, '-N', '-o', 'cachefile=none', id, zpoolOf(pool)],
      changeTimeoutMs,
    );
}

export async function growPool(work: ZfsCallContext, sizeBytes: number): Promise<void> {
  const { files, pool, signal } = work;
  if (!isInFile(pool)) return;
  await growFile(files, pool, sizeBytes, signal);
  await runZfsQuery(work, 'zpool', ['online', '-e', zpoolOf(pool), pool.source], changeTimeoutMs);
}

export async function deletePool(work: ZfsCallContext): Promise<void> {
  const { pool } = work;
  const { mark, datasets } = await listDatasets(work);
  if (mark === pool.uid) {
    const paths = datasets.slice(0, 5).map(({ path }) => path);
    if (paths.length > 0)
      throw new HostError('InUse', `deleting pool ${pool.name}: it contains ${paths.join(', ')}`);
    await (usesExistingDataset(pool)
      ? runZfsChange(work, 'destroy', '-r', rootDatasetOf(pool))
      : destroyZpool(work));
  }
  if (isInFile(pool)) await runScript(work, removeFileScript, pool.source, claimOf(pool));
}

/** If an operator has added disks, the original one is unknown, so none is wiped. */
async function destroyZpool(work: ZfsCallContext): Promise<void> {
  const { pool } = work;
  if (isInFile(pool)) await runScript(work, claimFileScript, pool.source, claimOf(pool));
  const [disk, other] = isInFile(pool) ? [] : ((await readHealth(work)).devices ?? []);
  if (disk !== undefined && other === undefined)
    await runScript(work, destroyOnDiskScript, zpoolOf(pool), disk, pool.source);
  else await runZfsQuery(work, 'zpool', ['destroy', zpoolOf(pool)], changeTimeoutMs);
}

/** Returns the pool's usage. If the pool uses an existing zpool or dataset, other data in there counts as used. */
export async function measurePool(work: ZfsCallContext): Promise<PoolUsage> {
  const { pool } = work;
  const whole = usesExistingDataset(pool) ? pool.source : rootDatasetOf(pool);
  const answer = await runZfsQuery(work, 'zfs', ['list', '-Hp', '-o', 'used,available,keystatus', whole]);
  // ZFS lists the datasets without their key, but mounts none.
  if (answer.includes('unavailable')) throw new HostError('Unavailable', `the key of ${whole} is not loaded`);
  const [usedBytes = 0, freeBytes = 0] = answer.split('\t').map(Number);
  return {
    totalBytes: usedBytes + freeBytes,
    usedBytes,
    health: await readHealth(work),
    storedOn: [rootDatasetOf(pool)],
  };
}

async function readHealth(work: ZfsCallContext): Promise<PoolHealth> {
  const zpool = zpoolOf(work.pool);
  return parseStatus(zpool, await runZfsQuery(work, 'zpool', ['status', '-PLp', zpool]));
}

async function isThere(work: ZfsCallContext): Promise<boolean> {
  return (await listDatasets(work)).mark === work.pool.uid;
}

function isInFile(pool: PoolRef): boolean {
  return !usesExistingDataset(pool) && classifyPoolSource(pool.source) === 'file';
}

/** The comment identifies a zpool before it is imported. ZFS allows 32 characters. */
function commentOf({ uid }: PoolRef): string {
  return uid.replaceAll('-', '');
}

function claimOf({ source, uid }: PoolRef): string {
  return `${source}.${uid}`;
}

/** Parses the output of `zpool status -PLp`. */
function parseStatus(zpool: string, text: string): PoolHealth {
  const field = (name: string): string | undefined => new RegExp(`^ *${name}: (.*)$`, 'm').exec(text)?.[1];
  const leaves = [...text.matchAll(/^\t +(\/\S+) +[A-Z]+ +(\d+ +\d+ +\d+)/gm)].map(
    ([, path = '', counts = '']) => ({ path, hasErrors: /[1-9]/.test(counts) }),
  );
  const state = field('state') ?? 'in an unknown state';
  const scrub = field('scan');
  const faults = [
    ...(state === 'ONLINE' ? [] : [`zpool ${zpool} is ${state}`]),
    ...(/data errors,|Permanent errors/.test(field('errors') ?? '') ? [`zpool ${zpool} has lost data`] : []),
    ...leaves.filter(({ hasErrors }) => hasErrors).map(({ path }) => `${path} has had errors`),
  ];
  return {
    faults: faults.map((fault) => `${fault}; see "zpool status -v ${zpool}"`),
    devices: leaves.map(({ path }) => path).filter((path) => path.startsWith('/dev/')),
    ...(scrub === undefined ? {} : { scrub }),
  };
}

/** Returns the ID of the zpool with this comment, among those that `zpool import` lists. */
export function findImportable(text: string, comment: string): string | undefined {
  const found = text.split(/^ *pool: /m).find((one) => one.includes(`comment: ${comment}\n`));
  return /^ *id: (\d+)$/m.exec(found ?? '')?.[1];
}

/** Parses `zfs version`. ZFS supports idmapped mounts only since 2.2. */
export function canMapIds(versions: string): boolean {
  const [, major, minor] = /^zfs-kmod-(\d+)\.(\d+)/m.exec(versions) ?? [];
  return Number(major) > 2 || (Number(major) === 2 && Number(minor) >= 2);
}
