import type {
  NetworkACLIngressRule,
  NetworkACLIngressRulePort,
  NetworkACLSpec,
} from '../api/generated/network-acl.ts';
import type { LxdAcl, Translation, Values } from './lxd-objects.ts';
import { describe } from './translate-config.ts';

type Action = NetworkACLIngressRule['action'];
type Direction = 'egress' | 'ingress';

/** In the order in which LXD evaluates rules, regardless of their position. */
const actions: ReadonlyMap<string, Action> = new Map([
  ['drop', 'Drop'],
  ['reject', 'Reject'],
  ['allow', 'Allow'],
] as const);
const protocols: ReadonlyMap<string, NetworkACLIngressRulePort['protocol']> = new Map([
  ['tcp', 'TCP'],
  ['udp', 'UDP'],
  ['icmp4', 'ICMP'],
  ['icmp6', 'ICMPv6'],
] as const);

/** Never allows more traffic than the original: an untranslatable allow rule is omitted, and a blocking rule is widened. */
export function translateAcl(acl: LxdAcl, user: Values = {}): Translation<NetworkACLSpec> {
  const [ingress, egress] = [translateRules(acl, 'ingress', user), translateRules(acl, 'egress', user)];
  return {
    spec: { ...describe(acl), ingress: ingress.spec, egress: egress.spec },
    left: [...ingress.left, ...egress.left],
  };
}

/** `user` is the config of the network or NIC that uses the ACL. It holds the default action for unmatched traffic. */
function translateRules(acl: LxdAcl, direction: Direction, user: Values) {
  const order = [...actions.values()];
  const all = (acl[direction] ?? [])
    .map((rule, index) => ({ index, isOn: rule['state'] !== 'disabled', ...translateRule(rule, direction) }))
    .filter(({ isOn }) => isOn);
  const rules = all
    .filter(({ spec, left }) => left.length === 0 || spec.action !== 'Allow')
    .map(({ spec }) => spec)
    .toSorted((a, b) => order.indexOf(a.action) - order.indexOf(b.action));
  const usual = `security.acls.default.${direction}`;
  return {
    spec: {
      rules,
      defaultAction: actions.get(user[`${usual}.action`] ?? '') ?? 'Reject',
      ...(user[`${usual}.logged`] === 'true' && { logDefault: true }),
    },
    left: all.flatMap(({ index, left, spec }) =>
      left.map(
        (what) =>
          `${direction} rule ${index + 1}: ${what} (the rule is ${spec.action === 'Allow' ? 'left out' : 'without it'})`,
      ),
    ),
  };
}

function translateRule(rule: Values, direction: Direction): Translation<NetworkACLIngressRule> {
  const [other, own, field] =
    direction === 'ingress' ? ['source', 'destination', 'from'] : ['destination', 'source', 'to'];
  const subjects = split(rule[other]);
  const areAddresses = subjects.every((one) => /^([\d.]+|[\da-f]*:[\da-f:.]*)(\/\d+)?$/i.test(one));
  const blocks = subjects.map((one) => ({
    ipBlock: { cidr: one.includes('/') ? one : `${one}/${one.includes(':') ? 128 : 32}` },
  }));
  const ports = readPorts(rule);
  const unsaid = [...(areAddresses ? [] : [other]), own, 'source_port'].filter(
    (key) => (rule[key] ?? '') !== '',
  );
  return {
    spec: {
      action: actions.get((rule['action'] ?? '').replace('-stateless', '')) ?? 'Reject',
      ...describe({ description: rule['description'] }),
      ...(areAddresses && blocks.length > 0 && { [field]: blocks }),
      ...(ports.length > 0 && { ports }),
      ...(rule['state'] === 'logged' && { log: true }),
    },
    left: unsaid.map((key) => `${key}=${rule[key] ?? ''}`),
  };
}

function readPorts(rule: Values): NetworkACLIngressRulePort[] {
  const protocol = protocols.get(rule['protocol'] ?? '');
  if (protocol === undefined) return [];
  const { icmp_type: type = '', icmp_code: code = '' } = rule;
  const ranges = split(rule['destination_port']).map((range) => range.split('-').map(Number));
  if (ranges.length > 0)
    return ranges.map(([port, endPort]) => ({ protocol, port, ...(endPort !== undefined && { endPort }) }));
  return [
    {
      protocol,
      ...(type !== '' && { icmpType: Number(type) }),
      ...(code !== '' && { icmpCode: Number(code) }),
    },
  ];
}

function split(text = ''): readonly string[] {
  return text.match(/[^\s,]+/g) ?? [];
}
