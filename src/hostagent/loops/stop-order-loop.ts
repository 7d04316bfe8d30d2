import { debouncedKeys, mergeKeys, type KeyStream } from '../../runtime/key-stream.ts';
import { hasSpecChanged } from '../../runtime/what-changed.ts';
import type { WorkQueue } from '../../runtime/work-queue.ts';
import type { HostAgentDeps } from '../agents/host-agent-deps.ts';
import type { AgentInformers } from '../shared/informers.ts';
import { listStopOrders } from '../agents/instance/stop-instances.ts';
import { writeStopOrders } from '../shutdown/stop-order-file.ts';
import { queueOf } from './loop.ts';

const key = 'all';
const quietMs = 100;

/** Records each instance's boot priority and grace period on the host, because a shutdown cannot rely on the API. */
export function createStopOrderLoop(
  deps: HostAgentDeps,
  { instances, profiles }: AgentInformers,
): { readonly queue: WorkQueue; readonly keys: KeyStream } {
  const queue = queueOf(deps, 'stop orders', 1, async () => {
    await writeStopOrders(deps.host.places.records, listStopOrders(instances.list(), profiles.list()));
    return undefined;
  });
  queue.add(key);
  const window = { quietMs, clock: deps.clock };
  const keys = mergeKeys(
    debouncedKeys(instances, hasSpecChanged, () => [key], window),
    debouncedKeys(profiles, hasSpecChanged, () => [key], window),
  );
  return { queue, keys };
}
