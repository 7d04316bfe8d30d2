import { isSharedDriver } from '../../../api/storage/is-shared-driver.ts';
import { HostError, isHostError } from '../../exec/host-error.ts';
import type { ImageStore } from '../../image/image-store.ts';
import type { Jobs, ReportProgress } from '../../shared/jobs.ts';
import type { RecordStore } from '../../shared/record-store.ts';
import type { StandbyBases } from '../../standby/standby-bases.ts';
import type { ListingFreshness, PoolObservation, StorageStep, VolumeOrigin } from '../../storage/driver.ts';
import type { IdRangeAllocator } from '../../storage/id-range-allocator.ts';
import { locatePool, type LocatedPool, type StorageDrivers } from '../../storage/locate-pool.ts';
import type { OfferedDisks } from '../../storage/offered-disks.ts';
import { explainMissingPool, listVolumesWithData, planVolumeRemoval } from '../../storage/plan.ts';
import type { PoolRecord } from '../../storage/pool-agent.ts';
import { type SpaceNeed, findSpaceNeed } from '../../storage/shortage.ts';
import {
  toSnapshotCall,
  endTransfer,
  readOffer,
  receiverTagOf,
  type ReceiveVolumeRequest,
  type VolumeSource,
} from '../../storage/transfer/volume-transfer.ts';
import { ownerOfVolume } from '../../shared/instance-names.ts';
import { InstanceStartLock } from '../../instance/start/instance-start-lock.ts';
import { copyFromRemoteSnapshot } from '../../instance/disk/copy-remote.ts';
import { createWhole } from '../../instance/disk/create-whole.ts';
import {
  creatingDiskMessage,
  type DiskOrigin,
  type InstanceDisks,
  type RemoteOrigin,
} from '../../instance/disk/instance-disks.ts';

export interface InstanceDisksDeps {
  readonly drivers: StorageDrivers;
  readonly records: RecordStore<PoolRecord>;
  readonly store: Pick<ImageStore, 'find'>;
  readonly offered?: Pick<OfferedDisks, 'find'>;
  readonly jobs: Jobs;
  readonly bases?: StandbyBases;
  readonly ids?: Pick<IdRangeAllocator, 'hold' | 'release'> | undefined;
  /** Whether a shared pool's volume has no owner. Other shared volumes are not listed, because most belong to other members. */
  readonly isOrphan?: (pool: string, volume: string) => boolean;
  /** Whether this member may break another's lock on the volume. */
  readonly isLockStale?: (volume: string, signal: AbortSignal) => Promise<boolean>;
  /** Whether the volume belongs to a TrashItem. */
  readonly isInTrash?: (volume: string, pool: string) => boolean;
  /** Frees space in the pool for a disk that did not fit. Returns false if it cannot. */
  readonly reclaim?: (pool: string, need: SpaceNeed, signal: AbortSignal) => Promise<boolean>;
  readonly readSpace?: InstanceDisks['readSpace'];
  /** Whether an Image has this digest. */
  readonly isImageKnown?: (digest: string) => boolean;
  /** False while the cluster has members that would leave `byteProgress` in a status. */
  readonly reportsBytes?: () => boolean;
  /** Called when a job of this volume has ended. */
  readonly onEnd?: (volume: string) => void;
  /** Called with the name of an unusable pool, so that it is reconciled and reports the cause. */
  readonly onTrouble?: (pool: string) => void;
  /** Stops the instances that use a volume whose storage client has exited, given the path of the volume's files. */
  readonly endUsers?: (path: string, signal: AbortSignal) => Promise<void>;
}

const removing = 'removing its disk';

const spareOf = (volume: string): string => `${volume}.spare`;

export function createInstanceDisks({
  drivers,
  records,
  store,
  offered,
  jobs,
  bases,
  ids,
  isOrphan,
  isLockStale,
  isInTrash = () => false,
  isImageKnown = () => true,
  readSpace = () => Promise.resolve(undefined),
  reclaim,
  reportsBytes = () => true,
  onEnd,
  onTrouble,
  endUsers,
}: InstanceDisksDeps): InstanceDisks {
  /** The description of the job that is replacing each volume. */
  const replacements = new Map<string, string>();

  /** The pool from which a volume's leftover copy was removed after a move, until `removeSpare` has reported the removal. */
  const removedSpares = new Map<string, string>();

  /** Receives a raw disk as a raw disk, even if this member does not know what the volume is for. */
  function withLayout({ disk, ...reception }: ReceiveVolumeRequest): ReceiveVolumeRequest {
    const { rawBytes: diskBytes } = reception.offer;
    const space = disk ?? (diskBytes === undefined ? undefined : { diskBytes });
    return space === undefined ? reception : { ...reception, disk: space };
  }

  async function placeOf(name: string): Promise<LocatedPool | undefined> {
    const record = await records.get(name);
    return record && locatePool(drivers, name, record);
  }

  async function requirePlace(pool: string): Promise<LocatedPool> {
    const place = await placeOf(pool);
    if (place === undefined)
      throw new HostError(
        'NotFound',
        `looking for a volume: this member has no pool ${pool}; "muster storage list" lists the pools`,
      );
    return place;
  }

  async function findOrigin(pool: string, from: DiskOrigin): Promise<RemoteOrigin | VolumeOrigin> {
    if (from.kind !== 'snapshot' || from.pool === pool) return from;
    const other = await requirePlace(from.pool);
    const source: VolumeSource = (call, signal, input) =>
      other.driver.send(
        other.pool,
        { volume: from.volume, call: toSnapshotCall(call, from.snapshot), input },
        signal,
      );
    return { kind: 'remote', open: () => ({ source, [Symbol.dispose]: () => undefined }) };
  }

  async function look(
    { driver, pool }: LocatedPool,
    signal: AbortSignal,
    freshness: ListingFreshness = 'recent',
  ): Promise<PoolObservation> {
    try {
      const observed = await driver.observe(pool, signal, freshness);
      const missing = explainMissingPool(pool, observed);
      // If the pool's disk is not mounted, its empty volume list does not mean that the volumes are gone.
      if (missing !== undefined) throw new HostError('Unavailable', missing);
      return observed;
    } catch (error) {
      onTrouble?.(pool.name);
      throw error;
    }
  }

  /**
   * Skips unreachable pools, so that one broken disk does not block the deletion of instances on other disks.
   * The pool agent triggers another reconcile when such a pool is back.
   */
  async function lookAround(names: readonly string[], signal: AbortSignal) {
    const looks = await Promise.allSettled(
      names.map(async (name) => {
        const place = await placeOf(name);
        return place && { ...place, observed: await look(place, signal) };
      }),
    );
    signal.throwIfAborted();
    const answers = looks.map((one) => (one.status === 'fulfilled' ? one.value : undefined));
    return {
      reached: answers.filter((answer) => answer !== undefined),
      isComplete: looks.every(({ status }) => status === 'fulfilled'),
    };
  }

  async function find(pool: string, volume: string, signal: AbortSignal): Promise<string | undefined> {
    const place = await placeOf(pool);
    if (place === undefined) return undefined;
    const { volumes } = await look(place, signal);
    const found = volumes.find(({ name }) => name === volume);
    if (found?.isDetached !== true) return found?.rootfs;
    const attach = () => apply(pool, { action: 'attachVolume', name: volume }, signal);
    await attach().catch(async (error: unknown) => {
      if (isHostError(error, 'InUse') && (await isLockStale?.(volume, signal)) === true)
        return apply(pool, { action: 'attachVolume', name: volume, isTakeover: true }, signal);
      if (found.isSevered !== true || !isHostError(error, 'Busy')) throw error;
      await endUsers?.(found.rootfs, signal);
      return attach();
    });
    return found.rootfs;
  }

  async function apply(
    name: string,
    step: StorageStep,
    signal: AbortSignal,
    report?: ReportProgress,
  ): Promise<void> {
    const { driver, pool } = await requirePlace(name);
    await driver.apply(pool, step, signal, report);
  }

  /** Repeats work that finds the pool full, for as long as the trash gives up space. */
  async function withSpace(
    place: LocatedPool,
    disk: { readonly sizeBytes?: number | undefined },
    signal: AbortSignal,
    work: () => Promise<void>,
  ): Promise<void> {
    await work().catch(async (error: unknown) => {
      const need = findSpaceNeed(place, error, disk.sizeBytes);
      if (need === undefined || (await reclaim?.(place.pool.name, need, signal)) !== true) throw error;
      await withSpace(place, disk, signal, work);
    });
  }

  async function removeCopy(pool: string, volume: string, signal: AbortSignal): Promise<void> {
    // Keeps the volume's ID range allocated: a driver releases it with the volume, but the copy in the
    // other pool has the same IDs.
    using _ = ids?.hold(volume);
    const place = await placeOf(pool);
    if (place === undefined) return;
    for (const step of planVolumeRemoval(volume, await look(place, signal))) await apply(pool, step, signal);
  }

  async function listSnapshots(
    pool: string,
    volume: string,
    signal: AbortSignal,
  ): Promise<readonly string[]> {
    const { snapshots } = await look(await requirePlace(pool), signal);
    return snapshots.flatMap((known) => (known.volume === volume ? known.snapshot : []));
  }

  async function listVolumes(signal: AbortSignal): Promise<readonly string[]> {
    const { reached } = await lookAround(await records.list(), signal);
    return reached.flatMap(({ driver, pool, observed }) =>
      (isSharedDriver(driver.name)
        ? listVolumesWithData(observed).filter((name) => isOrphan?.(pool.name, name) === true)
        : [...observed.volumes.map(({ name }) => name), ...(observed.inTransfer ?? [])]
      ).filter((name) => !isInTrash(name, pool.name)),
    );
  }

  return {
    gate: new InstanceStartLock(),
    find,
    takeOver: (pool, name, signal) => apply(pool, { action: 'attachVolume', name, isTakeover: true }, signal),
    async join(name, volume, signal) {
      const { driver, pool } = await requirePlace(name);
      if (driver.join === undefined)
        throw new HostError('NotSupported', `joining ${volume}: pool ${name} does not support live moves`);
      return driver.join(pool, volume, signal).catch((cause: unknown) => {
        // Retryable: the target of an earlier attempt will close the disk soon, or be considered gone.
        throw isHostError(cause, 'InUse')
          ? new HostError('Unavailable', `joining ${volume}`, { cause })
          : cause;
      });
    },
    detach: (pool, name, signal) => apply(pool, { action: 'detachVolume', name }, signal),
    findImage: (digest) => store.find(digest),
    findOffered: (uid) => offered?.find(uid),

    create(pool, volume, from, shape = {}) {
      const request = { on: volume, doing: creatingDiskMessage, wake: () => onEnd?.(volume) };
      return jobs.ensure(request, async (report, signal) => {
        const place = await requirePlace(pool);
        const origin = await findOrigin(pool, from);
        if (origin.kind === 'remote') {
          if ((await find(pool, volume, signal)) === undefined)
            await withSpace(place, shape, signal, () =>
              copyFromRemoteSnapshot(place, { ...shape, volume, open: origin.open }, signal, report),
            );
          return;
        }
        const wanted = { name: volume, from: origin, ...shape };
        await withSpace(place, shape, signal, () =>
          createWhole(wanted, (one) =>
            place.driver.apply(place.pool, { action: 'createVolume', volume: one }, signal, report),
          ),
        );
      });
    },

    async receive(pool, reception, signal, report) {
      const place = await requirePlace(pool);
      const whole = { bases: (await bases?.list(pool, reception.volume)) ?? [], ...withLayout(reception) };
      await withSpace(place, reception, signal, () =>
        place.driver.receive(place.pool, whole, signal, report),
      );
    },

    copyToPool(volume, { from, to, ...size }, { after, ...request }) {
      removedSpares.delete(volume);
      if (!jobs.isBusy(volume)) replacements.set(volume, request.doing);
      return jobs.ensure({ on: volume, ...request }, async (report, signal) => {
        const origin = await requirePlace(from);
        const place = await requirePlace(to);
        const source: VolumeSource = (call, until, input) =>
          origin.driver.send(origin.pool, { volume, call, input }, until);
        const tag = receiverTagOf(volume);
        const reception = { volume, source, tag, offer: await readOffer(source, signal), ...size };
        try {
          await place.driver.receive(
            place.pool,
            withLayout({ ...reception, isChanging: false }),
            signal,
            report,
          );
        } catch (error) {
          await removeCopy(to, volume, signal);
          throw error;
        } finally {
          await endTransfer(source, tag);
        }
        await after?.();
      });
    },

    removeSpare(volume, pool, wake) {
      const isRemoved = removedSpares.get(volume) === pool;
      removedSpares.delete(volume);
      if (isRemoved) return undefined;
      const request = { on: spareOf(volume), doing: `removing its copy in pool ${pool}`, wake };
      return jobs.ensure(request, async (_report, signal) => {
        await removeCopy(pool, volume, signal);
        removedSpares.set(volume, pool);
      });
    },

    isRemovingSpare: (volume) => jobs.isBusy(spareOf(volume)),

    isBusy: (volume) => jobs.isBusy(volume),

    async limit(pool, volume, sizeBytes, signal) {
      const size = sizeBytes === undefined ? {} : { sizeBytes };
      await apply(pool, { action: 'limitVolume', name: volume, ...size }, signal);
    },

    async ensureSpace(name, volume, capacity, signal) {
      if (capacity === undefined) return;
      const { driver, pool } = await requirePlace(name);
      await driver.ensureSpace?.(pool, volume, capacity, signal);
    },

    grow: (pool, name, sizeBytes, signal) => apply(pool, { action: 'growDisk', name, sizeBytes }, signal),

    readSpace,
    listSnapshots,
    hasSnapshot: async (pool, { volume, snapshot }, signal) =>
      (await listSnapshots(pool, volume, signal)).includes(snapshot),

    changeSnapshot(pool, step, { after, around = (work) => work(), sizeBytes, ...request }) {
      const isReplacement = step.action === 'restoreSnapshot' || step.action === 'rebuildVolume';
      if (isReplacement && !jobs.isBusy(step.volume)) replacements.set(step.volume, request.doing);
      return jobs.ensure({ on: step.volume, ...request }, async (report, signal) => {
        const place = await requirePlace(pool);
        const work = (): Promise<void> => place.driver.apply(place.pool, step, signal, report);
        await around(isReplacement ? () => withSpace(place, { sizeBytes }, signal, work) : work, signal);
        await after?.();
      });
    },

    takeSnapshots([on = '', ...alsoOn], request, work) {
      return jobs.ensure({ on, alsoOn, ...request }, (report, signal) =>
        work(
          (pool, snapshot, writers) =>
            apply(pool, { action: 'createSnapshot', ...snapshot, writers }, signal, report),
          signal,
        ),
      );
    },

    findReplacement(volume) {
      const doing = replacements.get(volume);
      const progress =
        doing !== undefined && jobs.isBusy(volume) ? jobs.find({ on: volume, doing }) : undefined;
      if (progress === undefined) replacements.delete(volume);
      return progress;
    },

    giveUp: (volume) => jobs.cancel(volume),

    findProgress: (volume, doing) => (jobs.isBusy(volume) ? jobs.find({ on: volume, doing }) : undefined),

    findBytes: (volume) => (reportsBytes() ? jobs.findBytes(volume) : undefined),

    isAtWork: (volume, doing) => jobs.find({ on: volume, doing }) !== undefined,

    async packSnapshot(name, snapshot, signal, packing) {
      const { driver, pool } = await requirePlace(name);
      if (driver.pack !== undefined) return driver.pack(pool, snapshot, signal, packing);
      throw new HostError('NotSupported', `packing a snapshot: pool ${name} has no files to pack`);
    },

    has: async (pool, volume, signal) =>
      (await look(await requirePlace(pool), signal)).volumes.some(({ name }) => name === volume),

    list: async (pool, signal, freshness) =>
      (await look(await requirePlace(pool), signal, freshness)).volumes.map(({ name }) => name),

    async locate(volume, signal) {
      const { reached } = await lookAround(await records.list(), signal);
      return reached.find(({ observed }) => observed.volumes.some(({ name }) => name === volume))?.pool.name;
    },

    async measure(name, signal) {
      const { driver, pool } = await requirePlace(name);
      return driver.measure(pool, signal);
    },

    async measureVolume(name, volume, signal) {
      const { driver, pool } = await requirePlace(name);
      return driver.measureVolume(pool, volume, signal);
    },

    async releaseSpace(pool, signal) {
      // A restored disk shares all its data with the cached copy of its staged Image.
      const { images } = await look(await requirePlace(pool), signal);
      for (const digest of images.filter((one) => !isImageKnown(one)))
        await apply(pool, { action: 'deleteImage', digest }, signal);
      await apply(pool, { action: 'releaseSpace' }, signal);
    },

    isShared: async (pool) => isSharedDriver((await records.get(pool))?.driver ?? 'dir'),

    async isPoolMade(pool) {
      const record = await records.get(pool);
      return record !== undefined && record.isBeingMade !== true;
    },

    async remove(
      volume,
      poolName,
      signal,
      { isForAll, isUnusedByOtherMembers, isPurge } = { isForAll: false },
    ) {
      const removal = { on: volume, doing: removing, wake: () => onEnd?.(volume) };
      // Check for a removal job first, because a volume disappears from its pool before all of its data is removed.
      if (jobs.find(removal) !== undefined) return 'UnderWay';
      await jobs.cancel(volume);
      await jobs.cancel(spareOf(volume));
      replacements.delete(volume);
      removedSpares.delete(volume);
      const names = poolName === undefined ? await records.list() : [poolName];
      const { reached, isComplete } = await lookAround(names, signal);
      const shared = reached.filter(({ driver }) => isSharedDriver(driver.name));
      for (const { pool } of shared) await apply(pool.name, { action: 'detachVolume', name: volume }, signal);
      const kept = reached.filter(({ pool }) => isPurge !== true && isInTrash(volume, pool.name));
      const work = reached
        .filter((place) => (isForAll || !shared.includes(place)) && !kept.includes(place))
        .flatMap(({ driver, pool, observed }) =>
          planVolumeRemoval(volume, observed).map((step) => ({ driver, pool, step })),
        );
      // The volume's IDs are allocated before its creation and released after its removal, so a crash can leave them behind.
      if (work.length === 0 && isComplete && kept.length === 0) await ids?.release(volume);
      const isLeft =
        !isComplete && (isPurge === true || poolName === undefined || !isInTrash(volume, poolName));
      if (work.length === 0) return isLeft ? 'Unreachable' : 'Done';
      // Keep the ID range reserved if a disk in the trash remains, because it has the same IDs as its copy in another
      // pool.
      const isHeld = kept.length > 0;
      jobs.ensure(removal, async (_report, until) => {
        using _ = isHeld ? ids?.hold(volume) : undefined;
        for (const { driver, pool, step } of work) {
          // A base only saves time, so it must not keep a disk from being removed.
          for (const keeping of (await bases?.planKeeping(pool.name, volume)) ?? [])
            await driver.apply(pool, keeping, until).catch(() => undefined);
          await driver.apply(pool, step, until).catch(async (error: unknown) => {
            if (isUnusedByOtherMembers !== true || !isHostError(error, 'InUse')) throw error;
            await driver.apply(pool, { action: 'attachVolume', name: volume, isTakeover: true }, until);
            await driver.apply(pool, step, until);
          });
        }
      });
      return 'UnderWay';
    },

    async listOf(hostName, signal) {
      return (await listVolumes(signal)).filter((name) => ownerOfVolume(name) === hostName);
    },

    async listOwners(signal) {
      return [...new Set((await listVolumes(signal)).map(ownerOfVolume))];
    },
  };
}
