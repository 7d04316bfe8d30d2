import { isApiError } from '../../api/api-error.ts';
import { combineCaptures } from '../../api/capture/consistency.ts';
import { findCondition, type ConditionText } from '../../api/conditions.ts';
import { findScheduledTimeMs, parseSchedule } from '../../api/formats/schedule.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { Replicator, ReplicatorStatus } from '../../api/generated/replicator.ts';
import { replicators as resource } from '../../api/generated/resources.ts';
import { readReplicaState, replicatorLabel } from '../../api/link/replica.ts';
import { readyCondition, reportCondition } from '../../api/report-condition.ts';
import { keyInNamespaceOf, parseKey } from '../../api/resource.ts';
import { describeError } from '../../base/describe-error.ts';
import { sanitizeAndTruncateLine } from '../../base/sanitize-line.ts';
import { isDeleting } from '../../reconcilers/finalizers.ts';
import {
  findOldestCopy,
  evaluateLag,
  reportRun,
  findIncompleteCopyCondition,
} from '../../reconcilers/replicator/report.ts';
import { digestOf } from '../../reconcilers/transfer/name-snapshots.ts';
import { mergeKeys, ownKeys, relatedKeys } from '../../runtime/key-stream.ts';
import { hasSpecChanged } from '../../runtime/what-changed.ts';
import type { WorkResult } from '../../runtime/work-queue.ts';
import { commitDraft } from '../commit-draft.ts';
import type { Controller } from '../controller.ts';
import { createKeyedController } from '../keyed-controller.ts';
import type { ControllerInformers } from '../informers.ts';
import { beginReplicatorRun } from './begin-run.ts';
import type { TransferTools } from './transfer.ts';

interface ReplicatorTools extends TransferTools {
  readonly informers: Pick<ControllerInformers, 'instances' | 'namespaces' | 'replicators' | 'transfers'>;
  /** Each replicator's due times, cached because finding one can mean scanning a year minute by minute. */
  readonly times: Map<string, Times>;
}

interface Times {
  readonly schedule: string;
  readonly nextMs: number | undefined;
  readonly earlierDueMs: number | undefined;
}

const lookEveryMs = 15_000;
const quietMs = 250;

/** Starts scheduled and manual runs, and summarizes the status of their Transfers. */
export function createReplicatorController(
  informers: ReplicatorTools['informers'],
  given: TransferTools,
): Controller {
  const tools: ReplicatorTools = { ...given, informers, times: new Map() };
  const { clock } = tools;
  const ofTransfers = relatedKeys(
    informers.transfers,
    ({ before, after: one = before }) => {
      const name = one?.metadata.labels?.[replicatorLabel];
      return one === undefined || name === undefined ? [] : [keyInNamespaceOf(one, name)];
    },
    { quietMs, clock },
  );
  return createKeyedController(tools, {
    name: resource.plural,
    workers: 2,
    spareWorkers: 4,
    deadlineMs: 300_000,
    keys: mergeKeys(ownKeys(informers.replicators, hasSpecChanged), ofTransfers),
    handle: (key, signal) => reconcile(tools, key, signal),
  });
}

async function reconcile(
  tools: ReplicatorTools,
  key: string,
  signal: AbortSignal,
): Promise<WorkResult | undefined> {
  const { clusterApi, clock, informers } = tools;
  // Reads from the API, because a stale cache could start the same run twice.
  const stored = await clusterApi.get(resource, parseKey(key), signal);
  if (stored === undefined || isDeleting(stored.metadata)) {
    tools.times.delete(key);
    return undefined;
  }
  const draft = structuredClone(stored);
  const status = (draft.status ??= {});
  const { name, namespace = 'default' } = stored.metadata;
  const isLeader = readReplicaState(informers.namespaces.get(namespace)).mode === 'leader';
  const { nextMs, earlierDueMs } = readTimes(tools, key, stored);
  await beginDue(tools, { stored, status, isLeader }, signal);
  status.nextRunAt = nextMs === undefined ? undefined : formatTimestamp(nextMs);

  const own = informers.transfers
    .list()
    .filter(
      ({ metadata }) => metadata.namespace === namespace && metadata.labels?.[replicatorLabel] === name,
    );
  const { lastRunStatus, ready } = reportRun(status, own);
  const outgoing = own.filter((one) => one.spec.to !== undefined && !isDeleting(one.metadata));
  const lag = evaluateLag(stored, outgoing, { nowMs: clock.now(), earlierDueMs });
  const getInstance = (instance: string) => informers.instances.get(keyInNamespaceOf(stored, instance));
  const incomplete = lag.status === 'True' ? findIncompleteCopyCondition(outgoing, getInstance) : undefined;
  const fresh: ConditionText = isLeader
    ? (incomplete ?? lag)
    : {
        status: 'Unknown',
        reason: 'NotLeader',
        message: 'its namespace is not the leader, so it does not run on schedule',
      };
  Object.assign(status, { lastRunStatus, copiedAt: isLeader ? findOldestCopy(outgoing) : undefined });
  status.capture =
    status.copiedAt === undefined ? undefined : combineCaptures(outgoing.map((one) => one.status?.capture));
  reportCondition(stored.metadata, status, readyCondition, ready, clock.now());
  reportCondition(stored.metadata, status, 'Fresh', fresh, clock.now());
  await commitDraft(clusterApi, { resource, stored, draft }, signal);
  announce(tools, stored, status, { ready, fresh });
  return { recheckMs: Math.max(0, Math.min(lookEveryMs, (nextMs ?? Infinity) - clock.now())) };
}

function readTimes(
  { clock, times }: ReplicatorTools,
  key: string,
  { metadata, spec: { schedule = '' } }: Replicator,
): Times {
  const nowMs = clock.now();
  const known = times.get(key);
  if (known?.schedule === schedule && nowMs < (known.nextMs ?? Infinity)) return known;
  if (schedule === '') return { schedule, nextMs: undefined, earlierDueMs: undefined };
  const isDue = parseSchedule(schedule, metadata.uid ?? '');
  const lastMs = findScheduledTimeMs(isDue, nowMs, -1);
  const earlierDueMs = lastMs === undefined ? undefined : findScheduledTimeMs(isDue, lastMs - 1, -1);
  const found = { schedule, nextMs: findScheduledTimeMs(isDue, nowMs, 1), earlierDueMs };
  times.set(key, found);
  return found;
}

/** Starts a run if one is due. A missed time, as during a loss of quorum, is made up for once. */
async function beginDue(
  tools: ReplicatorTools,
  {
    stored,
    status,
    isLeader,
  }: { readonly stored: Replicator; readonly status: ReplicatorStatus; readonly isLeader: boolean },
  signal: AbortSignal,
): Promise<void> {
  const nowMs = tools.clock.now();
  const { run: desired } = stored.spec;
  const isByHand = desired !== undefined && desired.request !== status.request;
  if (!isByHand && !(isLeader && Date.parse(status.nextRunAt ?? '') <= nowMs)) return;
  const run = {
    id: digestOf(status.run?.id, isByHand ? desired.request : status.nextRunAt),
    restore: isByHand && desired.restore,
  };
  Object.assign(status, { request: desired?.request, lastRunAt: formatTimestamp(nowMs) });
  try {
    status.run = { ...run, count: await beginReplicatorRun(tools, stored, run, signal) };
  } catch (error) {
    signal.throwIfAborted();
    // A transient error of our own API: the same run is retried, rather than skipped until the next one is due.
    if (isApiError(error, 'Conflict', 'ServiceUnavailable', 'Timeout', 'TooManyRequests')) throw error;
    status.run = { ...run, refusal: sanitizeAndTruncateLine(describeError(error), 1_000) };
  }
}

function announce(
  { events }: ReplicatorTools,
  stored: Replicator,
  { lastRunStatus }: ReplicatorStatus,
  { ready, fresh }: { readonly ready: ConditionText; readonly fresh: ConditionText },
): void {
  if (lastRunStatus === 'Failed' && stored.status?.lastRunStatus !== 'Failed')
    events.record(stored, 'Warning', 'RunFailed', ready.message);
  if (fresh.status === 'False' && findCondition(stored.status, 'Fresh')?.status !== 'False')
    events.record(stored, 'Warning', 'Lagging', fresh.message);
}
