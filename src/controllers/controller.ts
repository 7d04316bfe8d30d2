import { isApiError } from '../api/api-error.ts';
import type { ConditionText } from '../api/conditions.ts';
import { readyCondition, recheckStalledMs } from '../api/report-condition.ts';
import { keyOf, type Resource } from '../api/resource.ts';
import type { Clock } from '../base/clock.ts';
import { copyJson } from '../base/copy-json.ts';
import type { Logger } from '../base/logger.ts';
import { isDeleting } from '../reconcilers/finalizers.ts';
import { summarizeDeletion } from '../reconcilers/in-use.ts';
import type { Draft } from '../reconcilers/draft.ts';
import type { Step } from '../reconcilers/step.ts';
import type { Random } from '../runtime/backoff.ts';
import type { ClusterWriter } from '../runtime/cluster-api.ts';
import type { Informer } from '../runtime/informer.ts';
import { debouncedOwnKeys } from '../runtime/debounced-own-keys.ts';
import { mergeKeys, ownKeys, type KeyStream } from '../runtime/key-stream.ts';
import type { EventRecorder } from '../runtime/record-event.ts';
import {
  createWorkQueue,
  type WorkQueue,
  type WorkQueueCounts,
  type WorkResult,
} from '../runtime/work-queue.ts';
import { commitDraft } from './commit-draft.ts';
import { createConditionEvents, type ConditionEvents, type Reconcilable } from './condition-events.ts';
import { trackUncachedWrites, type UncachedWrites } from './uncached-writes.ts';
import { runSteps, setDraftCondition } from './run-steps.ts';

/** The dependencies that all controllers share. */
export interface ControllerTools {
  readonly clusterApi: Pick<ClusterWriter, 'delete' | 'mergePatch'>;
  readonly events: Pick<EventRecorder, 'record'>;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

/** The controller of one kind: its triggers and its reconcile steps. */
export interface KindController<T extends Reconcilable, Deps> {
  readonly resource: Resource<T>;
  readonly informer: Informer<T>;
  /** Additional keys to reconcile, besides those of changed objects. */
  readonly alsoOn?: readonly KeyStream[];
  /**
   * Defers the reconciles of a burst of writes until the client has finished, then runs more of them at once, and limits
   * their Warning Events.
   */
  readonly isWrittenInBulk?: boolean;
  /** Steps that manage finalizers. If they change anything, the reconcile ends after them. */
  readonly metadataSteps?: readonly Step<T, Deps>[];
  readonly statusSteps: readonly Step<Draft<T>, Deps>[];
  /** Run instead of `statusSteps` while the object is being deleted. */
  readonly deletionSteps?: readonly Step<Draft<T>, Deps>[];
  /** Returns how long to defer the status write, if at all. */
  readonly putOffStatusMs?: (stored: T) => number | undefined;
  readonly depsFor: (stored: T) => Deps;
  /** Returns the `Ready` condition for a reconcile that ended before its steps set one. Undefined leaves it to its owner. */
  readonly summarize?: (
    stored: T,
    draft: Draft<T>,
    unsettled: ConditionText | undefined,
  ) => ConditionText | undefined;
  /** Whether the member reports `Ready` even during a deletion. Two writers would overwrite each other forever. */
  readonly isReadyOfMember?: (draft: Draft<T>) => boolean;
  /** Reverts the bookkeeping of `depsFor` after a failed commit. */
  readonly undo?: (key: string) => void;
}

export interface Controller {
  readonly name: string;
  readonly counts: WorkQueueCounts;
  run(signal: AbortSignal): Promise<void>;
}

// Workers mostly wait for their writes, and concurrent writes share a commit.
const workers = 8;
const bulkWorkers = 64;
const deadlineMs = 60_000;

export function createController<T extends Reconcilable, Deps>(
  kind: KindController<T, Deps>,
  tools: ControllerTools,
): Controller {
  const { resource, informer, alsoOn = [], isWrittenInBulk = false } = kind;
  const { clock, random, logger } = tools;
  const name = resource.plural;
  const conditionEvents = createConditionEvents(informer, tools.events, clock, { isWrittenInBulk });
  const ownWrites = trackUncachedWrites();
  const queue = createWorkQueue({
    name,
    workers: isWrittenInBulk ? bulkWorkers : workers,
    deadlineMs,
    clock,
    random,
    logger,
    handle: (key, signal) => reconcile(kind, { ...tools, conditionEvents, ownWrites }, key, signal),
  });
  const keys = mergeKeys(isWrittenInBulk ? debouncedOwnKeys(informer, clock) : ownKeys(informer), ...alsoOn);
  return createQueueController(name, queue, keys, () => conditionEvents.close());
}

/** Builds a controller from a queue and its triggers, for work that is not the steps of one kind. */
export function createQueueController(
  name: string,
  queue: WorkQueue,
  keys: KeyStream,
  close: (signal: AbortSignal) => void = () => undefined,
): Controller {
  return {
    name,
    get counts() {
      return queue.counts;
    },
    async run(signal) {
      keys.feed(queue, signal);
      await queue.run(signal).finally(() => close(signal));
    },
  };
}

interface PassTools<T extends Reconcilable> extends ControllerTools {
  readonly conditionEvents: ConditionEvents<T>;
  readonly ownWrites: UncachedWrites;
}

async function reconcile<T extends Reconcilable, Deps>(
  kind: KindController<T, Deps>,
  tools: PassTools<T>,
  key: string,
  signal: AbortSignal,
): Promise<WorkResult | undefined> {
  const stored = kind.informer.get(key);
  if (stored === undefined) {
    tools.ownWrites.forget(key);
    return undefined;
  }
  if (tools.ownWrites.isOutdated(key, stored)) return undefined;
  try {
    const draft = copyJson(stored);
    if (await reconcileMetadata(kind, tools, { stored, draft }, signal)) return undefined;
    const recheckMs = kind.putOffStatusMs?.(stored);
    if (recheckMs !== undefined) return { recheckMs };
    return await reconcileStatus(kind, tools, { stored, draft: withStatus(draft) }, signal);
  } catch (error) {
    kind.undo?.(key);
    // The object was deleted since it was cached, so there is nothing left to reconcile.
    if (isApiError(error, 'NotFound')) return undefined;
    throw error;
  }
}

/** Returns true if it wrote a change, which requeues the key with the new version. Otherwise the draft is unchanged. */
async function reconcileMetadata<T extends Reconcilable, Deps>(
  { resource, metadataSteps = [], depsFor }: KindController<T, Deps>,
  { clusterApi, ownWrites }: PassTools<T>,
  { stored, draft }: { readonly stored: T; readonly draft: T },
  signal: AbortSignal,
): Promise<boolean> {
  const deps = depsFor(stored);
  for (const step of metadataSteps) await step.run(draft, deps, signal);
  const written = await commitDraft(clusterApi, { resource, stored, draft }, signal);
  if (written === stored) return false;
  ownWrites.note(keyOf(written), written);
  return true;
}

async function reconcileStatus<T extends Reconcilable, Deps>(
  kind: KindController<T, Deps>,
  { clusterApi, clock, conditionEvents, ownWrites }: PassTools<T>,
  { stored, draft }: { readonly stored: T; readonly draft: Draft<T> },
  signal: AbortSignal,
): Promise<WorkResult | undefined> {
  const { resource, statusSteps, deletionSteps = [], depsFor } = kind;
  const steps = isDeleting(stored.metadata) ? deletionSteps : statusSteps;
  const nowMs = clock.now();
  const result = await runSteps(steps, draft, depsFor(stored), nowMs, signal);
  const summary = findSummary(kind, stored, draft, result.unsettled);
  if (summary !== undefined) setDraftCondition(draft, readyCondition, summary, nowMs);
  if (result.error === undefined && !saysReady(kind))
    draft.status.observedGeneration = stored.metadata.generation;
  const written = await commitDraft(clusterApi, { resource, stored, draft }, signal);
  if (written !== stored) ownWrites.note(keyOf(written), written);
  conditionEvents.report(stored, result.changed);
  if (result.error !== undefined) throw new Error(`reconciling ${resource.kind}`, { cause: result.error });
  if (result.recheckMs !== undefined) return { recheckMs: result.recheckMs };
  const said = summary ?? result.unsettled;
  const recheckMs = said && recheckStalledMs(said, draft.status);
  // The problem is reported already, so objects that have no status yet go before this one's `Stalled`.
  return recheckMs === undefined ? undefined : { recheckMs, isBackground: true };
}

function findSummary<T extends Reconcilable, Deps>(
  { isReadyOfMember, summarize }: KindController<T, Deps>,
  stored: T,
  draft: Draft<T>,
  unsettled: ConditionText | undefined,
): ConditionText | undefined {
  if (isReadyOfMember?.(draft) === true) return undefined;
  return summarizeDeletion(draft) ?? summarize?.(stored, draft, unsettled);
}

/** Whether the kind reports `Ready`. If not, a completed pass is all that `observedGeneration` has to express. */
function saysReady<T extends Reconcilable, Deps>({
  summarize,
  statusSteps,
}: KindController<T, Deps>): boolean {
  return summarize !== undefined || statusSteps.some(({ condition }) => condition === readyCondition);
}

function withStatus<T extends Reconcilable>(draft: T): Draft<T> {
  draft.status ??= {};
  return draft as Draft<T>; // the status was just set
}
