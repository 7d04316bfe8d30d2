import type { NetworkForward } from '../../api/generated/network-forward.ts';
import type { NetworkPort } from '../../api/generated/network-port.ts';
import type { Network } from '../../api/generated/network.ts';
import { spansMembers } from '../../api/network/network.ts';
import { nicOfPort } from '../../api/policy/nic-of-port.ts';
import {
  sourcesOfNetwork,
  compilePolicy,
  mayNicHaveAclRules,
  type PolicySources,
} from '../../api/policy/compile-policy.ts';
import type { PolicyNic } from '../../api/policy/compiled-policy.ts';
import { compileForwards, isForwardActive } from '../../api/policy/forwards.ts';
import { keyOf } from '../../api/resource.ts';
import type { NetworkPolicies } from './policies.ts';

export interface PolicyPlanInputs extends Omit<PolicySources, 'gateways' | 'nics' | 'networkAcls'> {
  readonly memberName: string;
  /** The previous release could not open a gate again, so it waits for its feature level. */
  readonly hasGates: boolean;
  /** The forwards of all networks. `ports` also covers all networks. */
  readonly forwards: readonly NetworkForward[];
  readonly ports: readonly NetworkPort[];
}

/** Returns the policies that a member with these NICs must enforce on a bridge, or undefined, which is cheap to determine. */
export function planPolicies(
  network: Network,
  local: readonly PolicyNic[],
  world: PolicyPlanInputs,
): NetworkPolicies | undefined {
  const sources = { ...world, ...sourcesOfNetwork(network) };
  const served = world.forwards.filter((forward) => isForwardActive(forward, network));
  if (served.length === 0 && !local.some((nic) => mayNicHaveAclRules(nic, sources))) return undefined;
  const localIds = new Set(local.map(({ id }) => id));
  const ports = world.ports.filter(({ spec }) => spec.network === network.metadata.name);
  const far = ports
    .filter(({ metadata }) => !localIds.has(metadata.name))
    .map((port) => nicOfPort(port, network));
  const nics = [...local, ...far];
  // A bridge that is local to each member cannot reach another member's targets. That traffic goes through the
  // outside network.
  const elsewhere = new Set(served.filter(({ status }) => status?.targets?.length).map(keyOf));
  const compiled = compileForwards(network, served, nics);
  const here = new Set(compiled.flatMap(({ key, targets }) => (targets.length > 0 ? key : [])));
  const forwards = compiled.filter(
    ({ key }) => here.has(key) || spansMembers(network) || !elsewhere.has(key),
  );
  const targets = new Set(forwards.flatMap((forward) => forward.targets.map(({ nic }) => nic)));
  const acls = compilePolicy({ ...sources, nics }, [...local, ...far.filter(({ id }) => targets.has(id))]);
  if (acls.groups.length + forwards.length === 0) return undefined;
  const memberAddresses = (network.status?.nodes ?? [])
    .flatMap(({ ipv4Address, ipv6Address }) => [ipv4Address, ipv6Address])
    .filter((address) => address !== undefined);
  const farNics = new Set(
    ports.flatMap(({ metadata, spec }) => (spec.member === world.memberName ? [] : metadata.name)),
  );
  return { acls, forwards, farNics, memberAddresses, isGated: world.hasGates && acls.groups.length > 0 };
}
