import type { Consistency } from '../../api/capture/consistency.ts';
import { describeError } from '../../base/describe-error.ts';
import { FairQueue } from '../../base/fair-queue.ts';
import type { VolumeWriters } from '../storage/driver.ts';
import type { BackupCommands, PreBackupCommandResult } from './backup-commands.ts';
import {
  type FreezeDeps,
  type SnapshotGroupEntry,
  freezeWriters,
  isUsedByRunningInstance,
} from './freeze-writers.ts';

export interface GroupSnapshotDeps extends FreezeDeps {
  readonly commands: Pick<BackupCommands, 'hasAny' | 'runAfter' | 'runBefore'>;
}

export interface GroupResult {
  readonly consistency: Consistency;
  readonly failures: ReadonlyMap<SnapshotGroupEntry, unknown>;
}

/** The disks whose drivers are ready for the freeze, each with the arguments of its `VolumeWriters.pause`. */
type Prepared = Map<SnapshotGroupEntry, Parameters<VolumeWriters['pause']>>;

const copiesAtOnce = 4;

/**
 * Takes snapshots at one instant. Each driver first does what it can while the instances run. Then follow the "before"
 * commands, the freeze, the "after" commands, and the rest of the drivers' work.
 */
export async function takeGroupSnapshot(
  deps: GroupSnapshotDeps,
  parts: readonly SnapshotGroupEntry[],
  take: (part: SnapshotGroupEntry, writers: VolumeWriters) => Promise<void>,
  signal: AbortSignal,
): Promise<GroupResult> {
  const prepared: Prepared = new Map();
  const failures = new Map<SnapshotGroupEntry, unknown>();
  const thawed = Promise.withResolvers<undefined>();
  const copies: Promise<unknown>[] = [];
  const copy = async (part: SnapshotGroupEntry, onPrepared: () => void): Promise<void> =>
    take(part, {
      wantsPrecopy: await isUsedByRunningInstance(deps, part, signal),
      async pause(...request) {
        prepared.set(part, request);
        onPrepared();
        await thawed.promise;
        if (failures.has(part)) throw failures.get(part);
      },
    });
  await forEachFew(
    parts,
    (part) =>
      new Promise((resolve) => {
        copies.push(
          copy(part, resolve)
            .catch((error: unknown) => failures.set(part, error))
            .finally(resolve),
        );
      }),
  );
  const consistency = await fixContents(deps, prepared, failures, signal).catch((error: unknown) => {
    for (const part of prepared.keys()) failures.set(part, error);
    return 'Unknown' as const;
  });
  thawed.resolve(undefined);
  await Promise.all(copies);
  // A driver that finds the snapshot in its pool does not pause the writers.
  const isObserved = parts.every((part) => prepared.has(part) || failures.has(part));
  return { consistency: isObserved ? consistency : 'Unknown', failures };
}

async function fixContents(
  deps: GroupSnapshotDeps,
  prepared: Prepared,
  failures: Map<SnapshotGroupEntry, unknown>,
  signal: AbortSignal,
): Promise<Consistency> {
  const { commands } = deps;
  const parts = [...prepared.keys()];
  const hooked = parts.flatMap(({ disk, withCommands }) =>
    withCommands ? [{ disk, instance: withCommands }] : [],
  );
  const results = new Map<string, PreBackupCommandResult>();
  const fixAll = (users: ReadonlyMap<SnapshotGroupEntry, readonly string[]>): Promise<void> =>
    forEachFew([...prepared], async ([part, [fix]]) => {
      // If an instance's "before" command has failed, its volumes may be inconsistent too, so their snapshots also fail.
      const [failure] = users.get(part)?.flatMap((user) => results.get(user)?.failure ?? []) ?? [];
      if (failure === undefined) await fix().catch((error: unknown) => failures.set(part, error));
      else failures.set(part, new Error(failure));
    });
  try {
    await Promise.all(
      hooked.map(async ({ disk, instance }) => {
        const running = commands.runBefore(disk, instance, signal);
        results.set(disk, await running.catch((error: unknown) => ({ failure: describeError(error) })));
      }),
    );
    signal.throwIfAborted();
    const isInTime = await freezeWriters(deps, parts, fixAll, signal);
    const isAtomic = prepared.size === 1 && [...prepared.values()].every(([, how]) => how.isAtomic);
    if (!isInTime && !isAtomic) return 'Torn';
    const roots = parts.filter(({ stored }) => stored.spec.of.kind === 'Instance');
    return roots.length > 0 && roots.every(({ disk }) => results.get(disk)?.hasRun) ? 'Hooks' : 'Instant';
  } finally {
    await Promise.all(hooked.map(({ disk }) => commands.runAfter(disk, signal)));
  }
}

async function forEachFew<T>(items: readonly T[], work: (item: T) => Promise<void>): Promise<void> {
  const queue = new FairQueue({ workers: copiesAtOnce });
  await Promise.all(
    items.map(async (item) => {
      using _worker = await queue.take('', new AbortController().signal);
      await work(item);
    }),
  );
}
