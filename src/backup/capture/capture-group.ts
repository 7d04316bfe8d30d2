import { randomBytes } from 'node:crypto';
import { buildGroupCapture, nameCapture } from '../../api/capture/build-capture.ts';
import { backupLabel } from '../../api/cluster/backup.ts';
import { findCondition } from '../../api/conditions.ts';
import { snapshots } from '../../api/generated/resources.ts';
import type { Snapshot, SnapshotOf } from '../../api/generated/snapshot.ts';
import { readyCondition } from '../../api/report-condition.ts';
import { formatKey, keyOf } from '../../api/resource.ts';
import { longestDiskWorkMs } from '../../api/storage/disk-work.ts';
import { findSource, waitingForGroupReason } from '../../api/storage/snapshot-source.ts';
import { withoutTenantText } from '../../api/tenant-text.ts';
import { throttle } from '../../base/throttle.ts';
import { describeError } from '../../base/describe-error.ts';
import { watchListUntil } from '../../runtime/watch-until.ts';
import type { ItemToBackUp } from '../list-items-to-back-up.ts';
import { requireMemberEndpoint, type DiskStreamDeps } from '../open-content.ts';
import { getSubject } from '../subject-access.ts';
import type { ConsistencyGroup } from './group-subjects.ts';

type Results = Map<string, Error | Snapshot>;

interface Capture {
  readonly schedule: string;
  readonly results: Results;
}

// The maximum number of snapshots in one `spec.group`.
const maxSnapshots = 256;
const memberCheckMs = 2_000;
// How long a member may take to begin a snapshot, for example after a move.
const timeoutMs = 60_000;
const replaced = 'it was replaced by another object with the same name';

/**
 * Snapshots each instance and volume (the subjects) at one moment, and returns each Snapshot or failure by the subject's uid.
 * Rejects only if the signal aborts. The caller deletes the Snapshots by their label, also after a failure.
 */
export async function captureGroup(
  deps: DiskStreamDeps,
  group: ConsistencyGroup,
  schedule: string,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, Error | Snapshot>> {
  const results: Results = new Map();
  try {
    // Look up each subject's member again, because it may have moved since the group was formed.
    const members = new Map<ItemToBackUp, string>();
    for (const subject of group)
      await findMember(deps, subject, signal).then(
        (member) => members.set(subject, member),
        (error: unknown) => results.set(subject.uid, toError(error)),
      );
    for (const local of Map.groupBy(members.keys(), (subject) => members.get(subject)).values())
      for (let at = 0; at < local.length; at += maxSnapshots)
        await captureTogether(deps, local.slice(at, at + maxSnapshots), { schedule, results }, signal);
  } catch (error) {
    for (const { uid } of group) if (!results.has(uid)) results.set(uid, toError(error));
  }
  signal.throwIfAborted();
  return results;
}

async function findMember(deps: DiskStreamDeps, subject: ItemToBackUp, signal: AbortSignal): Promise<string> {
  const source = await getSubject(deps.clusterApi, subject, signal);
  if (source === undefined) throw new Error('it was deleted during the backup');
  if (source.metadata.uid !== subject.uid) throw new Error(replaced);
  const member = source.status?.member ?? '';
  await requireMemberEndpoint(deps, member, signal);
  return member;
}

/** A subject that blocks the group fails, and the others start again without it. */
async function captureTogether(
  deps: DiskStreamDeps,
  subjects: ConsistencyGroup,
  capture: Capture,
  signal: AbortSignal,
): Promise<void> {
  const { namespace = '' } = subjects[0] ?? {};
  // `recoverDisk` relies on the form of the ID to recognize a backup's leftover snapshot that has no Snapshot object.
  const id = randomBytes(3).toString('hex');
  const request = {
    purpose: 'backup',
    id,
    owner: capture.schedule,
    namespace,
    nowMs: deps.clock.now(),
  } as const;
  const disks = subjects.map(describeSource);
  const parts = buildGroupCapture(request, disks);
  const names = new Map(subjects.map((subject) => [subject, nameCapture(request, describeSource(subject))]));
  const blocker =
    (await createSnapshots(deps, subjects, parts, signal)) ??
    (await waitForSnapshots(deps, names, capture, signal));
  if (blocker === undefined) return;
  capture.results.set(blocker.subject.uid, blocker.error);
  const others = subjects.filter((subject) => subject !== blocker.subject);
  if (others.length === 0) return;
  for (const name of names.values()) await deps.clusterApi.delete(snapshots, { namespace, name }, {}, signal);
  for (const { uid } of others) capture.results.delete(uid);
  await captureTogether(deps, others, capture, signal);
}

interface Blocker {
  readonly subject: ItemToBackUp;
  readonly error: Error;
}

async function createSnapshots(
  { clusterApi }: DiskStreamDeps,
  subjects: ConsistencyGroup,
  parts: readonly Snapshot[],
  signal: AbortSignal,
): Promise<Blocker | undefined> {
  for (const [index, subject] of subjects.entries()) {
    try {
      await clusterApi.create(snapshots, parts[index] as Snapshot, signal); // there is one for each subject
    } catch (error) {
      return { subject, error: toError(error) };
    }
  }
  return undefined;
}

async function waitForSnapshots(
  deps: DiskStreamDeps,
  names: ReadonlyMap<ItemToBackUp, string>,
  { schedule, results }: Capture,
  signal: AbortSignal,
): Promise<Blocker | undefined> {
  const { clusterApi, clock } = deps;
  const startMs = clock.monotonicMs();
  const open = new Map(names);
  const requireOnline = throttle(clock, memberCheckMs, async (members: ReadonlySet<string>) => {
    for (const member of members) await requireMemberEndpoint(deps, member, signal);
  });
  const scope = { labelSelector: `${backupLabel}=${schedule}` };
  const { blocker } = await watchListUntil({ clusterApi, clock, signal }, snapshots, scope, async (all) => {
    const byKey = new Map(all.map((one) => [keyOf(one), one]));
    const members = new Set<string>();
    for (const [subject, name] of open) {
      const seen = byKey.get(formatKey({ namespace: subject.namespace, name }));
      const state = evaluateTaking(seen, subject, clock.monotonicMs() - startMs);
      if (seen?.status?.member !== undefined) members.add(seen.status.member);
      if (state === undefined) continue;
      if ('blocks' in state) return { blocker: { subject, error: new Error(state.blocks) } };
      results.set(subject.uid, state.result);
      open.delete(subject);
    }
    if (open.size === 0) return { blocker: undefined };
    await requireOnline(members);
    return undefined;
  });
  return blocker;
}

/** Returns undefined while the snapshot is in progress. */
function evaluateTaking(
  seen: Snapshot | undefined,
  { uid }: ItemToBackUp,
  waitedMs: number,
): { readonly blocks: string } | { readonly result: Error | Snapshot } | undefined {
  if (seen === undefined || seen.metadata.deletionTimestamp !== undefined)
    return { blocks: 'its snapshot was deleted during the backup' };
  const ready = findCondition(seen.status, readyCondition);
  if (ready?.status === 'True') return { result: findSource(seen)?.uid === uid ? seen : new Error(replaced) };
  const message = `no snapshot was taken: ${withoutTenantText(ready?.message ?? 'its member has not processed it')}`;
  if (ready?.reason === 'Failed') return { result: new Error(message) };
  // A snapshot that waits for its group gets twice as long, so that the one that blocks the group times out first.
  const limitsMs: Record<string, number> = {
    Taking: longestDiskWorkMs,
    [waitingForGroupReason]: 2 * timeoutMs,
  };
  return waitedMs < (limitsMs[ready?.reason ?? ''] ?? timeoutMs) ? undefined : { blocks: message };
}

function describeSource({ kind, name }: ItemToBackUp): SnapshotOf {
  return { kind: kind === 'Instance' ? kind : 'StorageVolume', name };
}

function toError(error: unknown): Error {
  return error instanceof Error ? error : new Error(describeError(error));
}
