import { findCondition } from '../../api/conditions.ts';
import type { Network } from '../../api/generated/network.ts';
import { isOvn } from '../../api/network/ovn.ts';
import { createdOnMembers, type ReadyDeps } from '../created-on-members.ts';
import type { Draft } from '../draft.ts';
import { blocked, settled, type Step } from '../step.ts';

export const programmedCondition = 'Programmed';
const passingReasons = ['NoDatabase', 'NoGateway'];

/** Keeps an OVN network unready until the controller that writes OVN's database reports it as programmed. */
export const awaitOvnProgrammedStep: Step<Draft<Network>, ReadyDeps> = {
  run(draft, { listOnlineMembers }) {
    if (!isOvn(draft)) return settled;
    const said = findCondition(draft.status, programmedCondition);
    if (said === undefined || said.observedGeneration !== draft.metadata.generation)
      return blocked('Creating', 'waiting for OVN');
    if (said.status === 'True') return settled;
    // A member's own error is more informative than the missing database that it causes.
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
