import { basename } from 'node:path';
import { humanizeBytes } from '../../../api/formats/quantity.ts';
import type { Clock } from '../../../base/clock.ts';
import { sha256Hex } from '../../../base/sha256-hex.ts';
import type { KeyedMutex } from '../../../base/keyed-mutex.ts';
import { HostError, isHostError } from '../../exec/host-error.ts';
import type { CloneOptions, Disk, DiskListing } from '../block/block-devices.ts';
import type { PoolListingCache } from '../block/pool-listing-cache.ts';
import type { ListingFreshness } from '../driver.ts';
import { nameReplacementDisk } from '../mounted/disk-names.ts';
import { isRawDisk } from '../raw/raw-device.ts';
import {
  pendingRemovalName,
  createRandomId,
  isSnapshot,
  listDatasets,
  nameProperty,
  snapshotKinds,
  type Dataset,
  type DatasetListing,
} from './datasets.ts';
import { planDatasetCleanup } from './plan-dataset-cleanup.ts';
import { predictListingAfterChange, type DatasetChange } from './predict-listing-after-change.ts';
import {
  runZfsChange,
  matchesStderr,
  runScript,
  rootDatasetOf,
  zpoolOf,
  type ZfsCallContext,
} from './zfs-tools.ts';

export interface ZfsDiskContext extends ZfsCallContext {
  readonly clock: Clock;
  /** Serializes access to each pool's snapshots, because a sweep moves them and removes those without a clone. */
  readonly turns: KeyedMutex;
  readonly listings: PoolListingCache<DatasetListing>;
}

/** The name prefix of a ZFS snapshot whose clone is never written to. The clone's ID follows the prefix. */
export const readOnlyCloneOriginPrefix = `${snapshotKinds.origin}final-`;

// The kernel keeps a dataset's kstats for as long as any mount namespace has it mounted.
const busyScript = `
for try in 1 2 3 4 5 6 7 8 9 10; do
  grep -qsF -- "$2" /proc/spl/kstat/zfs/"$1"/objset-* || exit 0
  sleep 0.2
done
echo busy
`;

function readDatasets(work: ZfsDiskContext, freshness: ListingFreshness): Promise<DatasetListing> {
  return work.listings.read(work.pool, freshness, () => listDatasets(work));
}

function changeDataset(work: ZfsDiskContext, ...args: DatasetChange): Promise<void> {
  return work.listings.change(
    work.pool,
    () => runZfsChange(work, ...args),
    (listing) => ({ ...listing, datasets: predictListingAfterChange(listing.datasets, args) }),
  );
}

export async function listDisks(
  work: ZfsDiskContext,
  freshness: ListingFreshness = 'current',
): Promise<DiskListing> {
  const { datasets, ...marked } = await readDatasets(work, freshness);
  const disks = datasets
    .filter((one) => !isSnapshot(one))
    .flatMap(({ disk, path }) =>
      disk === undefined || disk === pendingRemovalName ? [] : [{ name: disk, id: path }],
    );
  return { ...marked, disks, hasLeftovers: planDatasetCleanup(datasets, work.clock.now()).length > 0 };
}

export async function createDisk(
  work: ZfsDiskContext,
  name: string,
  how: readonly string[] = [],
): Promise<Disk> {
  const id = `${rootDatasetOf(work.pool)}/${createRandomId()}`;
  await changeDataset(work, 'create', ...how, ...listProperties(name), id);
  return { name, id };
}

/**
 * Clones a disk. A disk that is never written shares its origin with its clones, which saves creating and
 * destroying a snapshot for each.
 */
export function cloneDisk(work: ZfsDiskContext, from: Disk, name: string, how?: CloneOptions): Promise<Disk> {
  return work.turns.take(work.pool.uid, work.signal, async () => {
    const { datasets } = await readDatasets(work, 'recent');
    const own = chooseId(datasets, name);
    if (how?.isFinal === true)
      return cloneSnapshot(work, await takeSnapshot(work, from, readOnlyCloneOriginPrefix + own), name, own);
    const same = datasets.find(({ path }) => path.endsWith(readOnlyCloneOriginPrefix + basename(from.id)));
    return cloneSnapshot(work, same?.path ?? (await takeSnapshot(work, from)), name, own);
  });
}

/**
 * Returns a new dataset's ID. A volume's replacement gets an ID derived from the old disk: a killed `zfs clone` may still take
 * effect late, and the retry must then fail, because a second replacement would later overwrite the volume again.
 */
function chooseId(datasets: readonly Dataset[], name: string): string {
  const replaced = datasets.find((one) => !isSnapshot(one) && nameReplacementDisk(one.disk ?? '') === name);
  return replaced === undefined ? createRandomId() : sha256Hex(replaced.path).slice(0, 16);
}

/**
 * Returns the snapshot's path. The caller must hold the pool's lock in `turns`, and clone the snapshot
 * before releasing the lock.
 */
export async function takeSnapshot(
  work: ZfsDiskContext,
  { id }: Disk,
  suffix = snapshotKinds.origin + createRandomId(),
): Promise<string> {
  await changeDataset(work, 'snapshot', id + suffix);
  return id + suffix;
}

export async function cloneSnapshot(
  work: ZfsDiskContext,
  origin: string,
  name: string,
  own = createRandomId(),
): Promise<Disk> {
  const id = `${rootDatasetOf(work.pool)}/${own}`;
  await changeDataset(work, 'clone', ...listProperties(name), origin, id);
  return { name, id };
}

/** With `volmode=dev`, the kernel ignores a guest's partition table. Disks inherit it only in pools in block mode. */
export function listProperties(name: string): readonly string[] {
  return ['-o', `${nameProperty}=${name}`, ...(isRawDisk(name) ? ['-o', 'volmode=dev'] : [])];
}

export function renameDisk(work: ZfsDiskContext, disk: Disk, name: string): Promise<void> {
  return changeDataset(work, ...naming(disk, name));
}

function naming({ id }: Disk, name: string): DatasetChange {
  return ['set', `${nameProperty}=${name}`, id];
}

/** Each step leaves the disk complete or gone. Only a disk that ZFS refuses to destroy is renamed, and stays as a leftover. */
export async function removeDisk(work: ZfsDiskContext, disk: Disk): Promise<void> {
  const { datasets, mark } = await destroyUnusedDatasets(work, disk);
  // If the pool has disappeared meanwhile, the rename reports the error.
  if (mark !== work.pool.uid || datasets.some(({ path }) => path === disk.id))
    await renameDisk(work, disk, pendingRemovalName);
}

/**
 * Frees unused datasets, and returns what is left. One that ZFS refuses to destroy, as during a send or a hold,
 * stays a leftover.
 */
export function destroyUnusedDatasets(work: ZfsDiskContext, removed?: Disk): Promise<DatasetListing> {
  return work.turns.take(work.pool.uid, work.signal, async () => {
    const refused = new Set<string>();
    let hasFailed = false;
    for (;;) {
      const listing = await readDatasets(work, 'recent');
      const datasets =
        removed === undefined
          ? listing.datasets
          : predictListingAfterChange(listing.datasets, naming(removed, pendingRemovalName));
      const next = planDatasetCleanup(datasets, work.clock.now()).find(
        (args) => !refused.has(args.join(' ')),
      );
      if (listing.mark !== work.pool.uid || next === undefined) return listing;
      await changeDataset(work, ...next).catch((error: unknown) => {
        if (!isHostError(error, 'CommandFailed', 'NoSpace')) throw error;
        // The first failure may be due to an outdated listing, so it is retried with a current one.
        if (hasFailed) refused.add(next.join(' '));
        hasFailed = true;
      });
    }
  });
}

export async function requireUnused(work: ZfsCallContext, { id, name }: Disk): Promise<void> {
  if ((await runScript(work, busyScript, zpoolOf(work.pool), id)) !== '')
    throw new HostError('Busy', `unmapping ${name}: ${id} is still mounted`);
}

/** Limits the dataset's own data. Snapshots do not count. */
export async function setDiskQuota(
  work: ZfsDiskContext,
  { id }: Disk,
  sizeBytes: number | undefined,
): Promise<void> {
  const { datasets } = await readDatasets(work, 'recent');
  if (sizeBytes === undefined && !datasets.some(({ path, hasQuota }) => path === id && hasQuota === true))
    return;
  await changeDataset(work, 'set', `refquota=${sizeBytes ?? 'none'}`, id).catch((error: unknown) => {
    if (sizeBytes === undefined || !matchesStderr(error, /less than current used/)) throw error;
    throw new HostError(
      'NoSpace',
      `limiting a volume to ${humanizeBytes(sizeBytes)}: it contains more than that; delete files first`,
    );
  });
}
