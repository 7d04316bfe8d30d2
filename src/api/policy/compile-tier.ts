import type { NetworkACL, NetworkACLEgressRule, NetworkACLIngressRule } from '../generated/network-acl.ts';
import type { NetworkAclDefaults } from '../generated/network.ts';
import { defaultNamespace } from '../names.ts';
import { keyOf } from '../resource.ts';
import type { Action, CompiledRule, Direction, Service, Tier } from './compiled-policy.ts';
import type { Peer, PeerAddressSets } from './peer-sets.ts';

export interface CompileTierDeps {
  /** The namespace of the protected NICs. */
  readonly namespace: string;
  readonly peers: PeerAddressSets;
  readonly problems: string[];
  /** Takes precedence over the defaults of the ACLs. */
  readonly usual?: NetworkAclDefaults['egress' | 'ingress'];
}

type Rule = (NetworkACLEgressRule | NetworkACLIngressRule) & { readonly peers: readonly Peer[] | undefined };

const strictestFirst: readonly Action[] = ['Drop', 'Reject', 'Allow'];

/** Every ACL in `acls` must have a section for `direction`. */
export function compileTier(acls: readonly NetworkACL[], direction: Direction, tools: CompileTierDeps): Tier {
  const rules = acls.flatMap((acl) =>
    listRules(acl, direction).flatMap((rule, index) =>
      compileRule(acl, rule, `${keyOf(acl)} ${direction} ${index + 1}`, tools),
    ),
  );
  const action = tools.usual?.action;
  const isLogged = tools.usual?.log ?? acls.some(({ spec }) => spec[direction]?.logDefault === true);
  if (action !== undefined) return [...rules, { action, isLogged, origin: `network ${direction} default` }];
  const defaults = acls.map((acl) => ({
    action: acl.spec[direction]?.defaultAction ?? 'Reject',
    isLogged,
    origin: `${keyOf(acl)} ${direction} default`,
  }));
  const rank = ({ action }: CompiledRule): number => strictestFirst.indexOf(action);
  return [...rules, ...defaults.toSorted((one, other) => rank(one) - rank(other)).slice(0, 1)];
}

export function dropAllTier(origin: string): Tier {
  return [{ action: 'Drop', isLogged: false, origin }];
}

export function listRules({ spec }: NetworkACL, direction: Direction): readonly Rule[] {
  return direction === 'ingress'
    ? (spec.ingress?.rules ?? []).map((rule) => ({ ...rule, peers: rule.from }))
    : (spec.egress?.rules ?? []).map((rule) => ({ ...rule, peers: rule.to }));
}

/** Fails closed: a missing address set or an invalid block matches no peer in an Allow rule, and every peer in a Drop or Reject rule. */
function compileRule(acl: NetworkACL, rule: Rule, origin: string, tools: CompileTierDeps): CompiledRule[] {
  const { action, localAddresses, log, ports, peers = [] } = rule;
  if (rule.disabled === true) return [];
  const namespaces = { ofAcl: acl.metadata.namespace ?? defaultNamespace, ofNic: tools.namespace };
  const names = peers.map((peer) => tools.peers.add(peer, namespaces));
  const missing = peers.filter((_, index) => names[index] === undefined);
  for (const { addressSet } of missing) {
    const meaning = action === 'Allow' ? 'allows nothing' : 'blocks all peers';
    const cause =
      addressSet === undefined
        ? 'an ipBlock has an invalid subnet'
        : `NetworkAddressSet ${namespaces.ofAcl}/${addressSet} is missing or not ready`;
    tools.problems.push(`${cause}, so rule ${origin} ${meaning}`);
  }
  const found = [...new Set(names.filter((name) => name !== undefined))];
  const isAnybody = peers.length === 0 || (missing.length > 0 && action !== 'Allow');
  if (!isAnybody && found.length === 0) return [];
  return [
    {
      action,
      isLogged: log === true,
      origin,
      ...(isAnybody ? {} : { peers: found }),
      ...(localAddresses && { local: tools.peers.addSpans(localAddresses, namespaces.ofAcl) }),
      ...(ports && { services: ports.flatMap((one) => withSources(toService(one), rule)) }),
    },
  ];
}

function withSources(service: Service, { sourcePorts }: Rule): readonly Service[] {
  if (sourcePorts === undefined || !('first' in service)) return [service];
  return sourcePorts.map(({ port, endPort = port }) => ({
    ...service,
    source: { first: port, last: endPort },
  }));
}

function toService({
  protocol,
  port,
  endPort,
  icmpType,
  icmpCode,
}: NonNullable<Rule['ports']>[number]): Service {
  if (protocol !== 'ICMP' && protocol !== 'ICMPv6')
    return {
      protocol: protocol === 'UDP' ? 'udp' : 'tcp',
      first: port ?? 0,
      last: endPort ?? port ?? 65_535,
    };
  return {
    protocol: protocol === 'ICMP' ? 'icmp' : 'icmpv6',
    ...(icmpType === undefined ? {} : { type: icmpType }),
    ...(icmpCode === undefined ? {} : { code: icmpCode }),
  };
}
