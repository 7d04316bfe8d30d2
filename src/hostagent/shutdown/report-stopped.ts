import { shutdownHold } from '../../api/cluster/shutdown.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { instances } from '../../api/generated/resources.ts';
import { createDeadline } from '../../base/deadline.ts';
import { commitDraft, say } from '../agent-tools.ts';
import type { HostAgentDeps } from '../host-agent-deps.ts';
import { hostNameOf } from '../instance/names.ts';

const limitMs = 10_000;

/**
 * Reports the instances that stopped after the agent's loops had ended, or while the member counted as offline. Never rejects,
 * because the caller repeats it.
 */
export async function reportStopped(
  deps: HostAgentDeps,
  placed: readonly Instance[],
  parent: AbortSignal,
): Promise<void> {
  const stale = placed.filter(({ status }) => status?.pid !== undefined || status?.state === 'Unknown');
  if (stale.length === 0) return;
  using deadline = createDeadline(deps.clock, limitMs, 'reporting the stopped instances', parent);
  try {
    for (const stored of stale) {
      const observed = await deps.host.instances.observe(hostNameOf(stored), deadline.signal);
      if (observed !== undefined && observed.state !== 'Stopped') continue;
      const draft = structuredClone(stored);
      const status = (draft.status ??= {});
      Object.assign(status, {
        state: 'Stopped',
        pid: undefined,
        runsWith: undefined,
        startedAt: undefined,
        addresses: undefined,
      });
      for (const type of ['Running', 'Ready']) say(draft, status, type, shutdownHold, deps.clock.now());
      await commitDraft(deps, instances, stored, draft, deadline.signal);
    }
  } catch (error) {
    deps.logger.debug({ err: error }, 'cannot report the stopped instances');
  }
}
