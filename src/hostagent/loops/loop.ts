import { createWorkQueue, type WorkQueue } from '../../runtime/work-queue.ts';
import type { Reconcile } from '../shared/agent-tools.ts';
import type { SecretAndConfigMapWatches } from '../instance/inputs/input-sources.ts';
import type { IncomingMoveJobs } from '../shared/arrivals.ts';
import type { HostAgentDeps } from '../agents/host-agent-deps.ts';
import type { Trash } from '../trash/trash.ts';

export type LoopDeps = HostAgentDeps & {
  readonly arrivals: IncomingMoveJobs;
  readonly trash: Trash;
  readonly inputSources: SecretAndConfigMapWatches;
  /** The jobs that fetch standby copies. They have their own queue, so that no move waits behind them. */
  readonly fetches: IncomingMoveJobs;
};

const longestPassMs = 20 * 60_000; // long enough to fetch a large image

export function queueOf(
  { clock, logger, random }: HostAgentDeps,
  name: string,
  workers: number,
  handle: Reconcile,
  namespaceOf?: (key: string) => string,
): WorkQueue {
  return createWorkQueue({
    name,
    workers,
    // Spare workers serve the other namespaces, because a tenant can prolong some passes, for example with a guest that
    // does not release a device.
    spareWorkers: workers,
    namespaceOf,
    handle,
    deadlineMs: longestPassMs,
    clock,
    random,
    logger,
  });
}
