import type { Cluster } from '../../api/generated/cluster.ts';
import type { Draft } from '../draft.ts';
import { settled, type Step } from '../step.ts';

export interface MembershipDeps {
  readonly clusterId: string;
  readonly memberCount: () => number;
  /** Returns undefined if the Raft configuration is unknown. */
  readonly nodes: () => readonly RaftNodeView[] | undefined;
}

export interface RaftNodeView {
  readonly name: string;
  readonly isVoter: boolean;
  readonly isLeader: boolean;
}

/** Reports the cluster's ID, its leader, and the numbers of members and voters. */
export const membershipStatusStep: Step<Draft<Cluster>, MembershipDeps> = {
  run({ status }, { clusterId, memberCount, nodes }) {
    status.id = clusterId;
    status.memberCount = memberCount();
    const known = nodes();
    if (known === undefined) return settled;
    status.leader = known.find(({ isLeader }) => isLeader)?.name;
    status.voterCount = known.filter(({ isVoter }) => isVoter).length;
    return settled;
  },
};
