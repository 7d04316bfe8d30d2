import { nameCapture } from '../../../src/api/capture/build-capture.ts';
import { readSnapshotGroup } from '../../../src/api/capture/with-volumes.ts';
import { instances, snapshots } from '../../../src/api/generated/resources.ts';
import { listCopiedDisks, nameStandbySync } from '../../../src/api/healing/standby.ts';
import { locateSnapshot } from '../../../src/hostagent/storage/locate-snapshot.ts';
import { nameSnapshot } from '../../../src/hostagent/storage/content/tree-entries.ts';
import type { Observer } from '../record/observer.ts';
import { type Span } from '../record/recording.ts';
import type { World } from '../world.ts';

interface Report {
  readonly atMs: number;
  /** The Snapshots that the copy consists of. */
  readonly names: readonly string[];
}

/** Guarantee 8: the disks of a copy that is reported as sound had these contents at one and the same moment. */
export function checkCaptures({ observer, captures }: World, backups: readonly Span[]): readonly string[] {
  const changes = observer.listChanges(snapshots);
  return listReports(observer, backups).flatMap(({ atMs, names }) => {
    const parts = names.flatMap((name) => {
      const snapshot = changes.findLast((one) => one.name === name && one.atMs <= atMs && one.after)?.after;
      const place = snapshot && locateSnapshot(snapshot);
      const moment = place && captures?.get(nameSnapshot(place));
      return moment ? { disk: place.volume, content: moment.get(nameSnapshot(place)), moment } : [];
    });
    const existed = parts.some(({ moment }) =>
      parts.every(({ disk, content }) => moment.get(disk) === content),
    );
    return existed || parts.length === 0
      ? []
      : `${names.join(' and ')} are reported as sound, but are a state that never existed`;
  });
}

/** Every standby copy counts as sound, and so does each Snapshot of a complete backup. */
function listReports(observer: Observer, backups: readonly Span[]): readonly Report[] {
  const ofSnapshots = observer.listChanges(snapshots).flatMap(({ atMs, name, before, after }) => {
    const isSaved =
      name.includes('.backup-tmp-') &&
      after?.status?.takenAt !== undefined &&
      backups.some(({ startMs, endMs }) => startMs < atMs && atMs < endMs);
    const isSound = isSaved || ['Hooks', 'Instant'].includes(after?.status?.capture?.consistency ?? '');
    return after && isSound && before?.status?.takenAt === undefined
      ? { atMs, names: readSnapshotGroup(after) ?? [] }
      : [];
  });
  const ofStandbys = observer.listChanges(instances).flatMap(({ atMs, before, after }) => {
    const copy = after?.status?.standby?.copy;
    if (after === undefined || copy === undefined || copy.at === before?.status?.standby?.copy?.at) return [];
    return {
      atMs,
      names: listCopiedDisks(after, copy).map((disk) => nameCapture(nameStandbySync(copy), disk)),
    };
  });
  return [...ofSnapshots, ...ofStandbys];
}
