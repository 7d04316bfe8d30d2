import { randomBytes } from 'node:crypto';
import { backupLabel } from '../../api/cluster/backup.ts';
import { findCondition } from '../../api/conditions.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import { snapshots } from '../../api/generated/resources.ts';
import type { Snapshot, SnapshotOf } from '../../api/generated/snapshot.ts';
import { readyCondition } from '../../api/report-condition.ts';
import { nameSnapshotOf } from '../../api/storage/snapshot-names.ts';
import { findSource } from '../../api/storage/snapshot-source.ts';
import { describeError } from '../../base/describe-error.ts';
import type { Wanted } from '../list-wanted.ts';
import { reach, type ContentDeps } from '../open-content.ts';
import { getSubject } from '../subject-access.ts';
import type { Group } from './group-subjects.ts';

// The pause between polls is a tenth of the time waited so far, within these bounds.
const shortestPauseMs = 10;
const longestPauseMs = 300;
// For a member to begin, as after a move.
const patienceMs = 60_000;
// A pool that has no snapshots of its own copies the disk.
const longestTakingMs = 6 * 3_600_000;
// In case the member that writes the backup dies.
const snapshotLifeMs = 48 * 3_600_000;

/**
 * Takes a Snapshot of each subject, and returns it or the failure by the subject's uid. Rejects only if the signal aborts. The
 * caller deletes the Snapshots by their label, also after a failure.
 */
export async function captureGroup(
  deps: ContentDeps,
  group: Group,
  schedule: string,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, Error | Snapshot>> {
  const results = new Map<string, Error | Snapshot>();
  for (const subject of group) {
    try {
      results.set(subject.uid, await takeSnapshot(deps, subject, schedule, signal));
    } catch (error) {
      signal.throwIfAborted();
      results.set(subject.uid, error instanceof Error ? error : new Error(describeError(error)));
    }
  }
  return results;
}

async function takeSnapshot(
  deps: ContentDeps,
  subject: Wanted,
  schedule: string,
  signal: AbortSignal,
): Promise<Snapshot> {
  const { clusterApi, clock } = deps;
  const { namespace } = subject;
  const source = await getSubject(clusterApi, subject, signal);
  await reach(deps, source?.status?.member ?? '', signal);
  const of: SnapshotOf = {
    kind: subject.kind === 'Instance' ? 'Instance' : 'StorageVolume',
    name: subject.name,
  };
  const name = nameSnapshotOf(of, `backup-${randomBytes(3).toString('hex')}`);
  const { apiVersion, kind } = snapshots;
  const metadata = { namespace, name, labels: { [backupLabel]: schedule } };
  const spec = { of, expiresAt: formatTimestamp(clock.now() + snapshotLifeMs) };
  await clusterApi.create(snapshots, { apiVersion, kind, metadata, spec }, signal);
  const startMs = clock.monotonicMs();
  for (;;) {
    const waitedMs = clock.monotonicMs() - startMs;
    await clock.sleep(Math.min(longestPauseMs, Math.max(shortestPauseMs, waitedMs / 10)), signal);
    const seen = await clusterApi.get(snapshots, { namespace, name }, signal);
    if (seen === undefined) throw new Error('its snapshot was deleted during the backup');
    if (evaluateTaking(seen, waitedMs) === 'taken') {
      if (findSource(seen)?.uid === subject.uid) return seen;
      throw new Error('it was replaced by another object with the same name');
    }
    if (seen.status?.member !== undefined) await reach(deps, seen.status.member, signal);
  }
}

function evaluateTaking({ status }: Snapshot, waitedMs: number): 'taken' | 'underWay' {
  const ready = findCondition(status, readyCondition);
  if (ready?.status === 'True') return 'taken';
  const limitMs = ready?.reason === 'Taking' ? longestTakingMs : patienceMs;
  if (ready?.reason !== 'Failed' && waitedMs < limitMs) return 'underWay';
  throw new Error(`no snapshot was taken: ${ready?.message ?? 'its member has not processed it'}`);
}
