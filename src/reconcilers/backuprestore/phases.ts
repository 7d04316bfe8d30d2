import { isItemFinished, isRestoreFinished, restoreRejectedReason } from '../../api/cluster/backup.ts';
import { findCondition, setCondition, type ConditionText } from '../../api/conditions.ts';
import type { BackupRestore } from '../../api/generated/backup-restore.ts';
import type { Member } from '../../api/generated/member.ts';
import type { StoragePool } from '../../api/generated/storage-pool.ts';
import { restoreFinalizer } from '../../api/names.ts';
import { findExpiryMs } from '../../api/find-expiry.ts';
import { isSharedDriver } from '../../api/storage/is-shared-driver.ts';
import type { Draft } from '../draft.ts';
import { addFinalizer, isDeleting, removeFinalizer } from '../finalizers.ts';
import { settled, type Outcome, type Step } from '../step.ts';
import { failed, isLost, type ItemPlan } from './plan-item.ts';
import { noUploadMessage } from './record-item.ts';

type Restore = Draft<BackupRestore>;

export interface RestoreDeps {
  readonly nowMs: () => number;
  readonly listRestores: () => readonly BackupRestore[];
  readonly getMember: (name: string) => Member | undefined;
  readonly isOnline: (member: string) => boolean;
  /** Whether an instance or volume is assigned to a member of this name, which may have been removed. */
  readonly hasDisks: (member: string) => boolean;
  readonly getPool: (name: string) => StoragePool | undefined;
  readonly resetPool: (pool: StoragePool, signal: AbortSignal) => Promise<void>;
  /** Carries out `plan`, or else the item's next step, and updates its entry in `status.items`. */
  readonly advanceItem: (
    draft: Restore,
    index: number,
    signal: AbortSignal,
    plan?: ItemPlan,
  ) => Promise<void>;
  /** Removes what a failed item has left in `status.recovery` of its object. */
  readonly withdrawOffer: (draft: Restore, index: number, signal: AbortSignal) => Promise<void>;
}

/** The number of images that a member imports at once for one namespace: a third upload would wait, and be dropped. */
const atOnce = 2;
const recheckMs = 300;

export const restoreFinalizerStep: Step<BackupRestore, unknown> = {
  run(draft) {
    if (!isDeleting(draft.metadata)) addFinalizer(draft.metadata, restoreFinalizer);
    else if (isRestoreFinished(draft)) removeFinalizer(draft.metadata, restoreFinalizer);
    return settled;
  },
};

/** Takes a restore from Pending through Running to its final phase. Each phase is stored before its work begins. */
export const phases: Step<Restore, RestoreDeps> = {
  async run(draft, deps, signal) {
    const { spec, status } = draft;
    // A member carries out a restore with `spec.of`, in src/backup/restore.
    if (isRestoreFinished(draft) || spec.of !== undefined) return settled;
    if (status.phase === undefined) {
      const problem = findProblem(draft, deps);
      if (problem !== undefined) return finish(draft, 'Failed', restoreRejectedReason, problem, deps);
      status.phase = 'Pending';
      return settled;
    }
    const { older, newer } = findRivals(draft, deps);
    const superseded = newer && `superseded by BackupRestore ${newer.metadata.name}`;
    const cancellation = isDeleting(draft.metadata) ? 'the BackupRestore was deleted' : superseded;
    if (status.phase === 'Running' || cancellation !== undefined)
      return run(draft, cancellation, deps, signal);
    if (older !== undefined) return waiting('Pending', `waiting for BackupRestore ${older.metadata.name}`);
    for (const pool of (spec.newPools ?? []).flatMap((name) => deps.getPool(name) ?? []))
      if (
        pool.status?.members?.some(({ name, state }) => state === 'Created' && deps.isOnline(name)) !== true
      )
        await deps.resetPool(pool, signal);
    status.phase = 'Running';
    return settled;
  },
};

function findProblem({ spec }: Restore, deps: RestoreDeps): string | undefined {
  const { getMember, getPool, isOnline } = deps;
  for (const [lost, target] of Object.entries(spec.replace ?? {})) {
    if (!isKnown(lost, deps))
      return `${lost} cannot be replaced: it is not a member, and no instance or volume is assigned to it`;
    if (!isLost(getMember(lost))) return `${lost} is online, so its instances are not lost`;
    if (!isOnline(target)) return `${target} cannot replace ${lost}: it does not exist or is not online`;
  }
  const unshared = spec.newPools?.find((name) => !isSharedDriver(getPool(name)?.spec.driver ?? 'dir'));
  return unshared && `there is no shared pool ${unshared}; a new host creates its local pools automatically`;
}

/** A removed member stays known after an accepted restore has reassigned its disks, so that the command can be repeated. */
function isKnown(member: string, { getMember, hasDisks, listRestores }: RestoreDeps): boolean {
  const hasReplaced = ({ spec, status }: BackupRestore): boolean =>
    status?.items !== undefined && Object.hasOwn(spec.replace ?? {}, member);
  return getMember(member) !== undefined || hasDisks(member) || listRestores().some(hasReplaced);
}

/**
 * Finds other unfinished restores of the same objects. They would overwrite each other's `status.recovery`, so the newer
 * restore takes over once it is accepted.
 */
function findRivals(draft: Restore, { listRestores }: RestoreDeps) {
  const uids = new Set(draft.spec.items?.map(({ uid }) => uid));
  const rank = ({ metadata }: BackupRestore): string =>
    `${metadata.creationTimestamp ?? ''} ${metadata.name}`;
  const rivals = listRestores().filter(
    (one) => !isRestoreFinished(one) && one.spec.items?.some(({ uid }) => uids.has(uid)) === true,
  );
  return {
    older: rivals.find((one) => rank(one) < rank(draft)),
    newer: rivals.find((one) => rank(one) > rank(draft) && one.status?.phase !== undefined),
  };
}

async function run(
  draft: Restore,
  cancellation: string | undefined,
  deps: RestoreDeps,
  signal: AbortSignal,
): Promise<Outcome> {
  const { status } = draft;
  const { items = [] } = draft.spec;
  const entries = (status.items ??= []);
  const listActive = (): number[] =>
    entries.flatMap((entry, index) => (isItemFinished(entry) ? [] : [index]));
  const isAbandoned = (): boolean => entries.some(({ message }) => message === noUploadMessage);
  const findNext = () => (cancellation === undefined && !isAbandoned() ? items[entries.length] : undefined);
  if (listActive().length === 0 && findNext() === undefined)
    return conclude(draft, cancellation, deps, signal);
  for (const index of listActive())
    await deps.advanceItem(
      draft,
      index,
      signal,
      cancellation === undefined ? undefined : failed(cancellation),
    );
  for (let free = atOnce - listActive().length; free > 0; free -= 1) {
    const next = findNext();
    // A member looks for the disk of an instance only once it has the instance's image and volumes.
    if (next === undefined || listActive().some((index) => items[index]?.kind !== next.kind)) break;
    await deps.advanceItem(draft, entries.length, signal);
  }
  status.progress = `${entries.filter(isItemFinished).length}/${items.length}`;
  const [first = -1] = listActive();
  const doing = entries[first]?.message;
  return waiting('Running', doing === undefined ? 'in progress' : `${items[first]?.name ?? ''}: ${doing}`);
}

/**
 * Runs only once all results are stored, because an unfinished item would mistake a cleared
 * `status.recovery` for a restored disk.
 */
async function conclude(
  draft: Restore,
  cancellation: string | undefined,
  deps: RestoreDeps,
  signal: AbortSignal,
): Promise<Outcome> {
  const entries = draft.status.items ?? [];
  for (const [index, { state }] of entries.entries())
    if (state === 'Failed') await deps.withdrawOffer(draft, index, signal);
  if (cancellation !== undefined) return finish(draft, 'Cancelled', 'Cancelled', cancellation, deps);
  const lacking = (draft.spec.items?.length ?? 0) - entries.filter(({ state }) => state !== 'Failed').length;
  return lacking === 0
    ? finish(draft, 'Succeeded', 'Succeeded', 'no item lacks its data', deps)
    : finish(draft, 'Failed', 'ItemsFailed', `${lacking} not restored; status.items has the causes`, deps);
}

function finish(
  { status }: Restore,
  phase: 'Cancelled' | 'Failed' | 'Succeeded',
  reason: string,
  message: string,
  { nowMs }: RestoreDeps,
): Outcome {
  status.phase = phase;
  const type = phase === 'Succeeded' ? 'Complete' : 'Failed';
  setCondition(status, { type, status: 'True', reason, message }, nowMs());
  return settled;
}

function waiting(reason: string, message: string): Outcome {
  return { kind: 'waiting', reason, message, recheckMs };
}

function findResult({ status }: BackupRestore) {
  return findCondition(status, 'Complete') ?? findCondition(status, 'Failed');
}

/** Returns the `Ready` condition. */
export function summarizeRestore(_stored: BackupRestore, draft: Restore, unsettled?: ConditionText) {
  // The member that carries out the restore reports its progress.
  if (draft.status.member !== undefined && !isRestoreFinished(draft)) return undefined;
  const { type, reason = 'Pending', message = '' } = findResult(draft) ?? {};
  const status = type === 'Complete' ? 'True' : 'False';
  return unsettled ?? ({ status, reason, message, isStalled: type === 'Failed' } satisfies ConditionText);
}

export function hasExpired(restore: BackupRestore, nowMs: number): boolean {
  return nowMs >= findExpiryMs(restore, findResult(restore)?.lastTransitionTime);
}
