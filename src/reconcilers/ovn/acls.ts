import {
  flattenTiers,
  type NicGroup,
  type Direction,
  type FlatRule,
  type Match,
  type PortRange,
  type Service,
} from '../../api/policy/compiled-policy.ts';
import { hostOfCidr } from '../../base/net/subnets.ts';
import { gatewaysOf, nameserversOf, healthCheckSourceIpOf, type LogicalNetwork } from './logical-network.ts';
import {
  families,
  familyOf,
  hashOf,
  matchAnySubnet,
  buildOvsdbMap,
  omitAbsentValues,
  row,
  type Row,
} from './rows.ts';

const actions = { Allow: 'allow-related', Drop: 'drop', Reject: 'reject' } as const;
const firstPriority = 30_000;
/** The limit for one NIC and direction, after the network's rules are multiplied by the namespace's. */
const maxRules = 5_000;
const longestName = 63;

/**
 * Egress is filtered on the sender's chassis and ingress on the receiver's. The other side is always matched by address,
 * because a chassis knows only its own ports of a port group.
 */
export function renderAcls(
  logical: LogicalNetwork,
  ports: ReadonlyMap<string, Row>,
  problems: string[],
): readonly Row[] {
  const { network, policy } = logical;
  const prefix = `muster_${hashOf(network.metadata.uid ?? '').slice(0, 8)}`;
  const sets = [...policy.sets].flatMap(([name, subnets]) => renderAddressSets(`${prefix}_${name}`, subnets));
  const groups = policy.groups.map((group) => {
    const name = `${prefix}_group_${group.name}`;
    const acls = (['egress', 'ingress'] as const).flatMap((direction) => {
      const rules = listRules(group, direction, problems).map((rule) => ({
        ...rule,
        match: formatMatch(rule, direction, prefix),
      }));
      const services = {
        action: 'Allow',
        isLogged: false,
        origin: 'services',
        match: matchServices(logical),
      } as const;
      const all = direction === 'egress' && rules.length > 0 ? [services, ...rules] : rules;
      return all.map(({ action, isLogged, origin, match }, index) =>
        row('ACL', `${group.name} ${direction} ${index}`, {
          name: origin.slice(-longestName),
          direction: direction === 'egress' ? 'from-lport' : 'to-lport',
          priority: firstPriority - index,
          match: `${direction === 'egress' ? 'inport' : 'outport'} == @${name} && ${match}`,
          action: actions[action],
          log: isLogged,
          options: buildOvsdbMap(direction === 'egress' ? { 'apply-after-lb': 'true' } : {}),
        }),
      );
    });
    // OVN tracks connections only on a switch that has an `allow-related` rule, and replies must be able to pass.
    const tracking = row('ACL', `${group.name} tracking`, {
      direction: 'to-lport',
      priority: 0,
      match: `outport == @${name} && ip`,
      action: actions.Allow,
    });
    return row('Port_Group', group.name, {
      name,
      ports: group.nics.flatMap((id) => ports.get(id) ?? []),
      acls: [...acls, tracking],
    });
  });
  return [...sets, ...groups];
}

/** One set per address family, because a set cannot mix them. */
export function renderAddressSets(prefix: string, subnets: readonly string[]): readonly Row[] {
  return families.map((family) => {
    const name = `${prefix}_${family}`;
    return row('Address_Set', name, { name, addresses: subnets.filter((one) => familyOf(one) === family) });
  });
}

function listRules(group: NicGroup, direction: Direction, problems: string[]): readonly FlatRule[] {
  const tiers = group[direction];
  if (tiers.reduce((product, tier) => product * tier.length, 1) <= maxRules) return flattenTiers(tiers);
  const origin = tiers.at(-1)?.at(-1)?.origin ?? '';
  problems.push(
    `the network's rules multiplied by those up to ${origin} exceed ${maxRules}, so those NICs drop all traffic`,
  );
  return [{ action: 'Drop', isLogged: false, origin: 'too many rules', matches: [] }];
}

function matchServices(logical: LogicalNetwork): string {
  const dhcp = matchAnySubnet('dst', [
    '255.255.255.255',
    'ff02::1:2',
    ...gatewaysOf(logical.network).map(hostOfCidr),
  ]);
  const dns = matchAnySubnet('dst', nameserversOf(logical));
  const parts = omitAbsentValues(
    dhcp && `udp.dst == {67, 547} && ${dhcp}`,
    dns && `(udp.dst == 53 || tcp.dst == 53) && ${dns}`,
    matchAnySubnet('dst', gatewaysOf(logical.network).map(healthCheckSourceIpOf)),
    'nd || nd_rs || mldv1 || mldv2',
  );
  return anyOf(parts);
}

function formatMatch({ matches }: FlatRule, direction: Direction, prefix: string): string {
  const [side, ownSide] = direction === 'egress' ? (['dst', 'src'] as const) : (['src', 'dst'] as const);
  const inSets = (end: string, names: readonly string[]): string =>
    anyOf(
      families.map(
        (family) => `${family}.${end} == {${names.map((name) => `$${prefix}_${name}_${family}`).join(', ')}}`,
      ),
    );
  const formatOne = ({ local, peers, services }: Match): readonly string[] =>
    omitAbsentValues(
      peers && inSets(side, peers),
      local && inSets(ownSide, [local]),
      services && anyOf(services.map(formatService)),
    );
  return ['ip', ...matches.flatMap(formatOne)].join(' && ');
}

function formatService(service: Service): string {
  if ('first' in service) {
    const { protocol, source } = service;
    return omitAbsentValues(
      formatPorts(protocol, 'dst', service),
      source && formatPorts(protocol, 'src', source),
    ).join(' && ');
  }
  const { type, code } = service;
  const icmp = service.protocol === 'icmp' ? 'icmp4' : 'icmp6';
  return omitAbsentValues(
    icmp,
    type !== undefined && `${icmp}.type == ${type}`,
    code !== undefined && `${icmp}.code == ${code}`,
  ).join(' && ');
}

function formatPorts(protocol: string, end: string, { first, last }: PortRange): string {
  const field = `${protocol}.${end}`;
  if (first === last) return `${field} == ${first}`;
  return omitAbsentValues(
    protocol,
    first > 0 && `${field} >= ${first}`,
    last < 65_535 && `${field} <= ${last}`,
  ).join(' && ');
}

function anyOf(parts: readonly string[]): string {
  return `(${parts.map((part) => `(${part})`).join(' || ')})`;
}
