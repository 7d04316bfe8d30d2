import type { CompiledPolicy, PolicyNic } from '../../api/policy/compiled-policy.ts';
import type { CompiledForward } from '../../api/policy/forwards.ts';

/** The identity of a NIC's owner, as ACLs and forwards need it. */
export type NicOwner = Pick<PolicyNic, 'acls' | 'instance' | 'labels' | 'namespace'>;

export interface LocalNic extends PolicyNic {
  readonly hwaddr: string;
  readonly routes: readonly string[];
}

/** The policies that one member enforces for one network. */
export interface NetworkPolicies {
  /** The ACLs of local NICs, and of the targets of forwards on any member. */
  readonly acls: CompiledPolicy;
  readonly forwards: readonly CompiledForward[];
  /** NICs whose ports belong to other members, even if they still have an address here after a move. */
  readonly farNics: ReadonlySet<string>;
  /** The members' own addresses in a network that spans them. */
  readonly memberAddresses: readonly string[];
  /** Whether the bridge's traffic is dropped while its ACLs are missing from the kernel. */
  readonly isGated?: boolean;
}

/** Receives the NICs that have addresses on this member. Returns undefined if there is nothing to enforce. */
export type PlanPolicies = (nics: readonly LocalNic[]) => NetworkPolicies | undefined;
