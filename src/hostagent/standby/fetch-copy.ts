import { nameCapture } from '../../api/capture/build-capture.ts';
import { type Capture, combineCaptures } from '../../api/capture/consistency.ts';
import { evaluateCapture } from '../../api/capture/evaluate-capture.ts';
import { findCondition } from '../../api/conditions.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { snapshots } from '../../api/generated/resources.ts';
import type { Snapshot } from '../../api/generated/snapshot.ts';
import { listCopiedDisks, type StandbySync, nameStandbySync } from '../../api/healing/standby.ts';
import { standbyLabel } from '../../api/storage/snapshot-names.ts';
import { type AgentTools, uidOf } from '../shared/agent-tools.ts';
import { HostError } from '../exec/host-error.ts';
import type { InstanceDisks } from '../instance/disk/instance-disks.ts';
import type { InstanceRecords } from '../storage/instance-records.ts';
import type { ReportProgress } from '../shared/jobs.ts';
import type { RecordStore } from '../shared/record-store.ts';
import type { OpenRemoteSource } from '../instance/disk/remote-source.ts';
import { endTransfer, readOffer, receiverTagOf } from '../storage/transfer/volume-transfer.ts';
import { nameStandbySlotVolume } from './name-standby-slot-volume.ts';
import { listStandbySlotVolumes } from './standby-bases.ts';
import { describeDisk, idOfRecord, type StandbyRecord } from './standby-records.ts';

export interface FetchDeps extends AgentTools {
  readonly disks: Pick<InstanceDisks, 'has' | 'isBusy' | 'receive' | 'remove'>;
  readonly records: RecordStore<StandbyRecord>;
  readonly instanceRecords: Pick<InstanceRecords, 'get'>;
  readonly openRemoteSource: OpenRemoteSource;
}

interface Order {
  readonly stored: Instance;
  readonly disk: StandbyRecord;
  readonly round: StandbySync;
}

const baseTimeoutMs = 20_000;
const baseRecheckMs = 500;

/** Returns the tag prefix under which a source member keeps incremental transfer state for this member's standby copies. */
export function standbyTagPrefixOf(memberName: string): string {
  return receiverTagOf(`standby ${memberName}`);
}

/** Refreshes the standby copy from this round's snapshots. Two copies alternate, and the older one is overwritten. */
export async function fetchCopy(
  deps: FetchDeps,
  stored: Instance,
  round: StandbySync,
  signal: AbortSignal,
  report: ReportProgress,
): Promise<void> {
  const parts = new Map<StandbyRecord, Snapshot>();
  for (const copied of listCopiedDisks(stored, round)) {
    const disk = describeDisk(stored, copied);
    await awaitBase(deps, disk, signal);
    const own = await deps.instanceRecords.get(disk.volume);
    // The copy is refused if this member already has a disk of the instance, because a healing would
    // have to overwrite that disk.
    if (own === 'unreadable' || (own !== undefined && own.move !== 'arriving'))
      throw new HostError(
        'Unavailable',
        'it has an older disk of the instance; remove that with "muster stray discard"',
      );
    parts.set(disk, await requireSnapshot(deps, { stored, disk, round }, signal));
  }
  const state = evaluateCapture([...parts.values()]);
  if ('message' in state) throw new HostError('Unavailable', `the next copy has failed: ${state.message}`);
  for (const [disk, snapshot] of parts)
    await fetchDisk(deps, { stored, disk, round, report }, snapshot, signal);
}

/** After a move from this member, waits a while for the removal of the former disk, which leaves the base of this copy. */
async function awaitBase(
  { clock, disks, records }: FetchDeps,
  disk: StandbyRecord,
  signal: AbortSignal,
): Promise<void> {
  if ((await records.get(idOfRecord(disk)))?.leftAtMs === undefined) return;
  const untilMs = clock.monotonicMs() + baseTimeoutMs;
  const isPresent = async (): Promise<boolean> =>
    (await disks.has(disk.pool, disk.volume, signal)) || disks.isBusy(disk.volume);
  while (clock.monotonicMs() < untilMs && (await isPresent())) await clock.sleep(baseRecheckMs, signal);
}

/** Returns how the disks of a round were captured, once `fetchCopy` has succeeded. */
export async function readCaptureMethod(
  { records }: FetchDeps,
  stored: Instance,
  round: StandbySync,
): Promise<Capture> {
  const reads = listCopiedDisks(stored, round).map((disk) =>
    records.get(idOfRecord(describeDisk(stored, disk))),
  );
  return combineCaptures((await Promise.all(reads)).map((record) => record?.capture));
}

async function fetchDisk(
  deps: FetchDeps,
  order: Order & { readonly report: ReportProgress },
  snapshot: Snapshot,
  signal: AbortSignal,
): Promise<void> {
  const { disks, records } = deps;
  const { disk, round, report } = order;
  const record = await records.get(idOfRecord(disk));
  // If a round's Snapshots were deleted and taken again, a disk from the first ones is of another instant.
  const snapshotUID = uidOf(snapshot);
  const volume = nameStandbySlotVolume(disk, round.serial);
  const isDone = record?.doneAt === round.at && record.snapshotUID === snapshotUID;
  if (isDone && (await disks.has(disk.pool, volume, signal))) return;
  const known = record?.leftAtMs === undefined ? record : undefined;
  await records.put(idOfRecord(disk), { ...(known ?? disk), receiving: round.serial });
  const { member = '' } = snapshot.status ?? {};
  using remote = deps.openRemoteSource(member, snapshots, snapshot);
  const { source } = remote;
  const tagOf = (serial: number): string => `${standbyTagPrefixOf(deps.memberName)}${serial}s`;
  const offer = { ...(await readOffer(source, signal)), snapshots: [] };
  const slot = { volume, tag: tagOf(round.serial) };
  await disks.receive(
    disk.pool,
    {
      ...slot,
      source,
      offer,
      bases: listStandbySlotVolumes(disk, round.serial - 1),
      isChanging: false,
      isRepeated: true,
    },
    signal,
    (progress) => report(disk.kind === 'Instance' ? progress : `volume ${disk.name}, ${progress}`),
  );
  await records.put(idOfRecord(disk), {
    ...disk,
    doneAt: round.at,
    serial: round.serial,
    snapshotUID,
    capture: snapshot.status?.capture,
  });
  if (round.serial > 1) await endTransfer(source, tagOf(round.serial - 1));
  // The source has kept the last stream of its move from here.
  if (record?.leftAtMs !== undefined) await endTransfer(source, receiverTagOf(member));
}

async function requireSnapshot(
  { clusterApi }: FetchDeps,
  { stored, disk, round }: Order,
  signal: AbortSignal,
): Promise<Snapshot> {
  const name = nameCapture(nameStandbySync(round), disk);
  const snapshot = await clusterApi.get(snapshots, { ...stored.metadata, name }, signal);
  // Check what the snapshot is of, because any user in the namespace can create one with this name first. A custom volume that
  // became a root disk in this way would have no ID range of its own.
  if (snapshot !== undefined && (snapshot.spec.of.kind !== disk.kind || snapshot.spec.of.name !== disk.name))
    throw new HostError(
      'Unavailable',
      `snapshot ${name} does not belong to ${disk.kind} ${disk.name}; delete it`,
    );
  // Users cannot set the standby label, so a snapshot without it is a user's. Its content may be old, and a failover would
  // restore it as the newest.
  if (snapshot !== undefined && snapshot.metadata.labels?.[standbyLabel] === undefined)
    throw new HostError('Unavailable', `snapshot ${name} was not taken for the standby copy; delete it`);
  if (snapshot?.status?.takenAt !== undefined && snapshot.metadata.deletionTimestamp === undefined)
    return snapshot;
  const why = findCondition(snapshot?.status, 'Ready')?.message ?? 'it does not exist';
  throw new HostError('Unavailable', `waiting for snapshot ${name}: ${why}`);
}
