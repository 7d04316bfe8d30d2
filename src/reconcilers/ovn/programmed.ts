import { findCondition } from '../../api/conditions.ts';
import type { Network } from '../../api/generated/network.ts';
import { isOvn } from '../../api/network/ovn.ts';
import { createdOnMembers, type ReadyDeps } from '../created-on-members.ts';
import type { Draft } from '../draft.ts';
import { blocked, settled, type Step } from '../step.ts';

export const programmedCondition = 'Programmed';
const passingReasons = ['NoDatabase', 'NoGateway'];

/** A network of type ovn is not ready before the writer of OVN's database has said so. */
export const programmed: Step<Draft<Network>, ReadyDeps> = {
  run(draft, { listOnlineMembers }) {
    if (!isOvn(draft)) return settled;
    const said = findCondition(draft.status, programmedCondition);
    if (said === undefined || said.observedGeneration !== draft.metadata.generation)
      return blocked('Creating', 'waiting for OVN');
    if (said.status === 'True') return settled;
    // A member that lacks something tells more than that a database is missing for it.
    const parts = createdOnMembers(
      draft.status.members ?? [],
      listOnlineMembers(),
      draft.metadata.generation,
    );
    return parts.reason === 'MemberErrored'
      ? parts
      : blocked(said.reason, said.message, !passingReasons.includes(said.reason));
  },
};
