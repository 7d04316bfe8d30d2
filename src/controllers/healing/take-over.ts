import { isDeepStrictEqual } from 'node:util';
import { namespaces } from '../../api/builtin.ts';
import { findCondition, setCondition, type ConditionText } from '../../api/conditions.ts';
import type { ClusterLink } from '../../api/generated/cluster-link.ts';
import type { FenceDevice } from '../../api/generated/fence-device.ts';
import { clusterLinks } from '../../api/generated/resources.ts';
import { failoverCondition, failoverTargetAnnotation } from '../../api/link/failover.ts';
import { replicaModeLabel } from '../../api/link/replica.ts';
import { describeError } from '../../base/describe-error.ts';
import { sanitizeAndTruncateLine } from '../../base/sanitize-line.ts';
import {
  findUnreachableSince,
  isFencing,
  type FailoverVerdict,
  type Takeover,
} from '../../reconcilers/clusterlink/failover.ts';
import { groupFenceDevices, type FenceGroup } from '../../reconcilers/healing/fence-groups.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import { deletePartlyFetchedSnapshots } from '../../workflows/delete-partly-fetched-snapshots.ts';
import { commitDraft } from '../commit-draft.ts';
import type { ControllerTools } from '../controller.ts';
import type { FenceAgents } from './fence-agents.ts';
import { runOnEachFenceDevice, powerOffFenceDeviceGroup } from './power-off-fence-device-group.ts';

export interface RunFailoverDeps extends Pick<ControllerTools, 'clock' | 'events'>, FenceAgents {
  readonly clusterApi: Pick<ClusterApi, 'delete' | 'get' | 'list' | 'mergePatch'>;
}

const longestMessage = 2_000;

/** Reports the verdict, and carries out a takeover that is due. No state is kept: each attempt powers every host off again. */
export async function runFailover(
  tools: RunFailoverDeps,
  stored: ClusterLink,
  verdict: FailoverVerdict | undefined,
  signal: AbortSignal,
): Promise<void> {
  if (verdict?.takeover === undefined) {
    await say(tools, stored, verdict?.conditionText, signal);
    return;
  }
  const { conditionText, takeover } = verdict;
  const link = isFencing(stored)
    ? stored
    : await beginFencing(tools, stored, { conditionText, takeover }, signal);
  if (link === undefined || !isFencing(link)) return;
  const message = await tryOnEach(
    takeover,
    (group) => powerOffFenceDeviceGroup(tools, group, signal),
    signal,
  );
  const current = await readUnchanged(tools, link, signal);
  if (current === undefined) return;
  if (message === undefined) await promote(tools, current, takeover, signal);
  else await say(tools, current, { ...conditionText, message }, signal);
}

/** Starts fencing only if a device of every member responds, because powering off only some hosts would just do harm. */
async function beginFencing(
  tools: RunFailoverDeps,
  stored: ClusterLink,
  { conditionText, takeover }: Required<FailoverVerdict>,
  signal: AbortSignal,
): Promise<ClusterLink | undefined> {
  const readAll = (group: FenceGroup): Promise<void> =>
    runOnEachFenceDevice(group, (device) => tools.readPower(device, signal));
  const message = await tryOnEach(takeover, readAll, signal);
  const current = await readUnchanged(tools, stored, signal);
  const said: ConditionText =
    message === undefined ? conditionText : { status: 'False', reason: 'FenceFailed', message };
  return current && say(tools, current, said, signal);
}

/**
 * Rereads the link after the slow device calls. Returns undefined if it has changed, because a cluster that has
 * responded meanwhile is not off.
 */
async function readUnchanged(
  { clusterApi }: RunFailoverDeps,
  before: ClusterLink,
  signal: AbortSignal,
): Promise<ClusterLink | undefined> {
  const after = await clusterApi.get(clusterLinks, { name: before.metadata.name }, signal);
  const [was, is] = [before, after].map(
    (link) =>
      link && [
        link.metadata.uid,
        link.spec.failover,
        link.status?.estate,
        findUnreachableSince(link),
        isFencing(link),
      ],
  );
  return isDeepStrictEqual(was, is) ? after : undefined;
}

/** Runs `act` for all members concurrently, until one device or group of each succeeds. Returns the failures, if any. */
async function tryOnEach(
  { devices }: Takeover,
  act: (group: FenceGroup) => Promise<void>,
  signal: AbortSignal,
): Promise<string | undefined> {
  const tryOn = async (member: string, own: readonly FenceDevice[]): Promise<readonly string[]> => {
    const problems: string[] = [];
    for (const group of groupFenceDevices(own)) {
      try {
        await act(group);
        return [];
      } catch (error) {
        signal.throwIfAborted();
        problems.push(describeError(error));
      }
    }
    return [`cannot verify that member ${member} is off`, ...problems];
  };
  const problems = (await Promise.all([...devices].map(([member, own]) => tryOn(member, own)))).flat();
  return problems.length === 0 ? undefined : sanitizeAndTruncateLine(problems.join('; '), longestMessage);
}

async function promote(
  { clusterApi, events }: RunFailoverDeps,
  link: ClusterLink,
  takeover: Takeover,
  signal: AbortSignal,
): Promise<void> {
  for (const { metadata } of takeover.namespaces) {
    const { name, resourceVersion } = metadata;
    await deletePartlyFetchedSnapshots(clusterApi, name, signal);
    // Clear the failover target from this namespace's earlier time as primary. That cluster is off now, and would block
    // every start.
    const marks = {
      labels: { [replicaModeLabel]: 'leader' },
      annotations: { [failoverTargetAnnotation]: null },
    };
    await clusterApi.mergePatch(
      namespaces,
      { name },
      { metadata: { resourceVersion, ...marks } },
      {},
      signal,
    );
    events.record(
      link,
      'Warning',
      'TookOver',
      `all its members are off; namespace ${name} is the leader here`,
    );
  }
}

async function say(
  { clock, clusterApi, events }: RunFailoverDeps,
  stored: ClusterLink,
  conditionText: ConditionText | undefined,
  signal: AbortSignal,
): Promise<ClusterLink> {
  const draft = structuredClone(stored);
  const status = (draft.status ??= {});
  const observedGeneration = stored.metadata.generation;
  if (conditionText === undefined)
    status.conditions = status.conditions?.filter(({ type }) => type !== failoverCondition);
  else setCondition(status, { type: failoverCondition, ...conditionText, observedGeneration }, clock.now());
  const written = await commitDraft(clusterApi, { resource: clusterLinks, stored, draft }, signal);
  if (
    conditionText !== undefined &&
    conditionText.reason !== findCondition(stored.status, failoverCondition)?.reason
  )
    events.record(
      stored,
      conditionText.reason === 'Armed' ? 'Normal' : 'Warning',
      conditionText.reason,
      conditionText.message,
    );
  return written;
}
