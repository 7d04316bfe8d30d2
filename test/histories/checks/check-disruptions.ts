import type { Instance } from '../../../src/api/generated/instance.ts';
import { instances, instanceSets } from '../../../src/api/generated/resources.ts';
import { formatTime } from '../history/format-script.ts';
import type { Recording, Violation } from '../record/recording.ts';
import { identifyDisks } from './disks.ts';

/** disruptions.md: an instance has one disruption at a time, and a rollout waits for the others. This reads the requests, not the claim. */
export function checkDisruptions({ observer, commands, disasters }: Recording): readonly Violation[] {
  const found = observer.listChanges(instances).flatMap(({ atMs, name, before, after }) => {
    const isDeleted =
      before?.metadata.deletionTimestamp === undefined && after?.metadata.deletionTimestamp !== undefined;
    const isReplaced =
      isDeleted &&
      !disasters.some(({ startMs, endMs }) => startMs <= atMs && atMs <= endMs) &&
      observer
        .during(instanceSets, 'web', atMs - 30_000, atMs)
        .every((set) => Number(name.replace('web-', '')) < (set?.spec.replicas ?? 0)) &&
      !commands.some(
        ({ text, startMs, endMs }) =>
          text === `muster delete --force ${name}` && startMs <= atMs && atMs <= endMs + 30_000,
      );
    const all = isReplaced ? [...listDisruptions(before), 'a rollout'] : listDisruptions(after);
    return all.length > 1
      ? [`at ${formatTime(atMs)}, ${name} has ${all.join(' and ')} at the same time`]
      : [];
  });
  return found.slice(0, 1).map((message) => ({ guarantee: 2, rule: 'two disruptions', message }));
}

function listDisruptions(instance: Instance | undefined): readonly string[] {
  const { move, operation, renamedTo, claim } =
    instance?.metadata.deletionTimestamp === undefined ? (instance?.status ?? {}) : {};
  return [
    ['Copying', 'Stopping', 'Finishing', 'Copied'].includes(move?.phase ?? '') && 'a move',
    operation !== undefined &&
      operation.phase !== 'Blocked' &&
      operation.phase !== 'Done' &&
      `operation ${operation.name}`,
    renamedTo !== undefined && 'a rename',
    // An overwrite replaces the disks through Operations of its own.
    claim?.action === 'Overwrite' && operation?.name.startsWith('restore-') !== true && 'an overwrite',
  ].filter((one) => one !== false);
}

/** maintenance.md: the restore of a member moves its instances back, unless something else has reassigned them. */
export function checkReturns({ observer, disasters }: Recording): readonly Violation[] {
  const diskOf = identifyDisks(observer);
  const homes = new Map<string, string | undefined>();
  for (const { atMs, before, after } of observer.listChanges(instances)) {
    const { lastMove, healed, member } = after?.status ?? {};
    const disk = diskOf(after?.metadata.uid);
    const hasEnded =
      lastMove !== undefined && JSON.stringify(lastMove) !== JSON.stringify(before?.status?.lastMove);
    if (hasEnded && lastMove.reason === 'Evacuation' && lastMove.result === 'Moved')
      homes.set(disk, homes.get(disk) ?? lastMove.from);
    const isReassigned =
      (hasEnded && lastMove.reason !== 'Evacuation') ||
      healed?.epoch !== before?.status?.healed?.epoch ||
      after?.spec.placement?.member !== before?.spec.placement?.member ||
      disasters.some(({ startMs, endMs }) => startMs <= atMs && atMs <= endMs);
    if (isReassigned || member === homes.get(disk)) homes.delete(disk);
  }
  return observer.list(instances).flatMap(({ metadata, status }) => {
    const home = homes.get(diskOf(metadata.uid));
    // With a record of the evacuation, it still waits: for a budget, or for its member.
    if (home === undefined || status?.evacuation !== undefined) return [];
    return {
      guarantee: 4,
      rule: 'no return',
      message: `${metadata.name} was evacuated from ${home}, and does not return there`,
    };
  });
}
