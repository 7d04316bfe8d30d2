import { instances, storagePools, storageVolumes, trashItems } from '../../../src/api/generated/resources.ts';
import { formatTime } from '../history/format-script.ts';
import type { Access, Recording, Span, Violation } from '../record/recording.ts';
import { identifyDisks } from './disks.ts';
import { listExcuses, type Excuse, excuseHealings } from './list-excuses.ts';

interface Written extends Span {
  readonly id: string;
}

interface Disk {
  readonly records: Written[];
  readonly excuses: readonly Excuse[];
}

type FindDisk = (uid: string | undefined) => Disk;

/** Guarantee 1: an acknowledged write is there later. Also that a restore or rebuild has removed what it said it would. */
export function checkWrites(recording: Recording): readonly Violation[] {
  const findDisk = collectDisks(recording);
  const lost = [...recording.accesses, ...listDeletions(recording, findDisk)].flatMap((read) => {
    const { records, excuses } = findDisk(read.uid);
    const isDeletion = read.found === nothing;
    const inForce = excuses.filter(
      (one) => one.fromMs <= read.endMs && (isDeletion || one.isDeletion !== true),
    );
    const missing = records.filter(
      (one) => one.endMs < read.startMs && !read.found.has(one.id) && !isExcused(one, inForce),
    );
    const what = isDeletion ? 'was deleted with' : 'lacks';
    return describe(
      1,
      isDeletion ? 'deleted disk' : 'lost write',
      missing,
      `${read.where} ${what}`,
      read.endMs,
    );
  });
  return [
    ...lost.slice(0, 1),
    ...checkKept(recording, findDisk),
    ...checkTrash(recording),
    ...checkErased(recording, findDisk).slice(0, 1),
  ];
}

const nothing: ReadonlySet<string> = new Set();

function collectDisks(recording: Recording): FindDisk {
  const diskOf = identifyDisks(recording.observer);
  const excuses = listExcuses(recording);
  const disks = new Map<string, Disk>();
  const findDisk: FindDisk = (uid) => {
    const disk = disks.get(diskOf(uid)) ?? {
      records: [],
      excuses: excuses.filter((one) => one.uid === undefined || diskOf(one.uid) === diskOf(uid)),
    };
    disks.set(diskOf(uid), disk);
    return disk;
  };
  for (const { uid, written: id, startMs, endMs } of recording.accesses)
    if (id !== undefined) findDisk(uid).records.push({ id, startMs, endMs });
  for (const { uid, ofUid, backup, atMs } of recording.copies) {
    const source = findDisk(ofUid);
    const earlier = source.excuses.filter((one) => one.fromMs <= backup.endMs && one.isDeletion !== true);
    const saved = source.records.filter((one) => one.endMs < backup.startMs && !isExcused(one, earlier));
    findDisk(uid).records.push(...saved.map(({ id }) => ({ id, startMs: atMs, endMs: atMs })));
  }
  return findDisk;
}

function isExcused(record: Span, excuses: readonly Excuse[]): boolean {
  return excuses.some(({ startMs, endMs }) => record.endMs >= startMs && record.startMs <= endMs);
}

/** The end of a disk's last object is a read that finds nothing. */
function listDeletions({ observer }: Recording, findDisk: FindDisk): readonly Access[] {
  return ([instances, storageVolumes] as (typeof instances)[]).flatMap((resource) => {
    const alive = new Set(observer.list(resource).map(({ metadata }) => findDisk(metadata.uid)));
    const ends = observer
      .listChanges(resource)
      .filter(({ before, after }) => after === undefined && !alive.has(findDisk(before?.metadata.uid)));
    return [...new Map(ends.map((end) => [findDisk(end.before?.metadata.uid), end])).values()].map(
      ({ atMs, name, before }) => ({
        uid: before?.metadata.uid ?? '',
        where: `${resource.kind} ${name}`,
        written: undefined,
        found: nothing,
        startMs: atMs,
        endMs: atMs,
      }),
    );
  });
}

/** undo-a-mistake.md: what was erased is still in a pool, where guarantee 7 allows it only with its TrashItem. */
function checkTrash(recording: Recording): readonly Violation[] {
  const { accesses, disasters, purges, remaining, observer } = recording;
  if (remaining === undefined) return [];
  const sinceMs = Math.max(
    0,
    ...[...disasters, ...purges].map(({ endMs }) => endMs),
    ...listDropTimes(recording),
  );
  const diskOf = identifyDisks(observer);
  const healings = excuseHealings(recording);
  const missing = accesses.flatMap(({ uid, written: id, startMs, endMs }) => {
    const own = healings.filter((one) => diskOf(one.uid) === diskOf(uid));
    const isLost =
      id !== undefined && startMs > sinceMs && !remaining.has(id) && !isExcused({ startMs, endMs }, own);
    return isLost ? { id, startMs, endMs } : [];
  });
  return describe(1, 'not in the trash', missing, 'no disk and no trash item has', performance.now());
}

/** undo-a-mistake.md: a pool that is short of space drops its items. */
function listDropTimes({ observer }: Recording): readonly number[] {
  return observer.listChanges(trashItems).flatMap(({ atMs, before, after }) => {
    if (before?.metadata.deletionTimestamp !== undefined || after?.metadata.deletionTimestamp === undefined)
      return [];
    const { member, pool } = after.spec;
    const isShort = observer
      .during(storagePools, pool, atMs - 1_000, atMs + 1_000)
      .some((one) =>
        one?.status?.members?.some(({ name, shortOfSpace }) => name === member && shortOfSpace === true),
      );
    return isShort ? atMs : [];
  });
}

/** restore.md: an overwrite keeps each former disk as a snapshot. */
function checkKept({ kept, accesses }: Recording, findDisk: FindDisk): readonly Violation[] {
  const disks = new Set(accesses.map(({ uid }) => findDisk(uid)));
  return [...kept].flatMap(([command, found]) =>
    [...disks].flatMap(({ records, excuses }) => {
      if (!excuses.some(({ keptBy }) => keptBy === command)) return [];
      const others = excuses.filter((one) => one.keptBy !== command && one.fromMs <= command.endMs);
      const missing = records.filter(
        (one) => one.endMs < command.endMs && !found.has(one.id) && !isExcused(one, others),
      );
      return describe(
        1,
        'not kept',
        missing,
        `after "${command.text}", no disk or snapshot has`,
        command.endMs,
      );
    }),
  );
}

function checkErased(recording: Recording, findDisk: FindDisk): readonly Violation[] {
  const { losses, observer, accesses, disasters } = recording;
  return losses.flatMap(({ resource, name, command, to, isPending }) => {
    const uids = new Set(
      observer.during(resource, name, command.startMs, command.endMs).map((one) => one?.metadata.uid),
    );
    if (command.outcome !== 'succeeded' || to === 'deleted' || isPending !== undefined || uids.size > 1)
      return [];
    const disk = findDisk([...uids][0]);
    const erased = disk.records.filter(
      (one) => one.endMs < command.startMs && (to === 'empty' || one.startMs > to.endMs),
    );
    // Another restore may bring the records back.
    const others = [
      ...losses
        .filter((one) => one.command !== command && typeof one.to !== 'string')
        .map((one) => one.command),
      ...disasters,
    ];
    const untilMs = Math.min(
      ...others
        .filter((one) => one.endMs >= command.startMs || ('outcome' in one && one.outcome === 'unknown'))
        .map((one) => one.startMs),
    );
    return accesses
      .filter((read) => findDisk(read.uid) === disk && read.startMs > command.endMs && read.endMs < untilMs)
      .flatMap((read) =>
        describe(
          4,
          'not erased',
          erased.filter(({ id }) => read.found.has(id)),
          `after "${command.text}", ${read.where} still has`,
          read.endMs,
        ),
      );
  });
}

function describe(
  guarantee: number,
  rule: string,
  [first, ...others]: readonly Written[],
  what: string,
  atMs: number,
): readonly Violation[] {
  if (first === undefined) return [];
  const more = others.length === 0 ? '' : `, and ${others.length} more`;
  return [
    {
      guarantee,
      rule,
      message: `at ${formatTime(atMs)}, ${what} the record ${first.id} of ${formatTime(first.endMs)}${more}`,
    },
  ];
}
