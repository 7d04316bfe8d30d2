import { isIP } from 'node:net';
import type { NetworkACLIngressRule, NetworkACLIngressRulePort } from '../api/generated/network-acl.ts';
import type { Action, Direction } from '../api/policy/compiled-policy.ts';
import type { Peer } from '../api/policy/peer-sets.ts';
import { nameKnown } from '../base/name-known.ts';
import { UsageError } from '../base/usage-error.ts';
import { KeyError } from './key-error.ts';
import { readKeyValues } from './words/key-values.ts';
import { splitList } from './words/split-list.ts';

const actions = { allow: 'Allow', drop: 'Drop', reject: 'Reject' } as const;
const protocols = { tcp: 'TCP', udp: 'UDP', icmp4: 'ICMP', icmp6: 'ICMPv6' } as const;
const serviceKeys = ['protocol', 'destination_port', 'icmp_type', 'icmp_code'];

export function parseAction(word: string): Action {
  return choose('an action', word, actions);
}

export function parseDirection(word: string): Direction {
  return choose('a direction', word, { ingress: 'ingress', egress: 'egress' } as const);
}

/** Builds a rule from LXD's keys. The guarded instance is implicit: ingress has no `destination`, and egress no `source`. */
export function readAclRule(
  direction: Direction,
  values: ReadonlyMap<string, string>,
): NetworkACLIngressRule {
  const [key, field] = direction === 'ingress' ? ['source', 'from'] : ['destination', 'to'];
  const known = ['action', key, ...serviceKeys, 'state', 'description'];
  const unknownKey = [...values.keys()].find((one) => !known.includes(one));
  if (unknownKey !== undefined)
    throw new KeyError(
      [unknownKey],
      `a rule for ${direction} has no "${unknownKey}"; ${nameKnown(unknownKey, known)}`,
    );
  const [peers, description] = [values.get(key), values.get('description')];
  return {
    action: parseAction(values.get('action') ?? ''),
    ...(description === undefined ? {} : { description }),
    ...(peers === undefined ? {} : { [field]: splitList(peers).map(parsePeer) }),
    ...(serviceKeys.some((one) => values.has(one)) ? { ports: parsePorts(values) } : {}),
    ...(choose('a state', values.get('state') ?? 'enabled', { enabled: false, logged: true })
      ? { log: true }
      : {}),
  };
}

/** Parses `LABEL=VALUE,…`, or `*` to select all. */
export function parseSelector(text: string): { matchLabels?: Record<string, string> } {
  return text === '*'
    ? {}
    : { matchLabels: Object.fromEntries(splitList(text).flatMap((one) => [...readKeyValues([one])])) };
}

function parsePeer(word: string): Peer {
  if (word.startsWith('$')) return { addressSet: word.slice(1) };
  if (word === '@internal') return { namespaceSelector: {} };
  if (word === '*' || word.includes('=')) return { instanceSelector: parseSelector(word) };
  const [address = '', prefix = address.includes(':') ? 128 : 32] = word.split('/');
  if (isIP(address) !== 0) return { ipBlock: { cidr: `${address}/${prefix}` } };
  throw new UsageError(
    `"${word}" is not a valid source or destination: write an address, a subnet, $SET, LABEL=VALUE, * for the namespace, or @internal`,
  );
}

function parsePorts(values: ReadonlyMap<string, string>): NetworkACLIngressRulePort[] {
  const protocol = choose('a protocol', values.get('protocol') ?? 'tcp', protocols);
  const [icmpType, icmpCode] = ['icmp_type', 'icmp_code'].map((key) => {
    const text = values.get(key);
    if (text !== undefined && !/^\d+$/.test(text))
      throw new UsageError(`${key} must be a number, not "${text}"`);
    return text === undefined ? undefined : Number(text);
  });
  const ranges = values.has('destination_port')
    ? splitList(values.get('destination_port') ?? '').map(parseRange)
    : [{}];
  return ranges.map((range) => ({
    protocol,
    ...range,
    ...(icmpType === undefined ? {} : { icmpType }),
    ...(icmpCode === undefined ? {} : { icmpCode }),
  }));
}

export function parseRange(text: string): { port: number; endPort?: number } {
  const [, first, last] = /^(\d+)(?:-(\d+))?$/.exec(text) ?? [];
  if (first === undefined) throw new UsageError(`"${text}" is not a port: write 80 or 8000-8010`);
  return { port: Number(first), ...(last === undefined ? {} : { endPort: Number(last) }) };
}

function choose<T>(what: string, word: string, choices: Readonly<Record<string, T>>): T {
  const found = Object.entries(choices).find(([name]) => name === word);
  if (found === undefined)
    throw new UsageError(`${what} must be one of ${Object.keys(choices).join(', ')}, not "${word}"`);
  return found[1];
}
