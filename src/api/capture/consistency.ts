import type { SnapshotStatusCapture } from '../generated/snapshot.ts';

/** What was observed when disks were captured. Copies of earlier releases have none. */
export type Capture = Pick<SnapshotStatusCapture, 'consistency' | 'missingVolumes'>;
export type Consistency = NonNullable<Capture['consistency']>;

/** The worst comes first. */
const ranking: readonly Consistency[] = ['Torn', 'Unknown', 'Instant', 'Hooks'];
const words: Readonly<Record<Consistency, string>> = {
  Torn: 'torn',
  Unknown: 'unknown',
  Instant: 'one instant',
  Hooks: 'with hooks',
};

export const tornCaptureMessage =
  'it is torn, because the copy outlasted the freeze and has some later writes; ' +
  'raise snapshots.freeze_timeout (spec.snapshots.freezeSeconds) of the instance, or use a pool with native snapshots';

export function isCaptureTorn(capture: Capture | undefined): boolean {
  return capture?.consistency === 'Torn';
}

/** Returns why a capture that was just taken cannot be trusted. A member of an earlier release reports none. */
export function findInconsistency(capture: Capture | undefined): string | undefined {
  if (capture?.consistency === 'Unknown')
    return 'it may be torn: its member restarted, or the disk moved, while it was taken';
  return isCaptureTorn(capture) ? tornCaptureMessage : undefined;
}

/** Returns what holds for all of these together. */
export function combineCaptures(captures: readonly (Capture | undefined)[]): Capture {
  const found = new Set(captures.map((one) => one?.consistency ?? 'Unknown'));
  const missingVolumes = [...new Set(captures.flatMap((one) => one?.missingVolumes ?? []))]
    .toSorted()
    .slice(0, 1_000);
  return {
    consistency: ranking.find((one) => found.has(one)) ?? 'Unknown',
    ...(missingVolumes.length > 0 && { missingVolumes }),
  };
}

/** For lists, such as "one instant; with data; without logs". */
export function describeCapture(capture: SnapshotStatusCapture | undefined): string {
  const { consistency = 'Unknown', missingVolumes = [], volumes = [] } = capture ?? {};
  return [
    words[consistency],
    ...(volumes.length === 0 ? [] : [`with ${volumes.map(({ name }) => name).join(', ')}`]),
    ...(missingVolumes.length === 0 ? [] : [`without ${missingVolumes.join(', ')}`]),
  ].join('; ');
}

/** For a copy of the snapshot that leaves the Snapshots of its volumes behind. */
export function withoutVolumeSnapshots(capture: SnapshotStatusCapture | undefined): Capture | undefined {
  const left = capture?.volumes?.map(({ name }) => name);
  return capture && combineCaptures([capture, { ...capture, missingVolumes: left }]);
}
