import { isTrue } from '../../../src/api/conditions.ts';
import {
  instances,
  instanceSets,
  operations,
  backupRestores,
  snapshots,
  storageVolumes,
} from '../../../src/api/generated/resources.ts';
import type { InstanceSet } from '../../../src/api/generated/instance-set.ts';
import type { Instance } from '../../../src/api/generated/instance.ts';
import type { Change } from '../record/observer.ts';
import type { Command, Loss, Recording, Span } from '../record/recording.ts';

/** Permits the loss of the records of a disk that were written within the span. */
export interface Excuse extends Span {
  /** Absent for all disks. */
  readonly uid?: string | undefined;
  /** The earliest time at which the records can be missing. */
  readonly fromMs: number;
  /** It permits only that the disk is deleted. */
  readonly isDeletion?: boolean;
  /** The command that keeps the records in a snapshot. */
  readonly keptBy?: Command | undefined;
}

/** The longest that a request or a cached object can be under way. */
const lagMs = 30_000;
/** disruptions.md: the longest time between the check before an erasure and the erasure itself. */
const confirmMs = 5_000;
const always = { startMs: -Infinity, endMs: Infinity };

/** Returns the losses that the manual names for what has happened. */
export function listExcuses(recording: Recording): readonly Excuse[] {
  return [
    ...excuseCommands(recording),
    ...excuseHealings(recording),
    ...excuseReplicas(recording),
    ...excusePrunes(recording),
    // back-up.md: a restored cluster has what the backup has.
    ...recording.disasters.map(({ backup, startMs, endMs }) => ({
      startMs: backup.startMs,
      endMs,
      fromMs: startMs,
    })),
  ];
}

function excuseCommands(recording: Recording): readonly Excuse[] {
  return recording.losses.flatMap(({ resource, name, command, to, ofUid, isKept, isPending }) => {
    if (command.outcome === 'refused') return [];
    const doneMs = isPending && findEndOfRequest(recording, { resource, name, command, isPending });
    const endMs =
      doneMs ??
      (command.outcome === 'succeeded' ? command.endMs : findEndOfWork(recording, command.endMs + lagMs));
    const named = recording.observer.during(
      resource,
      name,
      command.startMs,
      to === 'deleted' ? Math.min(endMs, command.endMs + lagMs) : endMs,
    );
    return [...new Set(named.flatMap((object) => object?.metadata.uid ?? []))].map((uid) => ({
      uid,
      fromMs: command.startMs,
      ...(to === 'deleted'
        ? { ...always, isDeletion: true }
        : { startMs: to === 'empty' || (ofUid ?? uid) !== uid ? -Infinity : to.startMs, endMs }),
      keptBy: isKept && command,
    }));
  });
}

function findEndOfRequest(
  { observer }: Recording,
  { resource, name, command, isPending }: Required<Pick<Loss, 'command' | 'isPending' | 'name' | 'resource'>>,
): number {
  const changes = observer
    .listChanges(resource)
    .filter((change) => change.name === name && change.atMs >= command.startMs);
  if (isPending(observer.get(resource, name))) return Infinity;
  return (
    changes.findLast(({ before, after }) => isPending(before) && !isPending(after))?.atMs ?? command.endMs
  );
}

/** operations.md: the work goes on without its command. Returns when all that had been requested by that time had ended. */
function findEndOfWork({ observer }: Recording, atMs: number): number {
  const ends = [operations, backupRestores].flatMap((resource) =>
    [...Map.groupBy(observer.listChanges(resource as typeof operations), ({ name }) => name).values()]
      .filter((changes) => (changes[0]?.atMs ?? 0) <= atMs)
      .map(
        (changes) =>
          changes.find(
            ({ after }) =>
              after === undefined || isTrue(after.status, 'Complete') || isTrue(after.status, 'Failed'),
          )?.atMs ?? Infinity,
      ),
  );
  return Math.max(atMs, ...ends);
}

/** healing.md: an instance that is healed from its standby copy loses the writes since that copy, also on its volumes. */
export function excuseHealings({ observer }: Recording): readonly Excuse[] {
  return observer.listChanges(instances).flatMap(({ atMs, before, after }) => {
    const { healed } = after?.status ?? {};
    const { copy } = before?.status?.standby ?? {};
    if (healed?.disk !== 'Standby' || healed.epoch === before?.status?.healed?.epoch || copy === undefined)
      return [];
    const startMs = Date.parse(copy.at) - (Date.now() - performance.now());
    const uids = [after?.metadata.uid, ...(copy.volumes ?? []).map(({ uid }) => uid)];
    return uids.map((uid) => ({ uid, startMs, endMs: atMs, fromMs: atMs - lagMs }));
  });
}

/** rollouts.md: only `Replace` deletes root disks, and a rollback reverts them. gitops.md: only for the newest commit. */
function excuseReplicas(recording: Recording): readonly Excuse[] {
  const { observer } = recording;
  const wanted = new Map<
    InstanceSet | undefined,
    { readonly replicas: boolean; readonly release: boolean }
  >();
  for (const { atMs, before, after } of observer.listChanges(instanceSets)) {
    const isWanted = (key: 'release' | 'replicas'): boolean =>
      shapeOf(after)[key] === shapeOf(before)[key]
        ? (wanted.get(before)?.[key] ?? true)
        : isIntended(recording, key, shapeOf(after)[key], atMs);
    wanted.set(after, { replicas: isWanted('replicas'), release: isWanted('release') });
  }
  return observer.listChanges(instances).flatMap(({ atMs, name, before, after }): readonly Excuse[] => {
    const index = Number(/^web-(\d+)$/.exec(name)?.[1]);
    if (Number.isNaN(index) || before === undefined || before.metadata.deletionTimestamp !== undefined)
      return [];
    const { uid } = before.metadata;
    if (after !== undefined && after.metadata.deletionTimestamp === undefined)
      return excuseRollback(recording, before, after, atMs);
    const isAsked = observer.during(instanceSets, 'web', atMs - confirmMs, atMs + 1_000).some((set) => {
      const { replicas, release } = shapeOf(set);
      // Git reverts only the fields that it manages, so a probe can change without the release.
      const hasOtherProbe = 'readiness' in (set?.spec.template.spec ?? {}) !== 'readiness' in before.spec;
      const isReplaced = release !== releaseOf(before.spec) || hasOtherProbe;
      const isDisposable =
        set?.spec.updateStrategy?.type === 'Replace' || before.status?.member === undefined;
      return (
        isDisposable &&
        ((index >= replicas && wanted.get(set)?.replicas === true) ||
          (isReplaced && wanted.get(set)?.release === true))
      );
    });
    return isAsked ? [{ uid, ...always, fromMs: atMs - lagMs, isDeletion: true }] : [];
  });
}

/** gitops.md: an instance is pruned only while the newest commit lacks it. */
function excusePrunes(recording: Recording): readonly Excuse[] {
  return recording.observer.listChanges(instances).flatMap(({ atMs, name, before, after }) => {
    const isMarked =
      before?.metadata.deletionTimestamp === undefined && after?.metadata.deletionTimestamp !== undefined;
    return name === 'g' && isMarked && isIntended(recording, 'isPruning', true, atMs)
      ? { uid: after.metadata.uid, ...always, fromMs: atMs, isDeletion: true }
      : [];
  });
}

/** The set restores the snapshot that it took before it changed the replica, with the replica's volume. */
function excuseRollback(
  { observer }: Recording,
  before: Instance,
  after: Instance,
  atMs: number,
): readonly Excuse[] {
  const readMark = (one: Instance | undefined) => one?.metadata.annotations?.['muster.dev/rollout'];
  const { name, uid } = after.metadata;
  const id = /^(.*)-restoring$/.exec(readMark(after) ?? '')?.[1];
  if (id === undefined || readMark(before) === readMark(after)) return [];
  const taken = observer
    .listChanges(snapshots)
    .findLast((one) => one.name === `${name}.rollout-${id}` && one.before === undefined && one.atMs <= atMs);
  const isEnd = (change: Change<Instance>): boolean =>
    change.atMs >= atMs && change.after?.metadata.uid === uid && readMark(change.after) !== readMark(after);
  const endMs = observer.listChanges(instances).find(isEnd)?.atMs ?? Infinity;
  const volume = observer.during(storageVolumes, `data-${name}`, atMs, atMs)[0]?.metadata.uid ?? '';
  return taken === undefined
    ? []
    : [uid, volume].map((one) => ({ uid: one, startMs: taken.atMs - 1_000, endMs, fromMs: atMs }));
}

function isIntended(
  { intents, suspensions, disasters }: Recording,
  key: 'isPruning' | 'release' | 'replicas',
  value: unknown,
  atMs: number,
): boolean {
  // A commit that was replaced during a suspension must not be applied after it.
  const resumedMs = Math.max(
    0,
    ...suspensions.filter(({ endMs }) => endMs <= atMs).map(({ endMs }) => endMs),
  );
  return (
    disasters.some(({ startMs, endMs }) => startMs <= atMs && atMs <= endMs) ||
    intents.some(
      (intent) =>
        intent[key] === value &&
        intent.startMs <= atMs &&
        intent.endMs >= Math.max(atMs - confirmMs, intent.source === 'git' ? resumedMs : 0),
    )
  );
}

function shapeOf(set: InstanceSet | undefined): {
  readonly replicas: number;
  readonly release: string | undefined;
} {
  return { replicas: set?.spec.replicas ?? 0, release: releaseOf(set?.spec.template.spec) };
}

function releaseOf(spec: Pick<Instance['spec'], 'config'> | undefined): string | undefined {
  return spec?.config?.['environment.RELEASE'];
}
