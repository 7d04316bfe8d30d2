import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { instances } from '../../api/generated/resources.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { listCopiedDisks } from '../../api/healing/standby.ts';
import { keyOf, parseKey } from '../../api/resource.ts';
import { snapshotSources } from '../../api/storage/snapshot-source.ts';
import type { Informer } from '../../runtime/informer.ts';
import type { WorkResult } from '../../runtime/work-queue.ts';
import { commitStatus, type Reconcile } from '../shared/agent-tools.ts';
import { HostError } from '../exec/host-error.ts';
import { instanceHostName, ownerOfVolume } from '../shared/instance-names.ts';
import type { IncomingMoveJobs } from '../shared/arrivals.ts';
import { endTransfer } from '../storage/transfer/volume-transfer.ts';
import type { AuditCopy } from './audit-copy.ts';
import { fetchCopy, standbyTagPrefixOf, type FetchDeps, readCaptureMethod } from './fetch-copy.ts';
import { listStandbySlotVolumes, mayReturnToFormerMember } from './standby-bases.ts';
import { describeDisk, idOfRecord } from './standby-records.ts';

interface StandbyDeps extends FetchDeps {
  readonly auditCopy: AuditCopy;
  /** The instances of which this member keeps a copy. */
  readonly standbys: Informer<Instance>;
  /** The instances that are placed here. */
  readonly placed: Pick<Informer<Instance>, 'get'>;
  readonly fetches: IncomingMoveJobs;
  readonly wake: (key: string) => void;
}

const removalRecheckMs = 500;
const keptRecheckMs = 5_000;
const progressRecheckMs = 5_000;
const retryMs = 30_000;

/** Maintains standby copies of other members' instances, and removes those that are no longer wanted. */
export function createStandbyAgent(deps: StandbyDeps): Reconcile {
  return async (key, signal) => {
    const stored = deps.standbys.get(key);
    if (stored?.status?.standby?.next === undefined) await deps.fetches.drop(key);
    await noteDeparture(deps, deps.placed.get(key));
    const { name, namespace = 'default' } = parseKey(key);
    const ids = (await deps.records.list()).filter(
      (id) => ownerOfVolume(id) === instanceHostName(namespace, name),
    );
    const unwanted = ids.filter((id) => !isWanted(deps, stored, id));
    // Ask the API: the cache may lag, and omits an instance whose copy must stay here until its new standby has one.
    const current =
      unwanted.length === 0 ? stored : await deps.clusterApi.get(instances, { name, namespace }, signal);
    const audit = current && (await deps.auditCopy(current, signal));
    if (audit === 'Reported') return { recheckMs: removalRecheckMs };
    let result: WorkResult | undefined = audit === 'Unknown' ? { recheckMs: keptRecheckMs } : undefined;
    for (const id of unwanted) {
      if (isWanted(deps, current, id)) return { recheckMs: keptRecheckMs };
      const { leftAtMs } = (await deps.records.get(id)) ?? {};
      if (
        leftAtMs !== undefined &&
        mayReturnToFormerMember(current, deps.memberName, Math.abs(deps.clock.now() - leftAtMs))
      )
        result = { recheckMs: keptRecheckMs };
      else if (!(await discard(deps, key, id, signal))) return { recheckMs: removalRecheckMs };
    }
    return (stored && (await refresh(deps, stored, signal))) ?? result;
  };
}

async function noteDeparture(
  { clock, memberName, records }: StandbyDeps,
  instance: Instance | undefined,
): Promise<void> {
  const { move, standby } = instance?.status ?? {};
  // A live move sends no stream, and does not use a base on the way back.
  if (
    instance?.spec.standby === undefined ||
    standby === undefined ||
    move?.from !== memberName ||
    move.live === true
  )
    return;
  for (const copied of listCopiedDisks(instance, standby.copy)) {
    const disk = describeDisk(instance, copied);
    const known = await records.get(idOfRecord(disk));
    if (known?.leftAtMs === undefined)
      await records.put(idOfRecord(disk), { ...disk, leftAtMs: clock.now() });
  }
}

function isWanted({ memberName }: StandbyDeps, instance: Instance | undefined, id: string): boolean {
  const standby = instance?.status?.standby;
  if (instance === undefined || standby === undefined) return false;
  const { member, pool } = standby.former ?? standby;
  return [
    ...(member === memberName ? listCopiedDisks(instance, standby.copy, pool) : []),
    ...(standby.member === memberName ? listCopiedDisks(instance, standby.next) : []),
  ].some((disk) => idOfRecord(describeDisk(instance, disk)) === id);
}

/** Returns true once nothing is left of the copy. */
async function discard(deps: StandbyDeps, key: string, id: string, signal: AbortSignal): Promise<boolean> {
  const { clusterApi, disks, records } = deps;
  const disk = await records.get(id);
  if (disk === undefined) return false;
  await deps.fetches.drop(key);
  if (disk.leftAtMs !== undefined) await records.put(id, { ...disk, leftAtMs: undefined });
  // The removal of the former disk may have begun to keep it.
  if (disk.doneAt === undefined && disks.isBusy(disk.volume)) return false;
  for (const slot of listStandbySlotVolumes(disk, 0)) {
    const removal = await disks.remove(slot, disk.pool, signal);
    if (removal === 'Unreachable')
      throw new HostError('Unavailable', `removing ${slot}: pool ${disk.pool} cannot be reached`);
    if (removal === 'UnderWay') return false;
  }
  await records.remove(id);
  const resource = snapshotSources[disk.kind];
  const original = await clusterApi.get<Instance | StorageVolume>(
    resource,
    { ...parseKey(key), name: disk.name },
    signal,
  );
  if (original?.status?.member !== undefined) {
    using remote = deps.openRemoteSource(original.status.member, resource, original);
    await endTransfer(remote.source, standbyTagPrefixOf(deps.memberName));
  }
  return true;
}

async function refresh(
  deps: StandbyDeps,
  stored: Instance,
  signal: AbortSignal,
): Promise<WorkResult | undefined> {
  const { fetches, memberName } = deps;
  const { member, standby } = stored.status ?? {};
  if (standby?.next === undefined || member === memberName) return undefined;
  const { next: round, pool } = standby;
  const key = keyOf(stored);
  const { kind, message = '' } = await fetches.ensure(key, {
    id: round.at,
    namespace: stored.metadata.namespace ?? '',
    isLast: false,
    work: (report, until) => fetchCopy(deps, stored, round, until, report),
    wake: () => deps.wake(key),
    end: () => Promise.resolve(),
  });
  if (kind === 'working') {
    // Most refreshes end within seconds, so their progress is not worth a write.
    const isYoung =
      standby.copy !== undefined && Math.abs(deps.clock.now() - Date.parse(round.at)) < progressRecheckMs;
    if (message !== '' && !isYoung)
      await commitStatus(deps, instances, stored, { standby: { ...standby, progress: message } }, signal);
    return { recheckMs: progressRecheckMs };
  }
  const told =
    kind === 'done'
      ? {
          member: memberName,
          pool,
          copy: {
            ...round,
            capture: await readCaptureMethod(deps, stored, round),
            seenAt: formatTimestamp(deps.clock.now()),
          },
        }
      : { ...standby, progress: undefined, message: `member ${memberName}: ${message}` };
  await commitStatus(deps, instances, stored, { standby: told }, signal);
  if (kind === 'done') return undefined;
  await fetches.drop(key);
  return { recheckMs: retryMs };
}
