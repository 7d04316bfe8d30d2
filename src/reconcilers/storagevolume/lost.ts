import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import type { Draft } from '../draft.ts';
import { blocked, settled, type Step } from '../step.ts';
import type { MovingDeps } from './moving.ts';
import type { VolumeDeps } from './placement.ts';

type LostDeps = Pick<MovingDeps, 'sharedPool'> & Pick<VolumeDeps, 'hasMember'>;

/** Whether the volume is in a local pool of a member that was removed. No member reports its `Ready` then. */
export function isOnRemovedMember({ status }: StorageVolume, { hasMember, sharedPool }: LostDeps): boolean {
  return status?.member !== undefined && !hasMember(status.member) && sharedPool === undefined;
}

/**
 * Reports a volume whose member was removed. The volume keeps `status.member`, so that it is not recreated empty, and
 * so that a restore finds it.
 */
export const reportLostVolumeStep: Step<Draft<StorageVolume>, LostDeps> = {
  run(draft, deps) {
    if (!isOnRemovedMember(draft, deps)) return settled;
    const { member = '' } = draft.status;
    const message =
      `its data was on member ${member}, which was removed; ` +
      `restore it with "muster backup restore PLACE --replace ${member}=MEMBER", or delete the volume`;
    return blocked('MemberNotFound', message, true);
  },
};
