import { isJsonObject } from '../../../base/json-object.ts';
import {
  egressInterfacePlaceholder,
  skipUncertainRule,
  matchesName,
  type Chain,
  type Packet,
  type Table,
  type Verdict,
} from './ruleset.ts';

type Json = Readonly<Record<string, unknown>>;

export interface TableName {
  readonly family: string;
  readonly name: string;
}

const families: ReadonlyMap<string, Table['families']> = new Map([
  ['inet', ['ipv4', 'ipv6']],
  ['ip', ['ipv4']],
  ['ip6', ['ipv6']],
]);

/** Parses `nft -j list chains`, and returns the tables of other firewalls that filter input or forwarded traffic. */
export function parseForeignTables(text: string): readonly TableName[] {
  const names = listObjects(text, 'chain')
    .filter(({ hook, type }) => (hook === 'input' || hook === 'forward') && type === 'filter')
    .map(({ family, table }) => ({ family: String(family), name: String(table) }))
    .filter(({ family, name }) => families.has(family) && !/^muster\b/.test(name));
  return [...new Map(names.map((one) => [`${one.family} ${one.name}`, one])).values()];
}

/** Parses `nft -j list table`. */
export function parseNftTable({ family, name }: TableName, text: string): Table {
  const chains = new Map<string, Chain>(
    listObjects(text, 'chain').map(({ name: chain, hook, policy }) => [
      String(chain),
      { hook: typeof hook === 'string' ? hook : undefined, dropsRest: policy === 'drop', rules: [] },
    ]),
  );
  for (const { chain, expr } of listObjects(text, 'rule'))
    chains.get(String(chain))?.rules.push((packet) => evaluate(listOf(expr).filter(isJsonObject), packet));
  const isOfIptables =
    name === 'filter' && family !== 'inet' && (chains.has('FORWARD') || chains.has('INPUT'));
  return {
    command: `nft list table ${family} ${name}`,
    iptables: isOfIptables ? `${family}tables` : undefined,
    families: families.get(family) ?? [],
    chains,
  };
}

function evaluate(statements: readonly Json[], packet: Packet): Verdict | undefined {
  let isSure = true;
  const mayAccept = packet.isFromMember === true && statements.some((one) => 'accept' in one);
  for (const statement of statements) {
    const { match, vmap } = statement;
    if (mayAccept && namesSender(match)) continue;
    if (isJsonObject(vmap)) {
      const value = valueOf(vmap['key'], packet);
      const entry = itemsOf(vmap['data'])
        .map(listOf)
        .find(([key]) => value !== undefined && isAmong(value, key));
      return isSure ? verdictOf(entry?.[1]) : undefined;
    }
    const isMatch = isJsonObject(match) ? matches(match, packet) : isOpaque(statement) ? undefined : true;
    if (isMatch === false) return undefined;
    isSure &&= isMatch === true;
    const verdict = verdictOf(statement);
    if (verdict !== undefined) return skipUncertainRule(isSure, verdict);
  }
  return undefined;
}

function namesSender(match: unknown): boolean {
  const payload = isJsonObject(match) && isJsonObject(match['left']) ? match['left']['payload'] : undefined;
  return isJsonObject(payload) && payload['field'] === 'saddr';
}

function isOpaque({ limit, xt }: Json): boolean {
  return limit !== undefined || (isJsonObject(xt) && xt['type'] === 'match' && xt['name'] !== 'comment');
}

function matches({ op, left, right }: Json, packet: Packet): boolean | undefined {
  const value = valueOf(left, packet);
  // A match against a named nftables set has an unknown result, because the contents of sets are not read.
  if (value === undefined || (typeof right === 'string' && right.startsWith('@'))) return undefined;
  return op === '!=' ? !isAmong(value, right) : (op === '==' || op === 'in') && isAmong(value, right);
}

function valueOf(expression: unknown, { from, port }: Packet): number | string | undefined {
  if (!isJsonObject(expression)) return undefined;
  const { meta, ct, payload } = expression;
  const key = isJsonObject(meta) ? meta['key'] : undefined;
  if (/^[io]if(name)?$/.test(String(key)))
    return String(key).startsWith('i') ? from : egressInterfacePlaceholder;
  if (key === 'l4proto') return port === undefined ? undefined : 'udp';
  if (isJsonObject(ct)) return ct['key'] === 'state' ? 'new' : undefined;
  const isPort =
    isJsonObject(payload) &&
    payload['field'] === 'dport' &&
    ['th', 'udp'].includes(String(payload['protocol']));
  return isPort ? port : undefined;
}

function isAmong(value: number | string, wanted: unknown): boolean {
  if (typeof wanted === 'string') return matchesName(wanted, String(value));
  if (isJsonObject(wanted) && 'range' in wanted) {
    const [first, last] = listOf(wanted['range']);
    return Number(first) <= Number(value) && Number(value) <= Number(last);
  }
  return wanted === value || itemsOf(wanted).some((one) => isAmong(value, one));
}

function verdictOf(statement: unknown): Verdict | undefined {
  if (!isJsonObject(statement)) return undefined;
  const { xt, jump, goto } = statement;
  if ('accept' in statement) return 'accept';
  if ('return' in statement) return 'return';
  if ('drop' in statement || 'reject' in statement || (isJsonObject(xt) && xt['name'] === 'REJECT'))
    return 'drop';
  const onward = jump ?? goto;
  return isJsonObject(onward) ? { chain: String(onward['target']), isGoto: jump === undefined } : undefined;
}

function itemsOf(set: unknown): readonly unknown[] {
  return listOf(isJsonObject(set) ? set['set'] : set);
}

function listOf(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : [];
}

function listObjects(text: string, kind: 'chain' | 'rule'): readonly Json[] {
  const all: unknown = text.trim() === '' ? {} : JSON.parse(text);
  return listOf(isJsonObject(all) && all['nftables'])
    .map((one) => isJsonObject(one) && one[kind])
    .filter(isJsonObject);
}
