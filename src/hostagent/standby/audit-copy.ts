import type { Instance } from '../../api/generated/instance.ts';
import { instances } from '../../api/generated/resources.ts';
import { listCopiedDisks, locateStandbyCopy, type StandbySync } from '../../api/healing/standby.ts';
import { commitStatus, type AgentTools } from '../shared/agent-tools.ts';
import { isHostError } from '../exec/host-error.ts';
import type { InstanceDisks } from '../instance/disk/instance-disks.ts';
import type { RecordStore } from '../shared/record-store.ts';
import type { ListingFreshness } from '../storage/driver.ts';
import { nameStandbySlotVolume } from './name-standby-slot-volume.ts';
import { describeDisk, idOfRecord, isRoundKept, type StandbyRecord } from './standby-records.ts';

export interface AuditDeps extends AgentTools {
  readonly disks: Pick<InstanceDisks, 'list'>;
  readonly records: Pick<RecordStore<StandbyRecord>, 'get'>;
}

/** `Reported`: the instance's status has changed. `Unknown`: a pool cannot be read, which proves nothing. */
export type AuditCopy = (
  stored: Instance,
  signal: AbortSignal,
) => Promise<'Reported' | 'Unchanged' | 'Unknown'>;

/** Copies are audited at the same time, and share one listing of each pool. A healing accepts no answer that is late. */
const listingMs = 2_000;

/** Looks for the standby copy that the status places on this member. Withdraws it if a disk is missing, and answers a check. */
export function createCopyAuditor(deps: AuditDeps): AuditCopy {
  const { clock, disks, events, memberName, records } = deps;
  const listings = new Map<string, { readonly atMs: number; readonly volumes: ReadonlySet<string> }>();

  async function has(
    pool: string,
    volume: string,
    freshness: ListingFreshness,
    signal: AbortSignal,
  ): Promise<boolean> {
    const key = `${freshness} ${pool}`;
    const known = listings.get(key);
    const atMs = clock.monotonicMs();
    if (known?.volumes.has(volume) === true && atMs - known.atMs < listingMs) return true;
    const volumes = new Set(await disks.list(pool, signal, freshness));
    listings.set(key, { atMs, volumes });
    return volumes.has(volume);
  }

  async function findMissing(
    stored: Instance,
    copy: StandbySync,
    signal: AbortSignal,
  ): Promise<StandbyRecord | undefined> {
    const { standby } = stored.status ?? {};
    for (const copied of listCopiedDisks(stored, copy, locateStandbyCopy(standby)?.pool)) {
      const disk = describeDisk(stored, copied);
      const slot = nameStandbySlotVolume(disk, copy.serial);
      if (!isRoundKept(await records.get(idOfRecord(disk)), copy)) return disk;
      if (!(await has(disk.pool, slot, standby?.check === undefined ? 'recent' : 'current', signal)))
        return disk;
    }
    return undefined;
  }

  async function audit(stored: Instance, signal: AbortSignal): ReturnType<AuditCopy> {
    const { member, standby } = stored.status ?? {};
    const { member: holder, copy } = locateStandbyCopy(standby) ?? {};
    // After a healing to this member, the copy becomes the instance's disks.
    if (standby === undefined || copy === undefined || holder !== memberName || member === memberName)
      return 'Unchanged';
    const missing = await findMissing(stored, copy, signal);
    if (missing === undefined) {
      if (standby.check === undefined) return 'Unchanged';
      const confirmed = { ...standby, check: undefined, copy: { ...copy, seenAt: standby.check } };
      await commitStatus(deps, instances, stored, { standby: confirmed }, signal);
      return 'Reported';
    }
    const what = missing.kind === 'Instance' ? 'the root disk' : `volume ${missing.name}`;
    const message = `member ${memberName} has lost the standby copy of ${copy.at}: ${what} is missing from pool ${missing.pool}`;
    const withdrawn = { ...standby, check: undefined, copy: undefined, former: undefined, message };
    await commitStatus(deps, instances, stored, { standby: withdrawn }, signal);
    events.record(stored, 'Warning', 'StandbyLost', message);
    return 'Reported';
  }

  return (stored, signal) =>
    audit(stored, signal).catch((error: unknown) => {
      if (!isHostError(error)) throw error;
      return 'Unknown';
    });
}
