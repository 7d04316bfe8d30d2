import type { Instance } from '../../api/generated/instance.ts';
import { instances as resource } from '../../api/generated/resources.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { isHealedFromStandbySince } from '../../api/healing/run-lease.ts';
import { readLiveLimits } from '../../api/placement/live-move.ts';
import { enterPhase } from '../../api/placement/move-phases.ts';
import {
  findUnchangedSharedPool,
  liveMoveSharesDisks,
  listIncomingVolumes,
  type Move,
} from '../../api/placement/move.ts';
import { keyOf } from '../../api/resource.ts';
import type { WorkResult } from '../../runtime/work-queue.ts';
import { commitStatus, uidOf } from '../shared/agent-tools.ts';
import { HostError } from '../exec/host-error.ts';
import { rootSizeOf, requiredVmSpaceOf } from '../instance/disk/root-size.ts';
import {
  toRecordedInstance,
  type DiskRecord,
  type FoundRecord,
  type InstanceRecord,
  type LiveMigratedDisks,
} from '../storage/instance-records.ts';
import type { PickTools, PickInformers } from '../instance/instance-tools.ts';
import { hostNameOf, volumeName } from '../shared/instance-names.ts';
import { resolveInstance, type InstanceParts } from '../instance/spec/resolve-instance.ts';
import { createReferenceLookup, type ReferenceLookupDeps } from '../instance/spec/create-reference-lookup.ts';
import { listInstanceIds } from '../instance/strays/list-instance-ids.ts';
import type { StrayList } from '../instance/strays/stray-list.ts';
import type { ReportProgress } from '../shared/jobs.ts';
import type { OpenRemoteSource } from '../instance/disk/remote-source.ts';
import { endTransfer, receiverTagOf } from '../storage/transfer/volume-transfer.ts';
import type { Trash } from '../trash/trash.ts';
import type { VolumeCopies } from './volume-copies.ts';
import type { CopyPass, IncomingMoveJobs } from '../shared/arrivals.ts';
import { withLiveMigratedVolumes } from './joined-disks.ts';
import { readMoveOffer } from './read-move-offer.ts';
import {
  deleteVmOfEarlierAttempt,
  receiveLive,
  requireSecretsAndConfigMaps,
  type ReceiveLiveDeps,
} from './receive-live.ts';
import { repeatPrecopyPasses } from './repeat-passes.ts';
import { recordSpareDiskClaim, removeCopy, type RemoveCopyDeps } from './spare-disk.ts';
import { shouldRun } from '../../api/instance/should-run.ts';

export type IncomingMoveDeps = ReceiveLiveDeps &
  RemoveCopyDeps &
  ReferenceLookupDeps &
  PickTools<'events' | 'wake'> &
  PickInformers<'instances'> & {
    readonly arrivals: IncomingMoveJobs;
    readonly openRemoteSource: OpenRemoteSource;
    readonly strays: StrayList;
    readonly trash: Pick<Trash, 'takesStrays'>;
    readonly volumeCopies: Pick<VolumeCopies, 'join' | 'receive'>;
  };

const progressRecheckMs = 1_000;
const strayWaitMs = 20_000;

interface Arriving {
  readonly stored: Instance;
  readonly hostName: string;
  readonly from: string;
  readonly isLast: boolean;
}

/**
 * The target's part of a move: copies the disk of an instance that is still placed on another member, and reports progress.
 */
export async function reconcileIncomingMove(
  deps: IncomingMoveDeps,
  stored: Instance,
  signal: AbortSignal,
): Promise<WorkResult | undefined> {
  const { arrivals, events, memberName } = deps;
  const move = stored.status?.move;
  if (move?.phase !== 'Copying' && move?.phase !== 'Finishing') {
    await arrivals.pause(keyOf(stored));
    return undefined;
  }
  const { phase } = move;
  const pass = describePass(deps, stored, move);
  const { kind, message, byteProgress } = await arrivals.ensure(keyOf(stored), pass);
  const failure = `member ${memberName}: ${message ?? ''}`;
  const next = {
    working: () => ({ ...enterPhase('target', move, phase, message), byteProgress }),
    done: () => enterPhase('target', move, pass.isLast ? 'Copied' : 'Stopping'),
    failed: () => enterPhase('target', move, 'Failed', failure),
  };
  await commitStatus(deps, resource, stored, { move: next[kind]() }, signal);
  if (kind === 'failed') events.record(stored, 'Warning', 'MoveFailed', `cannot move to ${failure}`);
  return kind === 'working' ? { recheckMs: progressRecheckMs } : undefined;
}

function describePass(
  deps: IncomingMoveDeps,
  stored: Instance,
  { from = '', attempt = '', phase = 'Pending' }: Move,
): CopyPass {
  const hostName = hostNameOf(stored);
  const isLast = phase === 'Finishing';
  const isShared = findUnchangedSharedPool(stored) !== undefined;
  return {
    id: `${attempt} ${phase}`,
    namespace: stored.metadata.namespace ?? '',
    isLast,
    isLive: stored.status?.move?.live === true,
    work(report, signal) {
      const pass = () =>
        (isShared ? makeWay : copy)(deps, { stored, hostName, from, isLast }, report, signal);
      const isChanging = !isLast && stored.status?.pid !== undefined && stored.status.move?.live !== true;
      return isChanging ? repeatPrecopyPasses(deps.clock, pass) : pass();
    },
    wake: () => deps.wake(hostName),
    async end() {
      // After a handover there is no need to end the transfer, because the source deletes all of its data anyway.
      if (isShared || deps.informers.instances.get(keyOf(stored)) !== undefined) return;
      using remote = deps.openRemoteSource(from, resource, stored);
      await endTransfer(remote.source, receiverTagOf(deps.memberName));
    },
  };
}

/** Prepares for an instance whose root disk stays in its shared pool, and is not written here before the handover. */
async function makeWay(
  deps: IncomingMoveDeps,
  arriving: Arriving,
  report: ReportProgress,
  signal: AbortSignal,
): Promise<void> {
  const { stored, isLast } = arriving;
  await requireParts(deps, stored);
  await ensureSpace(deps, arriving, signal);
  await deps.volumeCopies.receive({ carrier: stored, isLast, report }, signal);
  if (stored.status?.move?.live !== true) return;
  const pool = findUnchangedSharedPool(stored) ?? '';
  await remember(deps, arriving, { pool, isMade: false });
  const rootfs = await deps.disks.join(pool, volumeName(arriving.hostName, uidOf(stored)), signal);
  const joined = await receiveRunning(deps, { ...arriving, rootfs }, report, signal);
  const { imageDigest, restored, rebuilt } = stored.status;
  await remember(deps, arriving, { pool, isMade: true, imageDigest, restored, rebuilt, joined });
}

/** Receives the running VM. Returns the shared disks that it has joined, if any. */
async function receiveRunning(
  deps: IncomingMoveDeps,
  { stored, hostName, from, rootfs: joinedRootfs }: Arriving & { readonly rootfs?: string },
  report: ReportProgress,
  signal: AbortSignal,
): Promise<LiveMigratedDisks | undefined> {
  const volumes = await deps.volumeCopies.join(stored, signal);
  const parts = await requireParts(deps, stored, volumes);
  using remote = deps.openRemoteSource(from, resource, stored);
  const rootfs = await receiveLive(
    deps,
    { stored, hostName, volume: volumeName(hostName, uidOf(stored)), parts, rootfs: joinedRootfs },
    { open: remote.machine(readLiveLimits(parts.migration)), report },
    signal,
  );
  const attempt = stored.status?.move?.attempt ?? '';
  return liveMoveSharesDisks(stored) ? { attempt, atMs: deps.clock.now(), rootfs, volumes } : undefined;
}

function remember(
  { records }: IncomingMoveDeps,
  { stored, hostName }: Arriving,
  disk: DiskRecord,
): Promise<void> {
  return records.put(
    { uid: uidOf(stored), object: toRecordedInstance(stored), disk, move: 'arriving' },
    hostName,
  );
}

async function copy(
  deps: IncomingMoveDeps,
  arriving: Arriving,
  report: ReportProgress,
  signal: AbortSignal,
): Promise<void> {
  const { disks, memberName, records } = deps;
  const { stored, hostName, from, isLast } = arriving;
  const volume = volumeName(hostName, uidOf(stored));
  const parts = await requireParts(deps, stored);
  const pool = parts.pool.metadata.name;
  const isShared = await disks.isShared(pool);
  requirePlanned(stored, pool, isShared);
  using remote = deps.openRemoteSource(from, resource, stored);
  const { source } = remote;
  // Ask the source first, so that a copy from an earlier move is discarded only once the source has shown that it has the
  // disk.
  const offer = await readMoveOffer(deps, stored, source, signal);
  if (!isBegunIn(pool, await records.get(volume))) await ensureSpace(deps, arriving, signal);
  await remember(deps, arriving, { pool, isMade: false });
  if (isShared) await recordSpareDiskClaim(deps, stored, pool, signal);
  await deleteVmOfEarlierAttempt(deps, hostName, signal);
  const isLive = stored.status?.move?.live === true;
  await disks.receive(
    pool,
    {
      volume,
      source,
      offer,
      tag: receiverTagOf(memberName),
      isChanging: !isLast,
      keepsBase: stored.spec.standby !== undefined,
      isLeftOut: isLive,
      isLimited: parts.rootBytes !== undefined,
      sizeBytes: rootSizeOf(parts),
      disk: requiredVmSpaceOf(parts),
    },
    signal,
    report,
  );
  await deps.volumeCopies.receive({ carrier: stored, isLast, report }, signal);
  if (!isLast) return;
  const joined = isLive ? await receiveRunning(deps, arriving, report, signal) : undefined;
  if (parts.rootBytes !== undefined) await disks.limit(pool, volume, parts.rootBytes, signal);
  const { imageDigest, restored, rebuilt } = stored.status ?? {};
  const disk = { pool, isMade: true, sizeBytes: parts.rootBytes, imageDigest, restored, rebuilt, joined };
  await remember(deps, arriving, disk);
}

/** Throws if the instance could not start here, so that this is detected before it is stopped on the source. */
async function requireParts(
  deps: IncomingMoveDeps,
  stored: Instance,
  joined?: readonly StorageVolume[],
): Promise<InstanceParts> {
  const comingVolumes = joined === undefined ? listIncomingVolumes(stored.status?.move) : [];
  const world = withLiveMigratedVolumes(createReferenceLookup(deps, stored.metadata), joined);
  const resolution = resolveInstance(stored, { ...world, comingVolumes });
  if (resolution.kind === 'blocked') throw new HostError('Unavailable', resolution.message);
  if (resolution.parts.isProtectedFromStart && shouldRun(stored)) {
    throw new HostError('NotSupported', 'security.protectedFromStart would prevent it from starting again');
  }
  // Only a running instance needs its Secrets here. One that is already waiting for a Secret loses nothing by the move.
  if (stored.status?.pid !== undefined) await requireSecretsAndConfigMaps(deps, stored);
  return resolution.parts;
}

/** Throws if the root disk's pool is not the one that the move planned, as when a profile's change reached only one side. */
function requirePlanned({ status }: Instance, pool: string, isShared: boolean): void {
  if ((isShared || status?.sharedPool !== undefined ? pool : undefined) !== status?.move?.pool)
    throw new HostError(
      'Unavailable',
      `its root disk now names pool ${pool}, which is not the target of this move`,
    );
}

function isBegunIn(pool: string, record: FoundRecord | undefined): boolean {
  return (
    typeof record === 'object' &&
    record.move === 'arriving' &&
    record.disk?.pool === pool &&
    record.isDeleted !== true
  );
}

/** Removes this host's earlier copies of the instance. Throws if one may be the only copy of its data. */
async function ensureSpace(
  deps: IncomingMoveDeps,
  { stored, hostName }: Arriving,
  signal: AbortSignal,
): Promise<void> {
  await awaitTrashedStray(deps, { stored, hostName }, signal);
  for (const id of await listInstanceIds(deps, hostName, signal)) {
    const record = await deps.records.get(id);
    if (typeof record !== 'object' || !isSpare(record, stored)) {
      throw new HostError('InUse', 'it has a stray instance with this name; see "muster stray list"');
    }
    for (;;) {
      const waitMs = await removeCopy(deps, hostName, { ...record, isDeletedForAll: false }, signal);
      if (waitMs === undefined) break;
      await deps.clock.sleep(waitMs, signal);
    }
  }
  deps.strays.set(hostName, []);
}

/** A pinned instance moves back as soon as its member has returned, which may be just before its former disk is in the trash. */
async function awaitTrashedStray(
  { clock, records, trash }: IncomingMoveDeps,
  { stored, hostName }: Pick<Arriving, 'hostName' | 'stored'>,
  signal: AbortSignal,
): Promise<void> {
  const untilMs = clock.monotonicMs() + strayWaitMs;
  while (trash.takesStrays() && clock.monotonicMs() < untilMs) {
    const record = await records.get(volumeName(hostName, uidOf(stored)));
    if (typeof record !== 'object' || isSpare(record, stored)) return;
    await clock.sleep(500, signal);
  }
}

function isSpare({ uid, move, isDeleted, object }: InstanceRecord, stored: Instance): boolean {
  return (
    isDeleted === true ||
    move === 'arriving' ||
    (move === 'leaving' && uid === uidOf(stored) && !isHealedFromStandbySince(stored, object.status?.epoch))
  );
}
