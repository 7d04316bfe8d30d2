import type { Instance } from '../../api/generated/instance.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { volumeFinalizer } from '../../api/names.ts';
import type { Draft } from '../draft.ts';
import { addFinalizer, isDeleting, removeFinalizer } from '../finalizers.ts';
import { blocked, type Outcome, settled, type Step } from '../step.ts';
import { moveVolume, placedOn, type MovingDeps } from './moving.ts';

export interface VolumeDeps {
  readonly hasMember: (name: string) => boolean;
  readonly listInstances: () => readonly Instance[];
  /** Returns another object that already uses this volume's name in the pool on that member, if any. */
  readonly findNamesake: (member: string) => string | undefined;
  /**
   * Returns a member that has the pool and that the namespace may use. All volumes of a namespace get the same member, because
   * one instance may attach several of them.
   */
  readonly findAnyMember: () => string | undefined;
  /** Returns the member of a snapshot in the volume's namespace. */
  readonly memberOfSnapshot: (name: string) => string | undefined;
}

/** Adds the finalizer before any member has the volume. Removes it here only if no member can have any data. */
export const volumeFinalizerStep: Step<StorageVolume, VolumeDeps> = {
  run({ metadata, status }, { hasMember }) {
    const member = status?.member;
    if (!isDeleting(metadata)) addFinalizer(metadata, volumeFinalizer);
    else if (member === undefined || !hasMember(member)) removeFinalizer(metadata, volumeFinalizer);
    return settled;
  },
};

/** By default a volume is created on its instance's member, so users need not know that member in advance. */
export const volumePlacementStep: Step<Draft<StorageVolume>, MovingDeps & VolumeDeps> = {
  condition: 'Placed',
  run(draft, deps) {
    const { hasMember, findNamesake } = deps;
    const { status } = draft;
    if (status.member !== undefined) return moveVolume(draft, status.member, deps);
    if (status.scope === 'Cluster' && (draft.spec.contentType ?? 'filesystem') !== 'filesystem') {
      const message = `pool ${draft.spec.pool} is on CephFS and supports only filesystem volumes; use a pool with the driver ceph`;
      return { kind: 'blocked', reason: 'WrongContentType', message, isStalled: true };
    }
    const member = draft.spec.member ?? chooseMember(draft, deps);
    if (typeof member !== 'string') return member;
    if (!hasMember(member)) {
      const message = `member "${member}" does not exist`;
      return { kind: 'blocked', reason: 'MemberNotFound', message, isStalled: true };
    }
    const namesake = findNamesake(member);
    if (namesake !== undefined) {
      const message = `volume "${namesake}" has the same name in pool ${draft.spec.pool} on member ${member}; choose another spec.volumeName`;
      return { kind: 'blocked', reason: 'NameTaken', message, isStalled: true };
    }
    status.member = member;
    status.requestedMember = draft.spec.member ?? '';
    return placedOn(member);
  },
};

function chooseMember(
  { spec: { from }, status }: StorageVolume,
  { listInstances, memberOfSnapshot, findAnyMember }: VolumeDeps,
): Outcome | string {
  if (from?.kind === 'Snapshot') {
    return (
      memberOfSnapshot(from.name) ??
      blocked('SnapshotNotReady', `snapshot "${from.name}" is not on any member yet`)
    );
  }
  const user = listInstances().find((instance) => instance.status?.member !== undefined);
  // A transferred volume needs a member to store its files even before any instance uses it.
  const keeper = from?.kind === 'Transfer' && listInstances().length === 0 ? findAnyMember() : undefined;
  // A restore from a backup names the member in `status.requestedMember` if a Restriction forbids `spec.member`.
  const restored = status?.requestedMember === '' ? undefined : status?.requestedMember;
  return (
    user?.status?.member ??
    keeper ??
    restored ??
    blocked('Unused', 'it will be created on the member of the first instance that uses it')
  );
}
