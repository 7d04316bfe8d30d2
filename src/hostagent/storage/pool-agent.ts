import { mayTearDown } from '../../api/pending-deletion.ts';
import { usesManagedCeph } from '../../api/storage/ceph.ts';
import { storagePools as resource } from '../../api/generated/resources.ts';
import type { StoragePool, StoragePoolStatusMember } from '../../api/generated/storage-pool.ts';
import { formatNfsExport } from '../../api/storage/format-nfs-export.ts';
import { isSharedDriver } from '../../api/storage/is-shared-driver.ts';
import { parseBytes } from '../../api/formats/quantity.ts';
import { findPoolSize } from '../../api/storage/pool-size.ts';
import { describeError } from '../../base/describe-error.ts';
import type { Informer } from '../../runtime/informer.ts';
import { withManagedConfig } from './ceph/format-config.ts';
import { uidOf, type AgentTools, type Reconcile } from '../shared/agent-tools.ts';
import { HostError, isHostError } from '../exec/host-error.ts';
import { createMemberPartAgent } from '../shared/member-part-agent.ts';
import type { RecordStore } from '../shared/record-store.ts';
import type { PoolObservation, PoolRef, PoolSettings, PoolUsage, StorageDriver } from './driver.ts';
import { locatePool, type LocatedPool, type StorageDrivers } from './locate-pool.ts';
import { reportHealth, type HealthDeps } from './health/report-health.ts';
import { explainUnavailable, refuseLockedPool } from './locked-pool.ts';
import { explainMissingPool, listVolumesWithData, planPool } from './plan.ts';
import { findOrphans } from './shared/find-orphans.ts';
import { findPoolRole, deletionAwaitsOtherMembers } from './shared/pool-role.ts';
import { requireUniqueHostname } from './shared/require-unique-hostname.ts';
import type { HostPathSymlinkGuard } from '../shared/host-paths.ts';
import { requireSymlinkSafeSource, isPoolSourceSafeToModify } from './require-symlink-safe-source.ts';
import { computeTrashBytesToFree } from './shortage.ts';

/** This host's record of a pool. Its source does not change with the object. */
export interface PoolRecord extends Omit<PoolRef, 'name'> {
  readonly driver: StorageDriver['name'];
  /** Set until the pool is created. Once it is cleared, an absent pool is reported as missing and never recreated. */
  readonly isBeingMade?: true;
  /** The last size that was applied. */
  readonly sizeBytes?: number | undefined;
}

type EndingPool = PoolRecord & { readonly isForAll?: boolean };

export interface PoolAgentDeps extends AgentTools, HealthDeps {
  readonly drivers: StorageDrivers;
  readonly records: RecordStore<PoolRecord>;
  readonly pools: Informer<StoragePool>;
  /** Absent where storage is simulated. */
  readonly paths?: HostPathSymlinkGuard | undefined;
  /** The location of pools without a source. */
  readonly defaultDirectory: string;
  /** The managed Ceph cluster. */
  readonly ceph: { readonly configFile: string; readonly isReady: () => boolean };
  /** Called with a pool's volumes at each reconcile, as a returning disk may hold orphans. Shared pools pass only those. */
  readonly onVolumes: (pool: string, names: readonly string[]) => void;
  /** Called at each reconcile for each volume whose client process has exited, so that its owner reattaches it. */
  readonly onSevered?: (volume: string) => void;
  /** Whether this host still has the image. If not, its unpacked copy is no longer needed. */
  readonly hasImage: (digest: string) => Promise<boolean>;
  /** Like `hasImage`, for the whole cluster and shared pools. */
  readonly isImageKnown: (digest: string) => boolean;
}

/**
 * Creates this member's part of each pool. Deletion needs no check for users, because a driver refuses to
 * delete a pool with volumes.
 */
export function createPoolAgent(deps: PoolAgentDeps): Reconcile {
  /** The UIDs of the pools that this process has seen open. */
  const opened = new Set<string>();
  return createMemberPartAgent(deps, {
    resource,
    informer: deps.pools,
    records: deps.records,
    isUsedHere: (stored) => deletionAwaitsOtherMembers(stored, deps.memberName),
    create: (stored, record, signal) => reconcilePool({ ...deps, opened }, stored, record, signal),
    async tearDown(name, record, signal) {
      if (!isSharedDriver(record.driver) && record.isBeingMade !== true)
        await refuseLockedPool(deps.encryption, { ...record, name }, signal);
      if (
        !(await isPoolSourceSafeToModify(deps.paths, locatePool(deps.drivers, name, record), record, signal))
      )
        return deps.paths?.releasePool(name);
      const stored = deps.pools.get(name);
      const isCurrent = stored?.metadata.uid === record.uid;
      // A member that has become a witness only closes a shared pool, which the others go on using.
      const isLeaving = isCurrent && !mayTearDown(stored);
      if (isSharedDriver(record.driver) && record.isBeingMade !== true && !isLeaving)
        await requireEmpty(locatePool(deps.drivers, name, record), signal);
      const isForAll = isCurrent && !isLeaving && findPoolRole(stored, deps.memberName) === 'keeper';
      // A pool's settings are immutable, so one that failed because of them must be deletable even if its cleanup fails.
      if (isSharedDriver(record.driver) && record.isBeingMade === true && stored?.status?.made !== true)
        await giveUpPlace(deps, name, { ...record, isForAll }, signal);
      else await tearDownPool(deps.drivers, name, { ...record, isForAll }, signal);
      await deps.paths?.releasePool(name);
      opened.delete(record.uid);
    },
  });
}

/** Throws if the pool has volumes. Closing a pool does not check that, and would take the disks from orphaned instances. */
async function requireEmpty({ driver, pool }: LocatedPool, signal: AbortSignal): Promise<void> {
  const [volume] = listVolumesWithData(await driver.observe(pool, signal));
  if (volume !== undefined) throw new HostError('InUse', `deleting pool ${pool.name}: it contains ${volume}`);
}

/** If the pool's disk is absent, only the record is left to remove. A shared pool is only closed, unless `isForAll` is set. */
export async function tearDownPool(
  drivers: StorageDrivers,
  name: string,
  { isForAll = false, ...record }: EndingPool,
  signal: AbortSignal,
): Promise<void> {
  const { driver, pool } = locatePool(drivers, name, record);
  await driver.apply(
    pool,
    { action: isSharedDriver(driver.name) && !isForAll ? 'closePool' : 'deletePool' },
    signal,
  );
}

async function reconcilePool(
  deps: PoolAgentDeps & { readonly opened: Set<string> },
  stored: StoragePool,
  known: PoolRecord | undefined,
  signal: AbortSignal,
): Promise<StoragePoolStatusMember> {
  const { drivers, memberName, records } = deps;
  const { name } = stored.metadata;
  const uid = uidOf(stored);
  const driver = findDriver(drivers, stored);
  const wanted = findWantedSource(stored, memberName);
  const isKnown = known !== undefined && known.isBeingMade !== true;
  const isMade = isKnown || stored.status?.made === true;
  const awaited = isMade ? undefined : findAwaited(deps, stored);
  if (awaited !== undefined) return { name: memberName, state: 'Pending', message: `waits ${awaited}` };
  const source = isKnown ? known.source : (wanted ?? driver.defaultSource(deps.defaultDirectory, name));
  const record = { uid, driver: driver.name, source, settings: settingsOf(stored, deps), member: memberName };
  const { pool } = locatePool(drivers, name, record);
  const size = sizeOf(stored, memberName);
  const drift = { wasClosed: false };
  const beforeOpen = (): Promise<void> => {
    drift.wasClosed = deps.opened.has(uid);
    return requireUniqueHostname(deps, stored, isKnown, signal);
  };
  if (!isKnown) {
    if (!isSharedDriver(driver.name)) await refuseLockedPool(deps.encryption, pool, signal);
    await beforeOpen();
    if (
      known !== undefined &&
      known.source !== source &&
      (await isPoolSourceSafeToModify(deps.paths, locatePool(drivers, name, known), known, signal))
    )
      await giveUpPlace(deps, name, known, signal);
    // Recorded before the first step, so that a crash cannot leave an untracked directory.
    await records.put(name, { ...record, isBeingMade: true });
  }
  const { usage: measured, ...observed } = await converge(
    deps,
    driver,
    { pool, isMade, isKnown, beforeOpen, ...size },
    signal,
  );
  if (drift.wasClosed)
    deps.events.record(
      stored,
      'Warning',
      'Repaired',
      `member ${memberName} had lost the pool's mount, which is restored`,
    );
  deps.opened.add(uid);
  const had = known ?? (observed.exists ? {} : size);
  const { sizeBytes, usage = measured, ...ofSize } = await resize({ driver, pool }, had, size, signal);
  const sized = { ...record, sizeBytes };
  if (JSON.stringify(known) !== JSON.stringify(sized)) await records.put(name, sized);
  await collectGarbage(deps, stored, { driver, pool, ...observed }, signal);
  const told = stored.status?.members?.find((part) => part.name === memberName);
  return {
    name: memberName,
    state: 'Created',
    source,
    ...roundUsage(usage, told),
    ...(await reportHealth(deps, stored, usage, signal)),
    ...ofSize,
    ...describeMoved(source, wanted),
  };
}

function findWantedSource({ spec: { members, nfs } }: StoragePool, memberName: string): string | undefined {
  return nfs === undefined ? members?.find(({ name }) => name === memberName)?.source : formatNfsExport(nfs);
}

function findAwaited({ ceph, memberName }: PoolAgentDeps, stored: StoragePool): string | undefined {
  const { members = [], waitsForEntries = false } = stored.spec;
  if (waitsForEntries && members.every(({ name }) => name !== memberName))
    return 'for its entry in spec.members, which "muster cloud add" writes';
  if (usesManagedCeph(stored) && !ceph.isReady()) return 'until the CephCluster is ready';
  return findPoolRole(stored, memberName) === 'guest' ? 'until another member has created it' : undefined;
}

/** A pool that cannot be resized keeps working, and reports the error in its message. */
async function resize(
  { driver, pool }: LocatedPool,
  had: Pick<PoolRecord, 'sizeBytes'>,
  { sizeBytes }: Pick<WantedPool, 'sizeBytes'>,
  signal: AbortSignal,
): Promise<Pick<PoolRecord, 'sizeBytes'> & { readonly usage?: PoolUsage; readonly message?: string }> {
  if (sizeBytes === undefined || sizeBytes === had.sizeBytes) return { sizeBytes };
  try {
    await driver.grow?.(pool, sizeBytes, signal);
    return { sizeBytes, usage: await driver.measure(pool, signal) };
  } catch (error) {
    signal.throwIfAborted();
    return { message: describeError(error) };
  }
}

async function collectGarbage(
  deps: PoolAgentDeps,
  stored: StoragePool,
  { driver, pool, ...observed }: LocatedPool & PoolObservation,
  signal: AbortSignal,
): Promise<void> {
  for (const { name, isSevered } of observed.volumes) if (isSevered === true) deps.onSevered?.(name);
  const duty = findPoolRole(stored, deps.memberName);
  const names = duty === 'guest' ? [] : observed.volumes.map(({ name }) => name);
  deps.onVolumes(
    pool.name,
    duty === 'keeper' ? await findOrphans(deps, listVolumesWithData(observed), signal) : names,
  );
  if (duty === 'guest') return;
  for (const digest of observed.images) {
    const isWanted = duty === 'keeper' ? deps.isImageKnown(digest) : await deps.hasImage(digest);
    if (!isWanted) await driver.apply(pool, { action: 'deleteImage', digest }, signal);
  }
}

/** Cleans up a location where the creation failed. Errors are only logged: at most an empty directory or OSD pool remains. */
async function giveUpPlace(
  { drivers, logger }: PoolAgentDeps,
  name: string,
  record: EndingPool,
  signal: AbortSignal,
): Promise<void> {
  try {
    await tearDownPool(drivers, name, record, signal);
  } catch (error) {
    signal.throwIfAborted();
    logger.warn({ err: error, pool: name, source: record.source }, 'cannot remove a partly created pool');
  }
}

interface WantedPool {
  /** Whether this member has created its part of the pool. */
  readonly isKnown: boolean;
  readonly pool: PoolRef;
  readonly isMade: boolean;
  /** Throws if this member must not open the pool. */
  readonly beforeOpen: () => Promise<void>;
  /** The size of a loop file that is created for the pool. */
  readonly sizeBytes?: number;
}

async function converge(
  { encryption, logger, paths }: PoolAgentDeps,
  driver: StorageDriver,
  { pool, isMade, isKnown, beforeOpen, ...desired }: WantedPool,
  signal: AbortSignal,
): Promise<PoolObservation & { readonly usage: PoolUsage }> {
  try {
    await requireSymlinkSafeSource(paths, { driver, pool }, !isKnown, signal);
    const observed = await (isMade
      ? findMade({ driver, pool }, beforeOpen, signal)
      : driver.observe(pool, signal));
    const faults: string[] = [];
    for (const step of planPool(observed, desired)) {
      await driver.apply(pool, step, signal).catch((error: unknown) => {
        if (step.action !== 'removeLeftovers' || signal.aborted || isHostError(error, 'Timeout')) throw error;
        logger.warn({ err: error, pool: pool.name }, 'cannot remove leftovers from a pool');
        faults.push('a partly created or deleted volume cannot be removed; see the log of musterd');
      });
    }
    const { health, ...usage } = await driver.measure(pool, signal);
    return {
      ...observed,
      usage: { ...usage, health: { ...health, faults: [...(health?.faults ?? []), ...faults] } },
    };
  } catch (error) {
    signal.throwIfAborted();
    throw isMade ? await explainUnavailable(encryption, { driver, pool }, error, signal) : error;
  }
}

/** The backing storage may have to be mounted first, as after a boot of the host. */
async function findMade(
  { driver, pool }: LocatedPool,
  beforeOpen: WantedPool['beforeOpen'],
  signal: AbortSignal,
): Promise<PoolObservation> {
  const found = await driver.observe(pool, signal);
  if (found.exists) return found;
  await beforeOpen();
  await driver.apply(pool, { action: 'openPool' }, signal);
  const opened = await driver.observe(pool, signal);
  const missing = explainMissingPool(pool, opened);
  if (missing !== undefined) throw new HostError('Unavailable', missing);
  return opened;
}

function sizeOf({ spec }: StoragePool, memberName: string): Pick<WantedPool, 'sizeBytes'> {
  const size = findPoolSize(spec, memberName);
  return size === undefined ? {} : { sizeBytes: parseBytes(size) };
}

function describeMoved(source: string, wanted: string | undefined): Pick<StoragePoolStatusMember, 'message'> {
  if (wanted === undefined || wanted === source) return {};
  return { message: `stays at ${source}: an existing pool cannot be moved to ${wanted}` };
}

/** Usage changes constantly, so only a change of at least 1% of the capacity is worth a write. */
function roundUsage(
  usage: PoolUsage,
  told: StoragePoolStatusMember | undefined,
): Pick<StoragePoolStatusMember, 'shortOfSpace' | 'totalBytes' | 'usedBytes'> {
  const { totalBytes, usedBytes } = usage;
  const before = told?.usedBytes;
  const isClose = before !== undefined && Math.abs(before - usedBytes) < totalBytes / 100;
  return {
    totalBytes,
    usedBytes: isClose ? before : usedBytes,
    ...(computeTrashBytesToFree(usage) > 0 && { shortOfSpace: true }),
  };
}

function settingsOf(stored: StoragePool, { ceph: { configFile }, memberName }: PoolAgentDeps): PoolSettings {
  const { spec } = stored;
  const { btrfs, lvm, nfs, rsyncKiBPerSecond, takeOver, volumeSize, zfs } = spec;
  // A missing source is probably a disk that is not mounted. Muster creates only its own default location.
  const isNamed = findWantedSource(stored, memberName) !== undefined;
  const dir = {
    ...spec.dir,
    requiresSource: isNamed && spec.driver === 'dir' && spec.dir?.requiresSource !== false,
  };
  const ceph = withManagedConfig(spec.ceph, configFile);
  const cephfs = withManagedConfig(spec.cephfs, configFile);
  return { btrfs, ceph, cephfs, dir, lvm, nfs, rsyncKiBPerSecond, takeOver, volumeSize, zfs };
}

function findDriver(drivers: StorageDrivers, { metadata, spec }: StoragePool): StorageDriver {
  const driver = Object.values(drivers).find(({ name }) => name === spec.driver);
  if (driver !== undefined) return driver;
  throw new HostError(
    'NotSupported',
    `creating pool ${metadata.name}: this member has no driver ${spec.driver}`,
  );
}
