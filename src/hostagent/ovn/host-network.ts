import { sha256Hex } from '../../base/sha256-hex.ts';
import { type ExpectationGroup, expectReversePathFilter, expectSysctl } from '../drift/expectation.ts';
import { enforcedNftTablesOf } from '../drift/enforced-nft-tables.ts';
import type { CommandRunner } from '../exec/command.ts';
import { digestChainPrefix, dropTable } from '../drift/nft-table.ts';

/** Returns shell lines that keep the host itself from sending or receiving on an interface. */
export function hostIsolationLines(name: string): readonly string[] {
  return [
    `[ ! -d /proc/sys/net/ipv6 ] || echo 1 >/proc/sys/net/ipv6/conf/${name}/disable_ipv6`,
    `echo 1 >/proc/sys/net/ipv4/conf/${name}/rp_filter`,
    `echo 0 >/proc/sys/net/ipv4/conf/${name}/forwarding`,
  ];
}

/** Returns what `hostIsolationLines` has set. */
export function expectHostIsolation(name: string): ExpectationGroup {
  return [
    expectSysctl(name, 'ipv6', 'disable_ipv6', 1),
    expectReversePathFilter(name),
    expectSysctl(name, 'ipv4', 'forwarding', 0),
  ];
}

/** Returns whether the table's version is loaded. If so, it is kept from now on. */
export function enforceTableIfLoaded(
  commands: CommandRunner,
  tables: ReadonlyMap<string, string>,
  table: Table,
): boolean {
  const isLoaded = tables.get(table.name) === table.digest;
  if (isLoaded) enforcedNftTablesOf(commands).keep(table.text);
  return isLoaded;
}

export async function runShellLines(
  commands: CommandRunner,
  lines: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  await commands.run({ program: 'sh', args: ['-ec', lines.join('\n')] }, signal);
}

/** An nftables table that is replaced as a whole. A chain's name identifies its current rules. */
export interface Table {
  /** Includes the family. */
  readonly name: string;
  readonly digest: string;
  readonly text: string;
}

/** `salt` covers what the rules depend on besides their text: loaded rules refer to interfaces by index, not by name. */
export function buildTable(name: string, chains: readonly string[], salt = ''): Table {
  const digest = sha256Hex([...chains, salt].join('\n')).slice(0, 16);
  const all = [`chain ${digestChainPrefix}${digest} {\n}`, ...chains];
  return { name, digest, text: `${dropTable(name)}table ${name} {\n${all.join('\n')}\n}\n` };
}

/** On ingress, the rules run before the host's stack sees a frame. */
export function buildChain(
  chain: string,
  way: 'egress' | 'ingress',
  link: string,
  rules: readonly string[],
): string {
  const hook = `type filter hook ${way} device "${link}" priority filter + 50;`;
  return `chain ${chain} {\n${[hook, ...rules].join('\n')}\n}`;
}

interface Chains {
  readonly nftables: readonly {
    readonly chain?: { readonly family: string; readonly table: string; readonly name: string };
  }[];
}

/** Returns the digest of each table that has a marker chain. */
export async function listTables(
  commands: CommandRunner,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, string>> {
  const text = await commands.run({ program: 'nft', args: ['--json', 'list', 'chains'] }, signal);
  const { nftables } = JSON.parse(text.trim() === '' ? '{"nftables":[]}' : text) as Chains; // the format is defined by nftables
  return new Map(
    nftables.flatMap(({ chain }) =>
      chain?.name.startsWith(digestChainPrefix) === true
        ? [[`${chain.family} ${chain.table}`, chain.name.slice(digestChainPrefix.length)] as const]
        : [],
    ),
  );
}
