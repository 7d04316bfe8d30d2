import { buildCapture } from '../../api/capture/build-capture.ts';
import { findCondition, isTrue } from '../../api/conditions.ts';
import { cannotMoveReason } from '../../api/placement/move.ts';
import { addDuration } from '../../api/formats/duration.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { storageVolumes } from '../../api/generated/resources.ts';
import type { Snapshot } from '../../api/generated/snapshot.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { parseInstanceSchedule } from '../../api/formats/schedule.ts';

const minuteMs = 60_000;
// A snapshot missed during a leader change is still taken. After a longer outage, a late one would only be surprising.
const graceMs = 10 * minuteMs;

export type ScheduledSnapshotSource = Instance | StorageVolume;

/** Returns when a scheduled snapshot was last due, or undefined if none is to be taken now. */
export function findSnapshotDueTime(source: ScheduledSnapshotSource, nowMs: number): number | undefined {
  const { metadata, spec } = source;
  const schedule = spec.snapshots?.schedule;
  if (schedule === undefined || !isWorthKeeping(source)) return undefined;
  const { isDue, isDueAtStart } = parseInstanceSchedule(schedule, metadata.uid ?? '');
  const beginMs = Math.max(nowMs - graceMs, Date.parse(metadata.creationTimestamp ?? ''));
  const startMs = (isDueAtStart && !isVolume(source) && Date.parse(source.status?.startedAt ?? '')) || 0;
  for (let ms = Math.floor(nowMs / minuteMs) * minuteMs; ms > Math.max(beginMs, startMs); ms -= minuteMs) {
    if (isDue(ms)) return ms;
  }
  return startMs >= beginMs ? startMs : undefined;
}

/** The name contains the due time, so that no second snapshot can be created for it. */
export function buildScheduledSnapshot(source: ScheduledSnapshotSource, dueMs: number): Snapshot {
  const { metadata, spec } = source;
  const { name, namespace = '' } = metadata;
  const of = { kind: isVolume(source) ? 'StorageVolume' : 'Instance', name } as const;
  const endMs = addDuration(dueMs, spec.snapshots?.expiry ?? '');
  // Include seconds only if the time is not a whole minute, which happens only for `@startup`.
  const stamp = formatTimestamp(dueMs)
    .slice(0, dueMs % minuteMs === 0 ? 16 : 19)
    .replaceAll(/[-:]/g, '')
    .replace('T', '-');
  const wanted = {
    ...(endMs !== undefined && { expiresAt: formatTimestamp(endMs) }),
    ...(!isVolume(source) && source.spec.snapshots?.withVolumes === false && { withVolumes: false }),
  };
  return buildCapture({ purpose: 'schedule', id: stamp, namespace, nowMs: dueMs, spec: wanted }, of);
}

function isWorthKeeping(source: ScheduledSnapshotSource): boolean {
  // A held copy has no complete disk yet. During a live move, a snapshot would abort the move or be copied while the VM is
  // paused.
  if (source.spec.hold !== undefined) return false;
  // A volume that cannot move to the member in its spec is not Ready, but still has its files.
  if (isVolume(source))
    return (
      isTrue(source.status, 'Ready') || findCondition(source.status, 'Ready')?.reason === cannotMoveReason
    );
  const state = source.status?.state;
  return state === 'Running' || (state === 'Stopped' && source.spec.snapshots?.whenStopped === true);
}

function isVolume(source: ScheduledSnapshotSource): source is StorageVolume {
  return source.kind === storageVolumes.kind;
}
