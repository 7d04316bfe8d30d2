import type { CephDisk } from '../../api/generated/ceph-disk.ts';
import type { MemberStatusCephDaemon, MemberStatusCephDisk } from '../../api/generated/member.ts';
import { describeError } from '../../base/describe-error.ts';
import { uidOf } from '../shared/agent-tools.ts';
import type { CephHost } from './ceph-host.ts';
import type { DaemonRevision } from './daemons.ts';
import { describeOsd, eraseOsd, isOsdSafeToDestroy, prepareOsd, readOsdMap } from './osds.ts';
import { listLeavingOsds } from './plan.ts';

interface Told {
  readonly daemons: MemberStatusCephDaemon[];
  readonly disks: MemberStatusCephDisk[];
}

/** The delay before a failed disk is retried. A retry reads it again, and searches the other disks for its label. */
const retryMs = 15_000;

/** Runs an OSD on each of this member's Ceph disks. The failure of one disk does not affect the others. */
export function createDiskReconciler(ceph: CephHost) {
  const { tools } = ceph;
  const failures = new Map<string, { readonly message: string; readonly untilMs: number }>();
  /**
   * The disks that Ceph has called safe to destroy. Once an OSD is down, Ceph gives no answer about it while any
   * placement group is not clean, and starting it again for that reason would race with its purge.
   */
  const emptied = new Set<string>();

  /** Asks Ceph whether a deleted disk's data is still needed. Keeps the previous answer if Ceph gives none. */
  async function evaluateDeleted(
    disk: CephDisk,
    signal: AbortSignal,
  ): Promise<'emptied' | 'needed' | 'purged'> {
    const uid = uidOf(disk);
    const map = await readOsdMap(tools, signal).catch(() => undefined);
    if (map !== undefined) {
      const [osd] = listLeavingOsds([disk], map);
      if (osd === undefined) return 'purged';
      if (osd.isIn) emptied.delete(uid);
      else if (await isOsdSafeToDestroy(tools, osd, signal).catch(() => false)) emptied.add(uid);
    }
    return emptied.has(uid) ? 'emptied' : 'needed';
  }

  /** Returns undefined if no daemon should run on the disk. A disk without a CephDisk is neither formatted nor erased. */
  async function reconcileOne(
    uid: string,
    disk: CephDisk | undefined,
    update: DaemonRevision,
    signal: AbortSignal,
  ) {
    const daemon = await describeOsd(tools, uid, signal);
    const isDeleted = disk?.metadata.deletionTimestamp !== undefined;
    const verdict = isDeleted ? await evaluateDeleted(disk, signal) : 'needed';
    if (verdict !== 'needed') {
      if (daemon !== undefined) await ceph.daemons.stop(`osd.${daemon.id}`, signal);
      if (verdict === 'purged') await eraseOsd(tools, uid, signal);
      return undefined;
    }
    if (daemon !== undefined) return ceph.daemons.keep(daemon, update, signal);
    if (disk === undefined || isDeleted) return undefined;
    await prepareOsd(tools, disk, signal);
    return reconcileOne(uid, disk, update, signal);
  }

  return async (disks: readonly CephDisk[], update: DaemonRevision, signal: AbortSignal): Promise<Told> => {
    const told: Told = { daemons: [], disks: [] };
    const byUid = new Map(disks.map((disk) => [uidOf(disk), disk]));
    // The disks are handled sequentially, because two objects may name the same disk.
    for (const uid of new Set([...(await ceph.listOsds()), ...byUid.keys()])) {
      try {
        if ((failures.get(uid)?.untilMs ?? 0) <= tools.clock.monotonicMs()) {
          const daemon = await reconcileOne(uid, byUid.get(uid), update, signal);
          if (daemon !== undefined) told.daemons.push(daemon);
          failures.delete(uid);
        }
      } catch (error) {
        signal.throwIfAborted();
        failures.set(uid, { message: describeError(error), untilMs: tools.clock.monotonicMs() + retryMs });
      }
      const message = failures.get(uid)?.message;
      if (message !== undefined) told.disks.push({ uid, state: 'Failed', message });
    }
    return told;
  };
}
