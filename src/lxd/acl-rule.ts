import { isIP } from 'node:net';
import { isDeepStrictEqual } from 'node:util';
import type {
  NetworkACLEgressRule,
  NetworkACLIngressRule,
  NetworkACLIngressRulePort,
} from '../api/generated/network-acl.ts';
import type { Action, Direction } from '../api/policy/compiled-policy.ts';
import type { Peer } from '../api/policy/peer-sets.ts';
import { asObject, asText, omitUndefined } from '../base/json-object.ts';
import { suggestValidValues } from '../base/suggest-valid-values.ts';
import { subnetsOfSpan } from '../base/net/address-ranges.ts';
import { UsageError } from '../base/usage-error.ts';
import { KeyError } from './key-error.ts';
import type { LxdConfigMap } from './lxd-objects.ts';
import { readKeyValues } from './arguments/key-values.ts';
import { splitList } from './arguments/split-list.ts';

const actions = { allow: 'Allow', drop: 'Drop', reject: 'Reject' } as const;
const protocols = { tcp: 'TCP', udp: 'UDP', icmp4: 'ICMP', icmp6: 'ICMPv6' } as const;
const states = { enabled: {}, logged: { log: true }, disabled: { disabled: true } } as const;
const namedPeers = { '@internal': { namespaceSelector: {} }, '@external': { external: true } } as const;
const serviceKeys = ['protocol', 'destination_port', 'icmp_type', 'icmp_code', 'source_port'];
export const ruleKeys = ['action', 'source', 'destination', ...serviceKeys, 'state', 'description'];

export function parseAction(word: string): Action {
  return choose('an action', word, actions);
}

export function parseDirection(word: string): Direction {
  return choose('a direction', word, { ingress: 'ingress', egress: 'egress' } as const);
}

/** Builds a rule from LXD's keys. */
export function readAclRule(
  direction: Direction,
  values: ReadonlyMap<string, string>,
): NetworkACLIngressRule {
  const { field, ownKey, peerKey } = sidesOf(direction);
  const unknownKey = [...values.keys()].find((one) => !ruleKeys.includes(one));
  if (unknownKey !== undefined)
    throw new KeyError(
      [unknownKey],
      `a rule for ${direction} has no "${unknownKey}"; ${suggestValidValues(unknownKey, ruleKeys)}`,
    );
  const read = <T>(key: string, parse: (word: string) => T): T[] | undefined =>
    values.has(key) ? splitList(values.get(key) ?? '').map(parse) : undefined;
  return {
    action: parseAction(values.get('action') ?? ''),
    ...omitUndefined({
      description: values.get('description'),
      [field]: read(peerKey, parsePeer),
      ports: serviceKeys.some((one) => values.has(one)) ? parsePorts(values) : undefined,
      localAddresses: read(ownKey, parseOwnAddress),
      sourcePorts: read('source_port', parseRange),
    }),
    ...choose('a state', values.get('state') ?? 'enabled', states),
  };
}

/** The inverse of `readAclRule`, with one rule for each port. A peer that LXD's keys cannot express is shown as JSON. */
export function formatAclRule(
  direction: Direction,
  rule: NetworkACLIngressRule & NetworkACLEgressRule,
): readonly LxdConfigMap[] {
  const { field, ownKey, peerKey } = sidesOf(direction);
  const state = rule.log === true ? 'logged' : 'enabled';
  return (rule.ports ?? [undefined]).map((one) =>
    withoutEmptyFields({
      action: rule.action.toLowerCase(),
      state: rule.disabled === true ? 'disabled' : state,
      description: rule.description,
      [peerKey]: rule[field]?.map(formatPeer).join(','),
      [ownKey]: rule.localAddresses?.join(','),
      protocol: one && Object.entries(protocols).find(([, name]) => name === (one.protocol ?? 'TCP'))?.[0],
      icmp_type: one?.icmpType?.toString(),
      icmp_code: one?.icmpCode?.toString(),
      source_port: rule.sourcePorts?.map(formatRange).join(','),
      destination_port: one && formatRange(one),
    }),
  );
}

/** Drops a rule's empty fields, which LXD's Go clients may send and which mean the same as absent ones. */
export function withoutEmptyFields(values: unknown): LxdConfigMap {
  const entries = Object.entries(asObject(values)).map(([key, value]) => [key, asText(value)] as const);
  return Object.fromEntries(entries.filter(([, value]) => value !== ''));
}

export function formatRange({ port, endPort }: Pick<NetworkACLIngressRulePort, 'endPort' | 'port'>): string {
  return [port, endPort].filter((one) => one !== undefined).join('-');
}

export function sidesOf(direction: Direction) {
  return direction === 'ingress'
    ? ({ field: 'from', ownKey: 'destination', peerKey: 'source' } as const)
    : ({ field: 'to', ownKey: 'source', peerKey: 'destination' } as const);
}

function formatPeer(peer: Peer): string {
  const named = Object.entries(namedPeers).find(([, one]) => isDeepStrictEqual(one, peer))?.[0];
  const cidr = peer.ipBlock?.except === undefined ? peer.ipBlock?.cidr : undefined;
  return named ?? cidr ?? peer.ipRange ?? JSON.stringify(peer);
}

function parseOwnAddress(word: string): string {
  if (subnetsOfSpan(word) !== undefined) return word;
  throw new UsageError(
    `"${word}" is not valid for the instance's own end: write an address, a subnet or FIRST-LAST`,
  );
}

/** Parses `LABEL=VALUE,…`, or `*` to select all. */
export function parseSelector(text: string): { matchLabels?: Record<string, string> } {
  return text === '*'
    ? {}
    : { matchLabels: Object.fromEntries(splitList(text).flatMap((one) => [...readKeyValues([one])])) };
}

function parsePeer(word: string): Peer {
  if (word.startsWith('$')) return { addressSet: word.slice(1) };
  if (word.startsWith('@')) return choose('a subject with @', word, namedPeers);
  if (word.includes('-') && subnetsOfSpan(word) !== undefined) return { ipRange: word };
  if (word === '*' || word.includes('=')) return { instanceSelector: parseSelector(word) };
  const [address = '', prefix = address.includes(':') ? 128 : 32] = word.split('/');
  if (isIP(address) !== 0) return { ipBlock: { cidr: `${address}/${prefix}` } };
  throw new UsageError(
    `"${word}" is not a valid source or destination: write an address, a subnet, FIRST-LAST, $SET, LABEL=VALUE, * for the namespace, @internal or @external`,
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
