import { members } from '../../api/generated/resources.ts';
import { runInLanes } from '../../runtime/run-in-lanes.ts';
import { listAll } from '../client.ts';
import type { PlannedDisk } from '../plan/restore-plan.ts';
import type { RestoreJob } from '../restore-job.ts';
import type { RestoreSource } from '../sources/source.ts';

/** One large or stalled disk leaves its member a lane for the others. */
export const disksPerMember = 2;

/**
 * Works on the disks of all members at once if they are streamed, and otherwise on one after the other. A failure ends the
 * whole restore, so no further disk begins, and it is thrown once the others have ended.
 */
export async function forEachDisk(
  job: RestoreJob,
  { stream }: RestoreSource,
  disks: readonly PlannedDisk[],
  work: (disk: PlannedDisk) => Promise<void>,
): Promise<void> {
  if (stream === undefined) {
    for (const disk of disks) await work(disk);
    return;
  }
  // The scheduler spreads the instances that have no member yet.
  const { length } = await listAll(job.own, members);
  const laneOf = (disk: PlannedDisk): string => disk.member ?? `${disks.indexOf(disk) % length}`;
  let hasFailed = false;
  await runInLanes(disks, { width: disksPerMember, laneOf }, async (disk) => {
    if (hasFailed) return;
    await work(disk).catch((error: unknown) => {
      hasFailed = true;
      throw error;
    });
  });
}
