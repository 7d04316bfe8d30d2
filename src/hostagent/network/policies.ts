import type { CompiledPolicy, PolicyCard } from '../../api/policy/compiled-policy.ts';
import type { CompiledForward } from '../../api/policy/forwards.ts';

/** Whose a card is, as far as ACLs and forwards ask. */
export type CardOwner = Pick<PolicyCard, 'acls' | 'instance' | 'labels' | 'namespace'>;

export interface LocalCard extends PolicyCard {
  readonly hwaddr: string;
  readonly routes: readonly string[];
}

/** The policies that one member enforces for one network. */
export interface NetworkPolicies {
  /** For local NICs, and for the targets of forwards on any member. */
  readonly acls: CompiledPolicy;
  readonly forwards: readonly CompiledForward[];
  /** NICs whose ports belong to other members, even if they still have an address here after a move. */
  readonly farCards: ReadonlySet<string>;
  /** The members' own addresses in a network that spans them. */
  readonly memberAddresses: readonly string[];
}

/** Gets the cards that have their addresses on this member. Answers undefined where there is nothing to carry out. */
export type PlanPolicies = (cards: readonly LocalCard[]) => NetworkPolicies | undefined;
