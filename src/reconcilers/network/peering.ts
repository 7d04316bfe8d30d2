import type { Network } from '../../api/generated/network.ts';
import { findPeerProblem } from '../../api/network/network.ts';
import type { Draft } from '../draft.ts';
import type { Step } from '../step.ts';

export interface PeeringDeps {
  readonly getNetwork: (name: string) => Network | undefined;
}

/** Reports the peerings. Always settles, so that a pending peer does not block the rest of the network. */
export const peeringStep: Step<Draft<Network>, PeeringDeps> = {
  condition: 'Peered',
  isBookkeeping: true,
  run(draft, { getNetwork }) {
    const verdicts = (draft.spec.peers ?? []).map((name) => {
      const other = getNetwork(name);
      return { name, problem: other === undefined ? 'does not exist' : findPeerProblem(draft, other) };
    });
    const peers = verdicts.filter(({ problem }) => problem === undefined).map(({ name }) => name);
    draft.status.peers = peers.length === 0 ? undefined : peers;
    const pending = verdicts.find(({ problem }) => problem !== undefined);
    if (pending !== undefined) {
      const message = `network ${pending.name} ${pending.problem ?? ''}`;
      return { kind: 'settled', status: 'False', reason: 'Pending', message };
    }
    if (peers.length === 0) return { kind: 'settled', status: 'False', reason: 'NoPeers' };
    return { kind: 'settled', message: peers.join(', ') };
  },
};
