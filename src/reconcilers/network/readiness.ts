import type { Network } from '../../api/generated/network.ts';
import { createdOnMembers, type ReadyDeps } from '../created-on-members.ts';
import type { Draft } from '../draft.ts';
import { enumerate } from '../in-use.ts';
import type { Step } from '../step.ts';

/** A firewall is only judged from its rules, and may be meant as it is: it is told, and the network is ready all the same. */
export const readiness: Step<Draft<Network>, ReadyDeps> = {
  condition: 'Ready',
  run({ metadata, status: { members = [] } }, { listOnlineMembers }) {
    const outcome = createdOnMembers(members, listOnlineMembers(), metadata.generation);
    const walled = members.filter(({ firewall }) => firewall !== undefined).map(({ name }) => name);
    if (outcome.kind !== 'settled' || walled.length === 0) return outcome;
    return {
      kind: 'settled',
      message: `a firewall on ${enumerate(walled)} is in its way; "muster doctor" says what to do`,
    };
  },
};
