import { isDeepStrictEqual } from 'node:util';
import { isRoutineSnapshot, runsBackupHooks } from '../../api/capture/build-capture.ts';
import { type Capture, combineCaptures, tornCaptureMessage } from '../../api/capture/consistency.ts';
import {
  isWritable,
  listWritableVolumes,
  readSnapshotGroup,
  volumesRequestedCondition,
} from '../../api/capture/with-volumes.ts';
import { findCondition, type ConditionText } from '../../api/conditions.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { Snapshot } from '../../api/generated/snapshot.ts';
import { expandWithExistingProfiles } from '../../api/instance/expand-instance.ts';
import { readyCondition } from '../../api/report-condition.ts';
import { keyInNamespaceOf, keyOf } from '../../api/resource.ts';
import { isDiskMissing } from '../../api/storage/describe-unusable-disk.ts';
import { describeSnapshotSource, waitingForGroupReason } from '../../api/storage/snapshot-source.ts';
import { describeError } from '../../base/describe-error.ts';
import type { Informer } from '../../runtime/informer.ts';
import { uidOf, type AgentTools } from '../shared/agent-tools.ts';
import type { InstanceDisks } from '../instance/disk/instance-disks.ts';
import type { InstanceDriver } from '../instance/driver.ts';
import { type VolumeWriters, noWriters } from '../storage/driver.ts';
import { copyWithMemory } from './copy-with-memory.ts';
import { type SnapshotGroupEntry, findOwner } from './freeze-writers.ts';
import { locateSnapshot } from '../storage/locate-snapshot.ts';
import {
  describeSnapshotJob,
  findPool,
  isSourceDiskHeld,
  isDiskBeingMoved,
  startLockKeyOfDisk,
  type SourceDiskDeps,
} from './source-disk.ts';
import { takeGroupSnapshot, type GroupSnapshotDeps, type GroupResult } from './take-group-snapshot.ts';

type SnapshotGroupsDeps = SourceDiskDeps &
  Pick<AgentTools, 'events'> &
  GroupSnapshotDeps & {
    readonly instances: Pick<InstanceDriver, 'memory'>;
    readonly snapshots: Pick<Informer<Snapshot>, 'get'>;
    readonly disks: Pick<InstanceDisks, 'findProgress' | 'hasSnapshot' | 'isBusy' | 'takeSnapshots'>;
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

type TakeOne = Parameters<Parameters<InstanceDisks['takeSnapshots']>[2]>[0];

/** Takes the Snapshots of a group in one job, which starts when all of them can be taken on this member. */
export class SnapshotGroups {
  readonly #deps: SnapshotGroupsDeps;
  /** Keyed by UID, from the start of the job until the object is deleted. The value is the snapshot's failure, if any. */
  readonly #attempts = new Map<string, string | undefined>();
  /** What was observed about each snapshot that this process has taken, by UID. */
  readonly #captures = new Map<string, Capture>();

  constructor(deps: SnapshotGroupsDeps) {
    this.#deps = deps;
  }

  /** For a snapshot that was not found in its pool: starts its group if possible, and returns its Ready condition. */
  async advance(stored: Snapshot, signal: AbortSignal): Promise<ConditionText> {
    const ready = findCondition(stored.status, readyCondition);
    if (ready?.reason === 'Failed') return failed(ready.message);
    const refusal = findCondition(stored.status, volumesRequestedCondition);
    if (refusal !== undefined) return failed(refusal.message);
    const group = readSnapshotGroup(stored);
    if (group === undefined)
      return {
        status: 'False',
        reason: waitingForGroupReason,
        message: 'waiting for the list of its volumes',
      };
    const parts: SnapshotGroupEntry[] = [];
    if (!group.includes(stored.metadata.name))
      return failed('spec.group does not include the name of this snapshot');
    for (const name of this.#attempts.has(uidOf(stored)) ? [] : group) {
      const part = await this.#prepare(stored, name, signal);
      if ('reason' in part) return this.#describeAttempt(stored) ?? part;
      parts.push(part);
    }
    // No await from here on: another worker may start the same group, and a move waits only for jobs that have begun.
    return this.#describeAttempt(stored) ?? this.#start(stored, parts);
  }

  /** Takes a snapshot as a group of one, and returns the progress. A failure is thrown, and the next call retries. */
  takeAlone(part: SnapshotGroupEntry, wake: () => void): string {
    const request = { doing: describeSnapshotJob(part.stored), wake };
    return this.#deps.disks.takeSnapshots([part.place.volume], request, async (takeOne, signal) => {
      for (const error of (await this.#take([part], takeOne, signal)).values()) throw error;
    });
  }

  /** For a snapshot that is in its pool but not reported yet. One with volumes counts only if all of them were taken. */
  conclude(stored: Snapshot): Capture | ConditionText {
    const capture = this.#captures.get(uidOf(stored));
    if (stored.spec.withVolumes !== true) return capture ?? { consistency: 'Unknown' };
    return capture ?? failed(this.#attempts.get(uidOf(stored)) ?? 'its group was interrupted');
  }

  forget(stored: Snapshot): void {
    this.#captures.delete(uidOf(stored));
    this.#attempts.delete(uidOf(stored));
  }

  #describeAttempt(stored: Snapshot): ConditionText | undefined {
    if (!this.#attempts.has(uidOf(stored))) return undefined;
    const failure = this.#attempts.get(uidOf(stored));
    if (failure !== undefined) return failed(failure);
    const doing = describeSnapshotJob(stored);
    return taking(this.#deps.disks.findProgress(locateSnapshot(stored)?.volume ?? '', doing) ?? doing);
  }

  /** Returns a condition if the group cannot be taken with that snapshot, now or ever. */
  async #prepare(
    own: Snapshot,
    name: string,
    signal: AbortSignal,
  ): Promise<ConditionText | SnapshotGroupEntry> {
    const deps = this.#deps;
    const message = `waiting until snapshot ${name} of its group can be taken on the same member`;
    const waiting = { status: 'False', reason: waitingForGroupReason, message } as const;
    const stored = deps.snapshots.get(keyInNamespaceOf(own, name));
    const place = stored && locateSnapshot(stored);
    if (stored === undefined || place === undefined || stored.metadata.deletionTimestamp !== undefined)
      return waiting;
    const { of } = stored.spec;
    if (!isDeepStrictEqual(readSnapshotGroup(stored), readSnapshotGroup(own)))
      return failed(`snapshot ${name} has another spec.group`);
    const owner = findOwner(deps, stored);
    if (owner !== undefined && isDiskMissing(owner))
      return failed(`the disk of ${describeSnapshotSource(of)} is missing from its pool`);
    const pool = await findPool(deps, stored, place);
    if (pool === undefined || (await isDiskBeingMoved(deps, stored, place))) return waiting;
    const hasFailed = findCondition(stored.status, readyCondition)?.reason === 'Failed';
    if (hasFailed || this.#attempts.has(uidOf(stored)) || (await deps.disks.hasSnapshot(pool, place, signal)))
      return failed(
        `its group was interrupted, and it cannot be taken at the same moment as snapshot ${name}`,
      );
    const disk = await startLockKeyOfDisk(deps, stored, pool, place.volume, signal);
    if (disk === undefined) return waiting;
    const instance = of.kind === 'Instance' ? deps.placed.get(keyInNamespaceOf(stored, of.name)) : undefined;
    if (await this.#awaitsThaw(stored, instance, disk, signal)) return taking(describeSnapshotJob(stored));
    const withCommands =
      instance !== undefined && runsBackupHooks(stored) && deps.commands.hasAny(instance)
        ? instance
        : undefined;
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
    const wasStarted = findCondition(stored.status, readyCondition)?.reason === 'Taking';
    if (!wasStarted || instance === undefined || instance.spec.frozen === true) return false;
    return (await this.#deps.instances.observe(name, signal))?.isFrozen === true;
  }

  #start(own: Snapshot, parts: readonly SnapshotGroupEntry[]): ConditionText {
    const deps = this.#deps;
    const doing = describeSnapshotJob(own);
    const volumes = parts.map(({ place }) => place.volume);
    if (new Set(volumes).size < volumes.length)
      return failed('spec.group has two snapshots of the same disk');
    const busy = parts.find(
      ({ stored, place }) => deps.disks.isBusy(place.volume) || isSourceDiskHeld(deps, stored),
    );
    if (busy !== undefined) return taking(`${doing}: waiting for other work on ${busy.stored.spec.of.name}`);
    const open = new Set(parts);
    const fail = (part: SnapshotGroupEntry, message: string): void => {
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
      for (const [part, error] of await this.#take(parts, takeOne, signal)) fail(part, describeError(error));
      open.clear();
    });
    // The group's other snapshots must report that they are being taken.
    for (const { stored } of parts) if (stored !== own) deps.wake(keyOf(stored));
    return taking(doing);
  }

  /** Returns the errors of the snapshots that failed. */
  async #take(
    parts: readonly SnapshotGroupEntry[],
    takeOne: TakeOne,
    signal: AbortSignal,
  ): Promise<GroupResult['failures']> {
    const deps = this.#deps;
    const take = ({ pool, place }: SnapshotGroupEntry, writers: VolumeWriters): Promise<void> =>
      takeOne(pool, place, writers);
    const stateful = parts.find(({ stored }) => stored.spec.stateful === true);
    if (stateful !== undefined) await copyWithMemory(deps, stateful, () => take(stateful, noWriters), signal);
    const { consistency, failures }: GroupResult = stateful
      ? { consistency: 'Instant', failures: new Map() }
      : await takeGroupSnapshot(deps, parts, take, signal);
    const whole = parts.find(({ stored }) => stored.spec.withVolumes === true);
    const all = new Map(failures);
    if (whole !== undefined && failures.size > 0) all.set(whole, [...failures.values()][0]);
    const taken = parts.filter((part) => !all.has(part)).map(({ stored }) => stored);
    for (const stored of taken) {
      // A pass that began before the job ended repeats it, and the repetition only finds the snapshot.
      if (consistency === 'Unknown' && this.#captures.has(uidOf(stored))) continue;
      this.#captures.set(
        uidOf(stored),
        combineCaptures([{ consistency, missingVolumes: this.#listMissing(stored, taken) }]),
      );
      if (consistency !== 'Torn') continue;
      // The Event is also recorded on the source, because most snapshots are temporary.
      for (const about of new Set([stored, findOwner(deps, stored) ?? stored]))
        deps.events.record(
          about,
          'Warning',
          'NotOneMoment',
          `snapshot ${stored.metadata.name}: ${tornCaptureMessage}`,
          { isRecurring: isRoutineSnapshot(stored.metadata) },
        );
    }
    return all;
  }

  #listMissing(snapshot: Snapshot, taken: readonly Snapshot[]): string[] {
    const { placed, profiles, volumes } = this.#deps;
    const { of } = snapshot.spec;
    const instance = of.kind === 'Instance' ? placed.get(keyInNamespaceOf(snapshot, of.name)) : undefined;
    if (instance === undefined) return [];
    const { devices } = expandWithExistingProfiles(instance, (name) =>
      profiles.get(keyInNamespaceOf(instance, name)),
    );
    return listWritableVolumes(devices)
      .filter((name) => isWritable(volumes.get(keyInNamespaceOf(instance, name))))
      .filter((name) => !taken.some(({ spec }) => spec.of.kind === 'StorageVolume' && spec.of.name === name));
  }
}
