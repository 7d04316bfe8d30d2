import { uptime } from 'node:os';
import { isApiError } from '../../../api/api-error.ts';
import { isTrue, type ConditionText } from '../../../api/conditions.ts';
import type { Instance } from '../../../api/generated/instance.ts';
import { instances as resource } from '../../../api/generated/resources.ts';
import { defaultNamespace } from '../../../api/names.ts';
import { keyOf } from '../../../api/resource.ts';
import { createDeadline } from '../../../base/deadline.ts';
import { describeError } from '../../../base/describe-error.ts';
import { raceWithAbort } from '../../../base/race-with-abort.ts';
import { commitDraft, setAgentCondition, type AgentTools } from '../../shared/agent-tools.ts';
import type { InstanceDriver } from '../driver.ts';
import { instanceHostName } from '../../shared/instance-names.ts';
import { shouldRun } from '../../../api/instance/should-run.ts';

export interface StaleReportDeps extends Pick<AgentTools, 'clock' | 'clusterApi' | 'logger' | 'memberName'> {
  readonly driver: Pick<InstanceDriver, 'observe'>;
}

const workerCount = 8;
const limitMs = 60_000;
// The timeout for observing one instance, so that a hung one does not delay the others.
const observeMs = 5_000;
const retryMs = 200;

/**
 * Rewrites the status of each instance that is reported as running and does not run, as after a reboot. The instance's own pass
 * reports only after its start, which may wait minutes for pools, networks and other instances. Never rejects.
 */
export async function correctStaleReports(
  deps: StaleReportDeps,
  placed: readonly Instance[],
  signal: AbortSignal,
): Promise<void> {
  using deadline = createDeadline(deps.clock, limitMs, 'checking which instances still run', signal);
  const pending = placed.filter(({ status }) => isTrue(status, 'Running'));
  const work = async (): Promise<void> => {
    for (let next = pending.pop(); next !== undefined && !deadline.signal.aborted; next = pending.pop()) {
      try {
        if (await isDown(deps, next, deadline.signal)) await reportDown(deps, next, deadline.signal);
      } catch (error) {
        const fields = { instance: keyOf(next), reason: describeError(error) };
        if (!signal.aborted) deps.logger.warn(fields, 'the status of an instance could not be verified');
      }
    }
  };
  await Promise.all(Array.from({ length: workerCount }, work));
}

async function isDown(
  { clock, driver }: StaleReportDeps,
  { metadata: { name, namespace = defaultNamespace }, status }: Instance,
  parent: AbortSignal,
): Promise<boolean> {
  using deadline = createDeadline(clock, observeMs, 'observing it', parent);
  const { signal } = deadline;
  try {
    const observed = await raceWithAbort(driver.observe(instanceHostName(namespace, name), signal), signal);
    return observed === undefined || observed.state === 'Stopped';
  } catch (error) {
    // A booting host can be too busy to respond. The start time is only a fallback, because the clock may have
    // been set since.
    if (Date.parse(status?.startedAt ?? '') < clock.now() - uptime() * 1_000) return true;
    throw error;
  }
}

async function reportDown(deps: StaleReportDeps, first: Instance, signal: AbortSignal): Promise<void> {
  const { clock, clusterApi, memberName } = deps;
  for (let isRetry = false; ; isRetry = true) {
    try {
      const stored = isRetry ? await clusterApi.get(resource, first.metadata, signal) : first;
      if (stored?.status?.member !== memberName || !isTrue(stored.status, 'Running')) return;
      await commitDraft(deps, resource, stored, draftDown(stored, clock.now()), signal);
      return;
    } catch (error) {
      if (!isApiError(error, 'Conflict', 'ServiceUnavailable', 'Timeout')) throw error;
      await clock.sleep(retryMs, signal);
    }
  }
}

function draftDown(stored: Instance, nowMs: number): Instance {
  const draft = structuredClone(stored);
  const status = (draft.status ??= {});
  status.state = shouldRun(stored) ? 'Starting' : 'Stopping';
  Object.assign(status, { pid: undefined, runsWith: undefined, startedAt: undefined, addresses: undefined });
  const down: ConditionText = {
    status: 'False',
    reason: 'NotStarted',
    message: 'not running since its member restarted',
  };
  for (const type of ['Running', 'Ready']) setAgentCondition(draft, status, type, down, nowMs);
  return draft;
}
