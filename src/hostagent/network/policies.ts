import type { CompiledPolicy, PolicyCard } from '../../api/policy/compiled-policy.ts';
import type { CompiledForward } from '../../api/policy/forwards.ts';

/** Whose a card is, as far as ACLs and forwards ask. */
export type CardOwner = Pick<PolicyCard, 'acls' | 'instance' | 'labels' | 'namespace'>;

export interface LocalCard extends PolicyCard {
  readonly hwaddr: string;
  readonly routes: readonly string[];
}

/** What one member has to carry out for one network. */
export interface NetworkPolicies {
  /** For the cards on this member, and for the targets of the forwards wherever they are. */
  readonly acls: CompiledPolicy;
  readonly forwards: readonly CompiledForward[];
  /** Those whose ports are of other members, also if they still have their place here after a move. */
  readonly farCards: ReadonlySet<string>;
  /** The addresses that the members have in a network that spans them. */
  readonly memberAddresses: readonly string[];
}

/** Gets the cards that have their addresses on this member. Answers undefined where there is nothing to carry out. */
export type PlanPolicies = (cards: readonly LocalCard[]) => NetworkPolicies | undefined;
