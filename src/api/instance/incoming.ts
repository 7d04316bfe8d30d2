import { apiError } from '../api-error.ts';
import type { Snapshot } from '../generated/snapshot.ts';

/** The `spec.hold` of an instance whose disk a client is writing with `files?rsync=receive`. */
export const incomingRsyncHold = 'incoming';

/** An annotation on a Snapshot that was copied from another server: the time at which the original was taken. */
export const takenAtAnnotation = 'muster.dev/taken-at';

/** Returns the time of a snapshot that has just been taken. An annotation that is not a past time is ignored. */
export function readSnapshotTimeMs({ metadata }: Snapshot, nowMs: number): number {
  const givenMs = Date.parse(metadata.annotations?.[takenAtAnnotation] ?? '');
  return givenMs > 0 && givenMs < nowMs ? givenMs : nowMs;
}

/** The sender stores the container's IDs from `inside` on as those from `stored` on. */
export interface IdShiftRange {
  readonly inside: number;
  readonly stored: number;
  readonly count: number;
}

/** What both ends of an rsync session must agree on. Without ranges, the stream has the IDs that the container sees. */
export interface RsyncOptions {
  readonly hardLinks: boolean;
  /** The receiver skips no file by its size and mtime, because it got them while the sender's container ran. */
  readonly ignoreTimes?: boolean;
  readonly uids?: readonly IdShiftRange[] | undefined;
  readonly gids?: readonly IdShiftRange[] | undefined;
}

const maxRanges = 64;

export function formatRsyncQuery(options: RsyncOptions): Record<string, string> {
  const { hardLinks, ignoreTimes = false, uids = [], gids = [] } = options;
  const format = (ranges: readonly IdShiftRange[]): string =>
    ranges.map(({ inside, stored, count }) => `${inside}:${stored}:${count}`).join();
  return {
    stdin: 'true',
    hardLinks: `${hardLinks}`,
    uids: format(uids),
    gids: format(gids),
    ...(ignoreTimes && { ignoreTimes: 'true' }),
  };
}

export function readRsyncQuery(query: URLSearchParams): RsyncOptions {
  const read = (name: string): readonly IdShiftRange[] | undefined => {
    const texts = (query.get(name) || undefined)?.split(',');
    const ranges = texts?.map((text) => {
      const [inside = 0, stored = 0, count = 0] = /^\d{1,10}:\d{1,10}:\d{1,10}$/.test(text)
        ? text.split(':').map(Number)
        : [];
      return { inside, stored, count };
    });
    const isValid = ({ stored, count }: IdShiftRange): boolean => count > 0 && stored + count < 2 ** 32;
    if (ranges === undefined) return undefined;
    if (ranges.length <= maxRanges && ranges.every(isValid) && ranges.some(({ inside }) => inside === 0))
      return ranges.toSorted((a, b) => a.inside - b.inside);
    throw apiError(
      'BadRequest',
      `${name} must be at most ${maxRanges} ranges as INSIDE:STORED:COUNT, and one must begin at 0`,
    );
  };
  return {
    hardLinks: query.get('hardLinks') === 'true',
    uids: read('uids'),
    gids: read('gids'),
    ...(query.get('ignoreTimes') === 'true' && { ignoreTimes: true }),
  };
}
