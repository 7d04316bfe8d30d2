import type { Instance } from '../../../api/generated/instance.ts';
import { instances } from '../../../api/generated/resources.ts';
import { nameDiskOf } from '../../../api/storage/disk-names.ts';
import { describeError } from '../../../base/describe-error.ts';
import type { WorkResult } from '../../../runtime/work-queue.ts';
import { commitStatus, uidOf } from '../../shared/agent-tools.ts';
import { isHostError } from '../../exec/host-error.ts';
import { reportDiskFailure } from '../../move/take-over-disk.ts';
import { type SwapDeps, swapDisk, swapRecheckMs } from '../../trash/swap-disk.ts';
import { toRecordedInstance } from '../../storage/instance-records.ts';
import { hostNameOf } from '../../shared/instance-names.ts';
import { type RemoveDeps, removeInstanceKeepDisk } from '../../erasure/remove-instance.ts';
import type { CommitReportDeps } from '../../instance/status/commit-report.ts';

export type SwapRootDeps = CommitReportDeps & RemoveDeps & SwapDeps;

/** Carries out `status.swap`. The restore's claim has stopped the instance. Returns undefined when the reconcile can continue. */
export async function swapRootDisk(
  deps: SwapRootDeps,
  stored: Instance,
  signal: AbortSignal,
): Promise<WorkResult | undefined> {
  const { swap, imageDigest, restored, rebuilt } = stored.status ?? {};
  if (swap?.phase !== 'Requested') return undefined;
  const hostName = hostNameOf(stored);
  const volume = nameDiskOf(stored);
  // Its definition has the user IDs of the former disk.
  const waitMs = await removeInstanceKeepDisk(deps, hostName, volume, signal);
  if (waitMs !== undefined) return { recheckMs: waitMs };
  const record = await deps.records.get(volume);
  const { sizeBytes, volumes } = (typeof record === 'object' ? record.disk : undefined) ?? {};
  const phase = await swapDisk(deps, { owner: stored, swap, sizeBytes, links: { volumes } }, signal).catch(
    async (error: unknown) => {
      if (isHostError(error)) await reportDiskFailure(deps, stored, describeError(error), signal);
      throw error;
    },
  );
  if (phase === 'Requested') return { recheckMs: swapRecheckMs };
  const disk = { pool: swap.pool, isMade: true, sizeBytes: swap.sizeBytes, imageDigest, restored, rebuilt };
  if (phase === 'Done')
    await deps.records.put({ uid: uidOf(stored), object: toRecordedInstance(stored), disk }, hostName);
  await commitStatus(deps, instances, stored, { swap: { ...swap, phase } }, signal);
  return { recheckMs: swapRecheckMs };
}
