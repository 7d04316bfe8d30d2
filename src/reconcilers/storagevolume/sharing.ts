import { findCondition, isTrue } from '../../api/conditions.ts';
import type { Member } from '../../api/generated/member.ts';
import type { StoragePool } from '../../api/generated/storage-pool.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { mayTakeOverSharedDisks } from '../../api/healing/outage.ts';
import { isVolumeOpenedByMoveTarget } from '../../api/placement/move.ts';
import { readyCondition } from '../../api/report-condition.ts';
import type { Draft } from '../draft.ts';
import { settled, type Step } from '../step.ts';
import { reassignVolumeToMember, type FollowMovedInstanceDeps } from './following.ts';

export interface AssignSharedVolumeDeps extends Pick<FollowMovedInstanceDeps, 'listInstances' | 'nowMs'> {
  /** The volume's pool, if it is shared. */
  readonly sharedPool: StoragePool | undefined;
  readonly getMember: (name: string) => Member | undefined;
}

/**
 * Assigns a volume in a shared pool to the member of the instances that use it. The volume's lock makes the new member
 * wait for the old one.
 */
export const assignSharedVolumeStep: Step<Draft<StorageVolume>, AssignSharedVolumeDeps> = {
  run(draft, { sharedPool, getMember, listInstances, nowMs }) {
    const { status } = draft;
    const { member, path } = status;
    if (sharedPool === undefined || member === undefined || path === undefined) return settled;
    if (isTrue(status, readyCondition)) delete status.formerMembers;
    const users = listInstances();
    // An instance that has moved live is already writing to the volume on its new member.
    const arrived = users.filter((user) =>
      isVolumeOpenedByMoveTarget(user.status?.move, draft.metadata.name, user.status?.member),
    );
    const wanted = (arrived.length > 0 ? arrived : users).flatMap((user) => user.status?.member ?? []);
    // An unused volume on a lost member goes to the member that manages the pool, so it can still be resized or deleted.
    const [to = mayTakeOverSharedDisks(getMember(member)) ? sharedPool.status?.keeper : undefined] = wanted;
    if (wanted.includes(member) || to === undefined || to === member) return settled;
    // Wait while the old member may be replacing the disk, except after a live move: the disk cannot be replaced while the VM
    // has it open, so a restore that waits for the VM to stop would block the reassignment forever.
    if (arrived.length === 0 && mayBeReplaced(draft) && !mayTakeOverSharedDisks(getMember(member)))
      return settled;
    status.formerMembers = [...(status.formerMembers ?? []).filter((name) => name !== to), member];
    reassignVolumeToMember(draft, to, nowMs());
    return settled;
  },
};

/**
 * Whether a restore or resize may be replacing the disk. No lock is held meanwhile, and if two members both finished the
 * replacement, the second would delete the new disk. So the current member must first report that it has applied the spec.
 */
function mayBeReplaced({ metadata, status }: Draft<StorageVolume>): boolean {
  const ready = findCondition(status, readyCondition);
  if (ready === undefined || ready.reason === 'Moving') return false;
  return ready.status !== 'True' || ready.observedGeneration !== metadata.generation;
}
