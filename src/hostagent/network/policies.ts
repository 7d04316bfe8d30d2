import type { CompiledPolicy, PolicyNic } from '../../api/policy/compiled-policy.ts';
import type { CompiledForward } from '../../api/policy/forwards.ts';

/** Whose a NIC is, as far as ACLs and forwards ask. */
export type NicOwner = Pick<PolicyNic, 'acls' | 'instance' | 'labels' | 'namespace'>;

export interface LocalNic extends PolicyNic {
  readonly hwaddr: string;
  readonly routes: readonly string[];
}

/** The policies that one member enforces for one network. */
export interface NetworkPolicies {
  /** For local NICs, and for the targets of forwards on any member. */
  readonly acls: CompiledPolicy;
  readonly forwards: readonly CompiledForward[];
  /** NICs whose ports belong to other members, even if they still have an address here after a move. */
  readonly farNics: ReadonlySet<string>;
  /** The members' own addresses in a network that spans them. */
  readonly memberAddresses: readonly string[];
}

/** Gets the NICs that have their addresses on this member. Answers undefined where there is nothing to carry out. */
export type PlanPolicies = (nics: readonly LocalNic[]) => NetworkPolicies | undefined;
