import type { Member } from '../../api/generated/member.ts';
import { isMemberIn } from '../../api/cluster/member-state.ts';
import { isForceRemoved } from '../../api/healing/is-given-up.ts';
import type { Draft } from '../draft.ts';
import { blocked, settled, type Step } from '../step.ts';
import { isOnline } from './availability.ts';
import {
  findQuorumRemovalBlocker,
  findDrainObstacle,
  type MemberFinalizerDeps,
  type RemovalDeps,
} from './removal.ts';

export interface DecommissionDeps extends MemberFinalizerDeps, RemovalDeps {
  /**
   * Drops the member's entries from the cloud's pool and uplink, because another host, with other disks and
   * interfaces, may get its name.
   */
  readonly dropCloudEntries: (member: string, signal: AbortSignal) => Promise<void>;
  readonly deleteMember: (member: Member, signal: AbortSignal) => Promise<void>;
}

/** Carries out `spec.evacuation.remove`: instances first, then Ceph's data, then the Member. Each step can be repeated. */
export const deleteAfterEvacuationStep: Step<Draft<Member>, DecommissionDeps> = {
  async run(draft, deps, signal) {
    const { metadata, spec } = draft;
    if (spec.evacuation?.remove !== true) return settled;
    const isForced = isForceRemoved(metadata);
    if (!isForced && isOnline(draft) && !isMemberIn(draft, 'Evacuated')) return settled;
    const { name } = metadata;
    const refusal =
      findQuorumRemovalBlocker(name, deps) ?? (isForced ? undefined : findDrainObstacle(name, deps));
    if (refusal !== undefined) return refusal;
    await deps.dropCloudEntries(name, signal);
    await deps.deleteCephDisks(name, signal);
    // Wait for the CephDisks of an online member only. Those of an offline one cannot be wiped, and go with its Member.
    if (!isForced && isOnline(draft) && deps.cephDisksOn(name).length > 0)
      return blocked('Draining', 'its Ceph data is moving to the other members');
    await deps.deleteMember(draft, signal);
    return settled;
  },
};

/** Decommissions a Member that has no host, as after a restore. For such a Member, the regular steps end at `joined`. */
export const deleteUnjoinedMemberOnRequestStep: Step<Draft<Member>, DecommissionDeps> = {
  run: (draft, deps, signal) =>
    deps.isInDatabase(draft.metadata.name) === false
      ? deleteAfterEvacuationStep.run(draft, deps, signal)
      : settled,
};
