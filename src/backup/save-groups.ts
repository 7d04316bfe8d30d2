import { backupLabel } from '../api/cluster/backup.ts';
import { type ByteProgress, createProgressMeter } from '../api/formats/progress.ts';
import type { Instance } from '../api/generated/instance.ts';
import { instances, snapshots } from '../api/generated/resources.ts';
import type { Snapshot } from '../api/generated/snapshot.ts';
import { describeError } from '../base/describe-error.ts';
import { repeat } from '../base/repeat.ts';
import { runInLanes, type Lanes } from '../runtime/run-in-lanes.ts';
import { sanitizeAndTruncateLine } from '../base/sanitize-line.ts';
import { throttle } from '../base/throttle.ts';
import { nameSubject, type BackupItem, type BackupSubject, type MissingItem } from './backup-index.ts';
import type { BackupWriter } from './backup-writer.ts';
import { captureGroup } from './capture/capture-group.ts';
import type { ConsistencyGroup } from './capture/group-subjects.ts';
import { withIdleTimeout } from './idle-timeout.ts';
import { isDiskAlreadyDeleted, type ItemToBackUp } from './list-items-to-back-up.ts';
import type { DiskStreamDeps } from './open-content.ts';
import { getSubject } from './subject-access.ts';
import type { ProgressAmount } from '../api/byte-progress.ts';

export interface SavingOrder {
  readonly writer: BackupWriter;
  readonly schedule: string;
  /** Reports progress. Throws if the backup was cancelled. */
  readonly report: (
    message: string,
    items?: { readonly done: number; readonly total: number },
    bytes?: ProgressAmount,
  ) => Promise<void>;
}

export interface Progress {
  readonly atStart: readonly ItemToBackUp[];
  readonly total: number;
  readonly items: BackupItem[];
  readonly missing: MissingItem[];
}

interface Groups {
  readonly groups: readonly ConsistencyGroup[];
  readonly lanes: Lanes<ConsistencyGroup>;
  readonly progress: Progress;
}

interface Saving extends SavingOrder {
  readonly progress: Progress;
  /** Like `report`, but skips most calls. */
  readonly show: SavingOrder['report'];
}

const reportEveryMs = 3_000;

/** Adds each disk or image to the progress's items, or to what is missing. Rejects only if the backup was cancelled. */
export async function saveGroups(
  deps: DiskStreamDeps,
  order: SavingOrder,
  { groups, lanes, progress }: Groups,
  parent: AbortSignal,
): Promise<void> {
  const cancelled = new AbortController();
  const signal = AbortSignal.any([parent, cancelled.signal]);
  const report: SavingOrder['report'] = (...progressNow) =>
    order.report(...progressNow).catch((error: unknown) => cancelled.abort(error));
  const saving = { ...order, progress, report, show: throttle(deps.clock, reportEveryMs / 2, report) };
  await runInLanes(groups, lanes, (group) => saveGroup(deps, saving, group, signal));
  signal.throwIfAborted();
}

async function saveGroup(
  deps: DiskStreamDeps,
  saving: Saving,
  group: ConsistencyGroup,
  signal: AbortSignal,
): Promise<void> {
  const { atStart, total, items, missing } = saving.progress;
  let captured: ReadonlyMap<string, Captured | Error> | undefined;
  for (const one of group) {
    signal.throwIfAborted();
    const done = items.length + missing.length;
    await saving.report(describeSaving(one, saving.progress), { done, total });
    signal.throwIfAborted();
    captured ??= await capture(deps, group, saving.schedule, signal);
    try {
      items.push(await save(deps, saving, { one, captured: captured.get(one.uid) }, signal));
    } catch (error) {
      signal.throwIfAborted();
      const failure = sanitizeAndTruncateLine(describeError(error), 500);
      const reason = await explainLack(deps, { one, failure, atStart }, signal).catch(() => failure);
      if (reason !== undefined) missing.push({ ...one, reason });
    }
  }
  // Snapshots that cannot be deleted now are deleted at the end of the backup, or expire.
  if (group[0]?.kind !== 'Image')
    await removeSnapshots(deps, saving.schedule, signal, group).catch(() => undefined);
}

function describeSaving(one: ItemToBackUp, { items, missing, total }: Progress): string {
  return `${items.length + missing.length + 1} of ${total}: ${nameSubject(one)}`;
}

interface Captured {
  readonly object: BackupItem['object'];
  readonly snapshot: Snapshot | undefined;
}

async function capture(
  deps: DiskStreamDeps,
  group: ConsistencyGroup,
  schedule: string,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, Captured | Error>> {
  const disks = group.filter(({ kind }) => kind !== 'Image');
  const taken = disks.length === 0 ? undefined : await captureGroup(deps, disks, schedule, signal);
  const results = new Map<string, Captured | Error>();
  for (const one of group) {
    const snapshot = taken?.get(one.uid);
    const found = await getSubject(deps.clusterApi, one, signal).catch(() => undefined);
    // If the object cannot be read now, a restore takes it from the backup's copy of the store.
    const object =
      found?.metadata.uid === one.uid
        ? { ...found, metadata: { ...found.metadata, managedFields: undefined } }
        : undefined;
    results.set(
      one.uid,
      snapshot instanceof Error ? snapshot : { snapshot, object: object as BackupItem['object'] },
    ); // the object has the subject's kind
  }
  return results;
}

async function save(
  { clock }: DiskStreamDeps,
  { writer, progress, show }: Saving,
  { one, captured }: { readonly one: ItemToBackUp; readonly captured: Captured | Error | undefined },
  signal: AbortSignal,
): Promise<BackupItem> {
  if (captured instanceof Error) throw captured;
  const describe = createProgressMeter(clock, 'read');
  let amount: ByteProgress = { doneBytes: 0 };
  const showAmount = (): void => {
    const [text, bytes] = describe(amount);
    void show(`${describeSaving(one, progress)}, ${text}`, undefined, bytes);
  };
  const saved = await withIdleTimeout(
    clock,
    (moved, until) =>
      writer.saveItem(one, captured?.snapshot, {
        signal: until,
        onProgress(doneBytes = amount.doneBytes, totalBytes = amount.totalBytes) {
          amount = { doneBytes, totalBytes };
          moved();
        },
      }),
    signal,
  ).finally(repeat(clock, () => reportEveryMs, showAmount));
  return { ...one, ...saved, object: captured?.object, capture: captured?.snapshot?.status?.capture };
}

interface Lack {
  readonly one: ItemToBackUp;
  readonly failure: string;
  readonly atStart: readonly ItemToBackUp[];
}

/** Returns why the backup lacks the instance, volume or image, or undefined if that was deleted since the backup began. */
async function explainLack(
  { clusterApi }: DiskStreamDeps,
  { one, failure, atStart }: Lack,
  signal: AbortSignal,
): Promise<string | undefined> {
  const stored = await getSubject(clusterApi, one, signal);
  if (stored?.metadata.uid === one.uid && !isDiskAlreadyDeleted(stored)) return failure;
  if (one.kind !== 'Instance') return undefined;
  const { items } = await clusterApi.list(instances, { namespace: one.namespace }, signal);
  return explainAbsence(one, items, atStart);
}

/** Deletes the schedule's Snapshots: those of one group, or else all. */
export async function removeSnapshots(
  { clusterApi }: DiskStreamDeps,
  schedule: string,
  signal: AbortSignal,
  group?: ConsistencyGroup,
): Promise<void> {
  const { items } = await clusterApi.list(snapshots, { labelSelector: `${backupLabel}=${schedule}` }, signal);
  const subjects = group?.map(nameSubject);
  for (const { metadata, spec } of items) {
    const isDue =
      subjects?.includes(nameSubject({ ...spec.of, namespace: metadata.namespace ?? '' })) ?? true;
    if (isDue && metadata.deletionTimestamp === undefined)
      await clusterApi.delete(snapshots, metadata, {}, signal);
  }
}

/**
 * Returns why a backup lacks an instance that disappeared during the run, or undefined if it was simply deleted. A rename
 * replaces the object, and after two renames nothing records the first name. So any newly renamed instance in the namespace
 * may be the missing one.
 */
function explainAbsence(
  { namespace }: BackupSubject,
  instances: readonly Instance[],
  atStart: readonly BackupSubject[],
): string | undefined {
  const known = new Set(atStart.map(({ uid }) => uid));
  const successor = instances.find(
    ({ metadata, status }) =>
      metadata.namespace === namespace && status?.renamedFrom !== undefined && !known.has(metadata.uid ?? ''),
  );
  return (
    successor &&
    `it may have been renamed to ${successor.metadata.name} during the backup; the next backup will include it`
  );
}
