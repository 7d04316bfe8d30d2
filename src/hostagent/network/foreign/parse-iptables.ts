import {
  egressInterfacePlaceholder,
  skipUncertainRule,
  matchesName,
  type Chain,
  type Packet,
  type Table,
  type Verdict,
} from './ruleset.ts';

const verdicts: ReadonlyMap<string, Verdict> = new Map([
  ['ACCEPT', 'accept'],
  ['DROP', 'drop'],
  ['REJECT', 'drop'],
  ['RETURN', 'return'],
]);

/** Parses `iptables-legacy-save -t filter`, whose rules nft does not see. */
export function parseIptables(iptables: string, family: 'ipv4' | 'ipv6', text: string): Table {
  const chains = new Map<string, Chain>();
  for (const line of text.split('\n')) {
    const [first = '', second = '', ...words] = line.match(/"(?:[^"\\]|\\.)*"|\S+/g) ?? [];
    if (first === '-A') chains.get(second)?.rules.push((packet) => evaluate(words, packet));
    if (!first.startsWith(':')) continue;
    const hook = second === '-' ? undefined : first.slice(1).toLowerCase();
    chains.set(first.slice(1), { hook, dropsRest: second === 'DROP', rules: [] });
  }
  return { command: `${iptables} -S`, iptables, families: [family], chains };
}

function evaluate(words: readonly string[], packet: Packet): Verdict | undefined {
  let isSure = true;
  for (let at = 0; at < words.length; at += 2) {
    const isNegated = words[at] === '!';
    if (isNegated) at += 1;
    const [option = '', value = ''] = words.slice(at, at + 2);
    if (option === '-j' || option === '-g')
      return skipUncertainRule(isSure, verdicts.get(value) ?? { chain: value, isGoto: option === '-g' });
    if (option === '-s' && packet.isFromMember === true && words.includes('ACCEPT')) continue;
    const isMatch = matches(option, value, packet);
    if (isMatch === isNegated) return undefined;
    isSure &&= isMatch !== undefined;
  }
  return undefined;
}

function matches(option: string, value: string, { from, port }: Packet): boolean | undefined {
  if (option === '-m' || option === '--comment') return true;
  if (option === '-i' || option === '-o')
    return matchesName(value, option === '-i' ? from : egressInterfacePlaceholder);
  if (option === '--ctstate' || option === '--state') return value.split(',').includes('NEW');
  if (port === undefined) return undefined;
  if (option === '-p') return value === 'udp';
  if (option !== '--dport' && option !== '--dports') return undefined;
  const ranges = value.split(',').map((range) => range.split(':').map(Number));
  return ranges.some(([first = 0, last = first]) => first <= port && port <= last);
}
