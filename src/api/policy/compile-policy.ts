import { compareText } from '../../base/compare-text.ts';
import type { NetworkACL } from '../generated/network-acl.ts';
import type { Network } from '../generated/network.ts';
import { matchesSelector } from '../label-selector.ts';
import type { KubernetesObject } from '../meta.ts';
import { systemNamespace } from '../names.ts';
import { keyOf } from '../resource.ts';
import { namespaceAclLimits } from './allowance.ts';
import { dropAllTier, compileTier, listRules, type CompileTierDeps } from './compile-tier.ts';
import type { NicGroup, CompiledPolicy, Direction, PolicyNic, Tier } from './compiled-policy.ts';
import { nameFromContentHash, PeerAddressSets, type Peer, type PeerSources } from './peer-sets.ts';
import { confineError } from '../../base/confine-error.ts';

export interface PolicySources extends PeerSources {
  /** The Network's `spec.acls`. */
  readonly networkAcls: readonly string[];
  readonly aclDefaults?: Network['spec']['aclDefaults'];
  /** The ACLs of all namespaces. */
  readonly acls: readonly NetworkACL[];
}

/** The ACLs that apply to a NIC in one tier, in evaluation order. */
interface Guards {
  readonly acls: readonly NetworkACL[];
  readonly missing: readonly string[];
  readonly defaults?: PolicySources['aclDefaults'];
}

const defaultPriority = 100;
/** The limit of matches per tier and direction. A member must load all matches, and evaluate them for each packet. */
export const maxMatches = 1_000;

/** The policy sources that are defined in the Network itself. */
export function sourcesOfNetwork({
  spec,
  status,
}: Network): Pick<PolicySources, 'aclDefaults' | 'gateways' | 'networkAcls'> {
  const gateways = [status?.ipv4Address, status?.ipv6Address].filter((one) => one !== undefined);
  return { gateways, networkAcls: spec.acls ?? [], aclDefaults: spec.aclDefaults };
}

/** Returns `NAMESPACE/NAME` for an entry of a Network's `spec.acls`. */
export function keyOfNetworkAcl(entry: string): string {
  return entry.includes('/') ? entry : `${systemNamespace}/${entry}`;
}

export function networkListsAcl({ spec }: Network, key: string): boolean {
  return spec.acls?.some((entry) => keyOfNetworkAcl(entry) === key) === true;
}

/** Rules for the NICs in `guarded`, or for all. */
export function compilePolicy(sources: PolicySources, guarded = sources.nics): CompiledPolicy {
  const aclsIn = Map.groupBy(sources.acls.toSorted(byPriority), ({ metadata }) => metadata.namespace);
  const ofNetwork = findNetworkGuards(sources);
  const peers = new PeerAddressSets(sources);
  const groups = new Map<string, NicGroup & { readonly nics: string[] }>();
  for (const { id, namespace, acls, labels } of guarded) {
    const own = findGuards(aclsIn.get(namespace), namespace, acls, labels);
    const tiers = [ofNetwork, own].filter((tier) => tier.acls.length + tier.missing.length > 0);
    if (tiers.length === 0) continue;
    const name = nameFromContentHash([namespace, own.acls.map(keyOf), own.missing]);
    const group = groups.get(name) ?? { name, nics: [], ...compileOrClose(tiers, namespace, peers) };
    groups.set(name, group);
    group.nics.push(id);
  }
  const sorted = [...groups.values()]
    .map((group) => ({ ...group, nics: group.nics.toSorted() }))
    .toSorted((one, other) => compareText(one.name, other.name));
  const problems = [...ofNetwork.missing.map(describeMissing), ...sorted.flatMap((group) => group.problems)];
  return { groups: sorted, sets: peers.sets, problems: [...new Set(problems)] };
}

/**
 * Whether ACLs and forwards work on the network. On other types, the member does not see or does not route the NICs'
 * traffic.
 */
export function supportsAclsAndForwards({ spec }: Network): boolean {
  return spec.type === 'bridge' || spec.type === 'ovn';
}

/** A cheap check for whether `compilePolicy` could produce rules for the NIC. */
export function mayNicHaveAclRules(
  { namespace, acls, labels }: Pick<PolicyNic, 'acls' | 'labels' | 'namespace'>,
  sources: Pick<PolicySources, 'acls' | 'networkAcls'>,
): boolean {
  return (
    acls.length + sources.networkAcls.length > 0 ||
    sources.acls.some((acl) => acl.metadata.namespace === namespace && selectsLabels(acl, labels))
  );
}

/** Whether the NIC names the ACL, or the ACL selects it. */
export function aclAppliesToNic(
  acl: NetworkACL,
  nic: Pick<PolicyNic, 'acls' | 'labels' | 'namespace'>,
): boolean {
  const { name, namespace } = acl.metadata;
  return namespace === nic.namespace && (nic.acls.includes(name) || selectsLabels(acl, nic.labels));
}

export function listPeers(acl: NetworkACL): readonly Peer[] {
  return [...listRules(acl, 'ingress'), ...listRules(acl, 'egress')].flatMap(({ peers = [] }) => peers);
}

export function referencesAddressSet(acl: NetworkACL, { metadata }: KubernetesObject): boolean {
  return (
    acl.metadata.namespace === metadata.namespace &&
    listPeers(acl).some(({ addressSet }) => addressSet === metadata.name)
  );
}

function findNetworkGuards({ acls: all, aclDefaults: defaults, networkAcls }: PolicySources): Guards {
  const keys = networkAcls.map(keyOfNetworkAcl);
  const acls = keys.length === 0 ? [] : all.filter((acl) => keys.includes(keyOf(acl))).toSorted(byPriority);
  return {
    acls,
    defaults,
    missing: keys.filter((key) => acls.every((acl) => keyOf(acl) !== key)).toSorted(),
  };
}

function findGuards(
  present: readonly NetworkACL[] | undefined,
  namespace: string,
  named: readonly string[],
  labels: PolicyNic['labels'],
): Guards {
  const acls = (present ?? []).filter(
    (acl) => named.includes(acl.metadata.name) || selectsLabels(acl, labels),
  );
  const missing = named.filter((name) => acls.every(({ metadata }) => metadata.name !== name));
  return { acls, missing: missing.map((name) => `${namespace}/${name}`).toSorted() };
}

function selectsLabels({ spec }: NetworkACL, labels: PolicyNic['labels']): boolean {
  return spec.instanceSelector !== undefined && matchesSelector(spec.instanceSelector, labels);
}

/** Fails closed, and only for the NICs that have these ACLs. */
function compileOrClose(
  tiers: readonly Guards[],
  namespace: string,
  peers: PeerAddressSets,
): ReturnType<typeof compileGroup> {
  const subject = `the ACLs of a NIC in namespace ${namespace}`;
  const closed = [dropAllTier('invalid rules')];
  return confineError(
    subject,
    () => compileGroup(tiers, namespace, peers),
    (problem) => ({
      ingress: closed,
      egress: closed,
      problems: [`${subject} cannot be compiled, so it drops all traffic: ${problem}`],
    }),
  );
}

function compileGroup(tiers: readonly Guards[], namespace: string, peers: PeerAddressSets) {
  const problems = tiers.flatMap(({ missing }) => missing.map(describeMissing));
  const compile = (direction: Direction): readonly Tier[] =>
    tiers.flatMap(({ acls, defaults, missing }) => {
      if (missing[0] !== undefined) return [dropAllTier(`${missing[0]} is missing`)];
      const speaking = acls.filter(({ spec }) => spec[direction] !== undefined);
      const usual = defaults?.[direction];
      if (speaking.length === 0 && usual?.action === undefined) return [];
      const count = countMatches(speaking, direction);
      if (count <= maxMatches)
        return [compileAllowed(speaking, count, direction, { namespace, peers, problems, usual })];
      const names = speaking.slice(0, 3).map(keyOf).join(', ');
      problems.push(
        `the ACLs of a NIC (${names}) have more than ${maxMatches} pairs of peers and ports for ${direction}, so all traffic is dropped; use address sets to need fewer`,
      );
      return [dropAllTier('too many rules')];
    });
  return { ingress: compile('ingress'), egress: compile('egress'), problems };
}

function compileAllowed(
  acls: readonly NetworkACL[],
  count: number,
  direction: Direction,
  tools: CompileTierDeps,
): Tier {
  const { allowance } = tools.peers;
  const payer = acls[0]?.metadata.namespace ?? '';
  allowance.spend(payer, 'pairs', count);
  const problems: string[] = [];
  const tier = allowance.isExceeded(payer) ? [] : compileTier(acls, direction, { ...tools, problems });
  if (!allowance.isExceeded(payer)) {
    tools.problems.push(...problems);
    return tier;
  }
  tools.problems.push(
    `the ACLs of namespace ${payer} exceed ${namespaceAclLimits.pairs} pairs of peers and ports or ${namespaceAclLimits.addresses} addresses on one network, so some of its NICs drop all traffic`,
  );
  return dropAllTier('too many rules');
}

export function countMatches(acls: readonly NetworkACL[], direction: Direction): number {
  return acls
    .flatMap((acl) => listRules(acl, direction))
    .filter(({ disabled }) => disabled !== true)
    .reduce(
      (sum, { peers, ports, sourcePorts }) =>
        sum + (peers?.length ?? 1) * (ports?.length ?? 1) * (sourcePorts?.length ?? 1),
      0,
    );
}

function describeMissing(key: string): string {
  return `NetworkACL ${key} does not exist, so the NICs that use it drop all traffic`;
}

function byPriority(one: NetworkACL, other: NetworkACL): number {
  const difference = (one.spec.priority ?? defaultPriority) - (other.spec.priority ?? defaultPriority);
  return (
    difference || compareText(one.metadata.name, other.metadata.name) || compareText(keyOf(one), keyOf(other))
  );
}
