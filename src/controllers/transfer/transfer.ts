import { isApiError } from '../../api/api-error.ts';
import type { ConditionText } from '../../api/conditions.ts';
import { transfers as resource } from '../../api/generated/resources.ts';
import type { Transfer, TransferStatus } from '../../api/generated/transfer.ts';
import { transferFinalizer } from '../../api/names.ts';
import { readyCondition, recheckStalledMs, reportCondition } from '../../api/report-condition.ts';
import { parseKey } from '../../api/resource.ts';
import { describeError } from '../../base/describe-error.ts';
import { sanitizeAndTruncateLine } from '../../base/sanitize-line.ts';
import { addFinalizer, hasFinalizer, isDeleting, removeFinalizer } from '../../reconcilers/finalizers.ts';
import { adviseOnRights } from '../../reconcilers/transfer/advise.ts';
import { digestOf } from '../../reconcilers/transfer/name-snapshots.ts';
import { findRecheckDelayMs } from '../../reconcilers/transfer/pace.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import type { Informer } from '../../runtime/informer.ts';
import { ownKeys } from '../../runtime/key-stream.ts';
import { hasSpecChanged } from '../../runtime/what-changed.ts';
import type { WorkResult } from '../../runtime/work-queue.ts';
import { commitDraft } from '../commit-draft.ts';
import type { Controller, ControllerTools } from '../controller.ts';
import { createKeyedController } from '../keyed-controller.ts';
import { restoreCopiesPhase } from './apply.ts';
import { fetchDisks, fetchSourceSnapshots } from './fetch-disks.ts';
import {
  releaseCopiesPhase,
  requireSourcesOnHold,
  stopSourcesPhase,
  cleanUpTransfer,
} from './release-copies-phase.ts';
import { moveLive } from './move-live.ts';
import {
  TransferRefused,
  type TransferContext,
  type Phase,
  type PhaseName,
  type PhaseWait,
} from './transfer-context.ts';
import { planTransferPhase } from './plan.ts';
import { createCopiesPhase } from './prepare.ts';
import { TransferEndpoint, type TransferClients } from './transfer-endpoint.ts';

export interface TransferTools extends ControllerTools {
  readonly clusterApi: ClusterApi;
  readonly clusters: TransferClients;
}

const phases: Readonly<Partial<Record<PhaseName, Phase>>> = {
  Pending: planTransferPhase,
  Preparing: createCopiesPhase,
  Copying: fetchDisks,
  Applying: restoreCopiesPhase,
  Snapshots: fetchSourceSnapshots,
  Stopping: stopSourcesPhase,
  MovingLive: moveLive,
  HandingOver: releaseCopiesPhase,
  Tidying: cleanUpTransfer,
};

const troubleRecheckMs = 5_000;
// How long a deleted Transfer waits for its cleanup. A cluster that is gone for good must not block a namespace's deletion.
const farewellMs = 120_000;
const longestMessage = 1_000;

/** Drives both sides through their APIs, so the code is the same whichever side is this cluster. */
export function createTransferController(transfers: Informer<Transfer>, tools: TransferTools): Controller {
  const keys = ownKeys(
    transfers,
    (change) =>
      hasSpecChanged(change) ||
      change.before?.metadata.deletionTimestamp !== change.after?.metadata.deletionTimestamp,
  );
  return createKeyedController(tools, {
    name: resource.plural,
    workers: 4,
    spareWorkers: 4,
    deadlineMs: 120_000,
    keys,
    handle: (key, signal) => reconcile(tools, key, signal),
  });
}

async function reconcile(
  tools: TransferTools,
  key: string,
  signal: AbortSignal,
): Promise<WorkResult | undefined> {
  const { clusterApi, clock } = tools;
  // Reads from the API, because a stale cache could repeat a phase that has finished.
  const stored = await clusterApi.get(resource, parseKey(key), signal);
  if (stored === undefined) return undefined;
  const draft = structuredClone(stored);
  const write = () => commitDraft(clusterApi, { resource, stored, draft }, signal);
  if (!isDeleting(stored.metadata)) addFinalizer(draft.metadata, transferFinalizer);
  else if (!hasFinalizer(stored.metadata, transferFinalizer)) return undefined;
  else if (mayGo(tools, stored)) removeFinalizer(draft.metadata, transferFinalizer);
  if ((await write()) !== stored) return { recheckMs: 0 };

  const status = (draft.status ??= {});
  const wait = begin(stored, status) ? undefined : await advance(tools, stored, status, signal);
  const conditionText = advise(describe(status, wait), stored);
  reportCondition(stored.metadata, status, readyCondition, conditionText, clock.now());
  await write();
  if (status.phase !== stored.status?.phase) return announce(tools, stored, status);
  if (wait !== undefined)
    return { recheckMs: wait.isProblem ? troubleRecheckMs : findRecheckDelayMs(status, clock.now()) };
  return restAfter(conditionText, status);
}

function restAfter(conditionText: ConditionText, status: TransferStatus): WorkResult | undefined {
  const recheckMs = recheckStalledMs(conditionText, status);
  return recheckMs === undefined ? undefined : { recheckMs };
}

function hasEnded({ phase }: TransferStatus = {}): boolean {
  return phase === undefined || phase === 'Completed' || phase === 'Failed';
}

function mayGo({ clock, events }: TransferTools, stored: Transfer): boolean {
  if (hasEnded(stored.status)) return true;
  if (clock.now() - Date.parse(stored.metadata.deletionTimestamp ?? '') < farewellMs) return false;
  events.record(
    stored,
    'Warning',
    'NotTidied',
    'the other cluster does not answer: an instance or volume that still has spec.hold stays stopped until you remove that field, on one side only',
  );
  return true;
}

/** Starts or cancels a run, and returns whether it did. The change is stored before it is acted on. */
function begin({ metadata, spec }: Transfer, status: TransferStatus): boolean {
  const { phase } = status;
  if (isDeleting(metadata)) {
    if (phase === 'HandingOver' || phase === 'Tidying') return false;
    Object.assign(status, { phase: 'Tidying', failure: 'it was cancelled' });
    return true;
  }
  if (!hasEnded(status) || (phase !== undefined && status.request === spec.request)) return false;
  const run = digestOf(metadata.uid, status.run, spec.request);
  const forgotten = { final: undefined, disks: undefined, failure: undefined, passAt: undefined };
  Object.assign(status, { phase: 'Pending', request: spec.request, run, ...forgotten });
  return true;
}

async function advance(
  { clock, clusters, events }: TransferTools,
  stored: Transfer,
  status: TransferStatus,
  signal: AbortSignal,
): Promise<PhaseWait | undefined> {
  const { spec } = stored;
  const { namespace = 'default' } = stored.metadata;
  const context: TransferContext = {
    stored,
    spec,
    status,
    run: status.run ?? '',
    nowMs: clock.now(),
    source: new TransferEndpoint(clusters, spec.from, namespace, signal),
    target: new TransferEndpoint(
      clusters,
      spec.to,
      spec.targetNamespace ?? namespace,
      signal,
      spec.targetNamespace !== undefined,
    ),
    warn: (reason, message) => events.record(stored, 'Warning', reason, message),
  };
  try {
    const next = await phases[status.phase ?? 'Pending']?.(context);
    if (typeof next !== 'string') return next;
    if (next === 'HandingOver') await requireSourcesOnHold(context);
    status.phase = next;
    return undefined;
  } catch (error) {
    signal.throwIfAborted();
    if (isApiError(error, 'AlreadyExists', 'Conflict')) return { waitsFor: 'a concurrent change' };
    const message = sanitizeAndTruncateLine(describeError(error), longestMessage);
    if (!isLasting(error, status)) return { waitsFor: `a retry after: ${message}`, isProblem: true };
    Object.assign(status, { phase: 'Tidying', failure: message });
    return undefined;
  }
}

/** Whether the error fails the transfer: a refusal, as by a role, a quota or a schema, while it can still be cancelled. */
function isLasting(error: unknown, { phase }: TransferStatus): boolean {
  if (phase === 'HandingOver' || phase === 'Tidying') return false;
  return (
    error instanceof TransferRefused ||
    (error instanceof Error && isApiError(error.cause, 'Forbidden', 'Invalid'))
  );
}

function describe(
  { phase = 'Pending', failure }: TransferStatus,
  wait: PhaseWait | undefined,
): ConditionText {
  if (phase === 'Completed') return { status: 'True', reason: phase, message: '' };
  if (phase === 'Failed') return { status: 'False', reason: phase, message: failure ?? '', isStalled: true };
  const words = [failure, wait && `waiting for ${wait.waitsFor}`].filter((word) => word !== undefined);
  const message = sanitizeAndTruncateLine(words.join('; '), 2 * longestMessage);
  return { status: 'False', reason: wait?.isProblem === true ? 'Retrying' : phase, message };
}

function advise(
  conditionText: ConditionText,
  { metadata: { namespace = 'default' } }: Transfer,
): ConditionText {
  const advice = adviseOnRights(conditionText.message, namespace);
  return advice === undefined
    ? conditionText
    : { ...conditionText, message: `${conditionText.message}; ${advice}` };
}

function announce(
  { events }: TransferTools,
  stored: Transfer,
  { phase, failure = '' }: TransferStatus,
): WorkResult {
  const { of, mode = 'Copy' } = stored.spec;
  if (phase === 'Failed') events.record(stored, 'Warning', 'Failed', failure);
  if (phase === 'Completed' && mode !== 'Replicate')
    events.record(stored, 'Normal', 'Completed', `${of.name} has arrived`);
  return { recheckMs: 0 };
}
