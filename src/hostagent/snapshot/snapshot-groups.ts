import { isDeepStrictEqual } from 'node:util';
import { findCondition, type ConditionText } from '../../api/conditions.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { Snapshot } from '../../api/generated/snapshot.ts';
import { readyCondition } from '../../api/report-condition.ts';
import { keyBeside, keyOf } from '../../api/resource.ts';
import { waitingForGroupReason } from '../../api/storage/snapshot-source.ts';
import { describeError } from '../../base/describe-error.ts';
import type { Informer } from '../../runtime/informer.ts';
import { uidOf } from '../agent-tools.ts';
import type { InstanceDisks } from '../instance/disk/instance-disks.ts';
import { locateSnapshot } from './locate-snapshot.ts';
import { describeTaking, findPool, isHeld, isLeaving, nameDisk, type SourceDiskDeps } from './source-disk.ts';
import { takeTogether, type GroupPart, type TakeTogetherDeps } from './take-together.ts';

type SnapshotGroupsDeps = SourceDiskDeps &
  TakeTogetherDeps & {
    readonly snapshots: Pick<Informer<Snapshot>, 'get'>;
    readonly disks: Pick<InstanceDisks, 'hasSnapshot' | 'isBusy' | 'takeSnapshots'>;
    /** Requeues a snapshot. */
    readonly wake: (key: string) => void;
  };

const failed = (message: string): ConditionText => ({
  status: 'False',
  reason: 'Failed',
  message,
  isStalled: true,
});
const taking = (message: string): ConditionText => ({ status: 'False', reason: 'Taking', message });

/** Takes the Snapshots of a `spec.group` in one job, which starts when all of them can be taken on this member. */
export class SnapshotGroups {
  readonly #deps: SnapshotGroupsDeps;
  /** Keyed by UID, from the start of the job until the object is deleted. The value is the snapshot's failure, if any. */
  readonly #attempts = new Map<string, string | undefined>();

  constructor(deps: SnapshotGroupsDeps) {
    this.#deps = deps;
  }

  /** For a snapshot that was not found in its pool: starts its group if possible, and returns its Ready condition. */
  async advance(stored: Snapshot, signal: AbortSignal): Promise<ConditionText> {
    const ready = findCondition(stored.status, readyCondition);
    if (ready?.reason === 'Failed') return failed(ready.message);
    const parts: GroupPart[] = [];
    if (stored.spec.group?.includes(stored.metadata.name) !== true)
      return failed('spec.group does not include the name of this snapshot');
    for (const name of this.#attempts.has(uidOf(stored)) ? [] : stored.spec.group) {
      const part = await this.#prepare(stored, name, signal);
      if ('reason' in part) return this.#describeAttempt(stored) ?? part;
      parts.push(part);
    }
    // No await from here on: another worker may start the same group, and a move waits only for jobs that have begun.
    return this.#describeAttempt(stored) ?? this.#start(stored, parts);
  }

  forget(stored: Snapshot): void {
    this.#attempts.delete(uidOf(stored));
  }

  #describeAttempt(stored: Snapshot): ConditionText | undefined {
    if (!this.#attempts.has(uidOf(stored))) return undefined;
    const failure = this.#attempts.get(uidOf(stored));
    return failure === undefined ? taking(describeTaking(stored)) : failed(failure);
  }

  /** Returns a condition if the group cannot be taken with that snapshot, now or ever. */
  async #prepare(own: Snapshot, name: string, signal: AbortSignal): Promise<ConditionText | GroupPart> {
    const deps = this.#deps;
    const message = `waiting until snapshot ${name} of its group can be taken on the same member`;
    const waiting = { status: 'False', reason: waitingForGroupReason, message } as const;
    const stored = deps.snapshots.get(keyBeside(own, name));
    const place = stored && locateSnapshot(stored);
    if (stored === undefined || place === undefined || stored.metadata.deletionTimestamp !== undefined)
      return waiting;
    const { group, of } = stored.spec;
    if (!isDeepStrictEqual(group, own.spec.group)) return failed(`snapshot ${name} has another spec.group`);
    const pool = await findPool(deps, stored, place);
    if (pool === undefined || (await isLeaving(deps, stored, place))) return waiting;
    const hasFailed = findCondition(stored.status, readyCondition)?.reason === 'Failed';
    if (hasFailed || this.#attempts.has(uidOf(stored)) || (await deps.disks.hasSnapshot(pool, place, signal)))
      return failed(
        `its group was interrupted, and it cannot be taken at the same moment as snapshot ${name}`,
      );
    const disk = await nameDisk(deps, stored, pool, place.volume, signal);
    if (disk === undefined) return waiting;
    const instance = of.kind === 'Instance' ? deps.placed.get(keyBeside(stored, of.name)) : undefined;
    if (await this.#awaitsThaw(stored, instance, disk, signal)) return taking(describeTaking(stored));
    const withCommands = instance !== undefined && deps.commands.hasAny(instance) ? instance : undefined;
    return { stored, place, pool, disk, withCommands };
  }

  /**
   * Whether an instance is still frozen for an earlier attempt, as after a crash of musterd. It could not run its
   * backup commands, and would resume during the copy.
   */
  async #awaitsThaw(
    stored: Snapshot,
    instance: Instance | undefined,
    name: string,
    signal: AbortSignal,
  ): Promise<boolean> {
    const wasStarted = findCondition(stored.status, readyCondition)?.message === describeTaking(stored);
    if (!wasStarted || instance === undefined || instance.spec.frozen === true) return false;
    return (await this.#deps.instances.observe(name, signal))?.isFrozen === true;
  }

  #start(own: Snapshot, parts: readonly GroupPart[]): ConditionText {
    const deps = this.#deps;
    const doing = describeTaking(own);
    const volumes = parts.map(({ place }) => place.volume);
    if (new Set(volumes).size < volumes.length)
      return failed('spec.group has two snapshots of the same disk');
    const busy = parts.find(({ stored, place }) => deps.disks.isBusy(place.volume) || isHeld(deps, stored));
    if (busy !== undefined) return taking(`${doing}: waiting for other work on ${busy.stored.spec.of.name}`);
    const open = new Set(parts);
    const fail = (part: GroupPart, message: string): void => {
      if (open.delete(part) && this.#attempts.has(uidOf(part.stored)))
        this.#attempts.set(uidOf(part.stored), message);
    };
    const wake = (): void => {
      // Fails the snapshots that are still open. This also covers a job that was cancelled before it began.
      for (const part of open) fail(part, 'its group was cancelled');
      for (const { stored } of parts) deps.wake(keyOf(stored));
    };
    for (const { stored } of parts) this.#attempts.set(uidOf(stored), undefined);
    const isForeign = parts.some(({ withCommands }) => withCommands !== undefined);
    deps.disks.takeSnapshots(volumes, { doing, wake, isForeign }, async (takeOne, signal) => {
      const take = async (part: GroupPart): Promise<void> => {
        await takeOne(part.pool, part.place);
        open.delete(part);
      };
      await takeTogether(deps, parts, { take, fail }, signal).catch((error: unknown) => {
        for (const part of open) fail(part, describeError(error));
      });
    });
    // The group's other snapshots must report that they are being taken.
    for (const { stored } of parts) if (stored !== own) deps.wake(keyOf(stored));
    return taking(doing);
  }
}
