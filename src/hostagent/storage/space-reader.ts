import { dirname } from 'node:path';
import type { DiskSpace } from '../../api/storage/disk-space.ts';
import type { Clock } from '../../base/clock.ts';
import { createDeadline } from '../../base/deadline.ts';
import { raceWithAbort } from '../../base/race-with-abort.ts';
import type { CommandRunner } from '../exec/command.ts';
import { diskProgram } from '../exec/disk-program.ts';
import { findRawDevice } from './raw/raw-device.ts';

/** Returns the usage by root file system path. Paths whose usage is unknown, or not available in time, are omitted. */
export type ReadSpace = (roots: readonly string[]) => Promise<ReadonlyMap<string, DiskSpace>>;

type Found = readonly (readonly [root: string, DiskSpace])[];

const timeoutMs = 2_000;
const answerMs = 10_000;
// The backoff after a failure, because each query of a hung disk leaves a process that cannot be killed.
const silenceMs = 5 * 60_000;

/** Runs one process per pool, so that a hung disk does not affect the figures of other pools. */
export function createSpaceReader(commands: CommandRunner, clock: Clock, waitMs = timeoutMs): ReadSpace {
  /** The pools that are being queried, or have failed to respond. */
  const notBeforeMs = new Map<string, number>();

  async function ask(pool: string, roots: readonly string[]): Promise<Found> {
    if (clock.monotonicMs() < (notBeforeMs.get(pool) ?? -Infinity)) return [];
    notBeforeMs.set(pool, clock.monotonicMs() + silenceMs);
    const args = ['space', ...roots.map((root) => dirname(root))];
    const answer = await commands.run(
      { program: diskProgram, args, timeoutMs: answerMs },
      new AbortController().signal,
    );
    notBeforeMs.delete(pool);
    const lines = answer.split('\n');
    return roots.flatMap((root, at) => (lines[at] ? [[root, parseSpace(lines[at])] as const] : []));
  }

  return async (roots) => {
    using deadline = createDeadline(clock, waitMs, 'measuring the disks');
    // Skip volumes with a raw disk: the file system at their path does not hold the disk's data.
    const devices = await Promise.all(roots.map(findRawDevice));
    const measurable = roots.filter((_, at) => devices[at] === undefined);
    const pools = [...Map.groupBy(measurable, (root) => dirname(dirname(root)))];
    const answers = await Promise.allSettled(
      pools.map(([pool, own]) => raceWithAbort(ask(pool, own), deadline.signal)),
    );
    return new Map(answers.flatMap((answer) => (answer.status === 'fulfilled' ? answer.value : [])));
  };
}

/** Measures one disk for a decision, so it waits for the answer, and for no other query of its pool. */
export async function readSpaceOf(
  commands: CommandRunner,
  clock: Clock,
  root: string,
): Promise<DiskSpace | undefined> {
  return (await createSpaceReader(commands, clock, answerMs)([root])).get(root);
}

function parseSpace(line: string): DiskSpace {
  const [usedBytes = 0, limitBytes = 0, leftBytes = 0] = line.split(' ').map(Number);
  const sizeBytes = limitBytes === 0 ? usedBytes + leftBytes : limitBytes;
  return { usedBytes, sizeBytes, availableBytes: Math.max(0, Math.min(leftBytes, sizeBytes - usedBytes)) };
}
