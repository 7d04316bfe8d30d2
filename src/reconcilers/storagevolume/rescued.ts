import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { findPromotedStandbyCopy, isVolumeInStandbySync } from '../../api/healing/standby.ts';
import type { Draft } from '../draft.ts';
import { settled, type Step } from '../step.ts';
import { reassignVolumeToMember, type FollowMovedInstanceDeps } from './following.ts';

/**
 * Reassigns a volume when its instance is healed from a standby copy that includes it. The write to the instance
 * commits the healing.
 */
export const followHealedInstanceStep: Step<Draft<StorageVolume>, FollowMovedInstanceDeps> = {
  run(draft, { listInstances, nowMs }) {
    const { status } = draft;
    for (const user of listInstances()) {
      const copy = findPromotedStandbyCopy(user);
      const { member = '', healed } = user.status ?? {};
      if (copy === undefined || !isVolumeInStandbySync(copy, draft) || status.member !== healed?.from)
        continue;
      reassignVolumeToMember(draft, member, nowMs());
      delete status.move;
      status.healed = { instance: user.metadata.name, serial: copy.serial, epoch: status.epoch ?? 0 };
    }
    return settled;
  },
};
