import type { Clock } from '../../../base/clock.ts';
import type { CommandRunner } from '../../exec/command.ts';
import type { NetworkSpec } from '../driver.ts';
import { parseIptables } from './parse-iptables.ts';
import { parseForeignTables, parseNftTable } from './parse-nft.ts';
import type { Table } from './ruleset.ts';
import { describeBlockingFirewalls } from './describe-obstacles.ts';

/** Returns undefined if no other firewall is found to block the bridge. */
export type FindBlockingFirewalls = (
  network: NetworkSpec,
  signal: AbortSignal,
) => Promise<string | undefined>;

// The cache time: slightly less than a network's resync interval, so that instance changes do not cause more reads.
const freshMs = 55_000;
const legacy = [
  ['ip', 'ipv4'],
  ['ip6', 'ipv6'],
] as const;

/** Only reads: the rules of other firewalls are never changed. */
export function createBlockingFirewallFinder(commands: CommandRunner, clock: Clock): FindBlockingFirewalls {
  let last: { readonly atMs: number; readonly tables: readonly Table[] } | undefined;
  return async (network, signal) => {
    if (last === undefined || clock.monotonicMs() - last.atMs > freshMs)
      last = { atMs: clock.monotonicMs(), tables: await readTables(commands, signal) };
    return describeBlockingFirewalls(last.tables, network);
  };
}

async function readTables(commands: CommandRunner, signal: AbortSignal): Promise<readonly Table[]> {
  // The result is only advice, so a table that has just disappeared, is too large or has no JSON form is skipped.
  async function read<T>(
    parse: (text: string) => T,
    program: string,
    ...args: readonly string[]
  ): Promise<readonly T[]> {
    try {
      return [parse(await commands.run({ program, args }, signal))];
    } catch {
      signal.throwIfAborted();
      return [];
    }
  }
  const tables: Table[] = [];
  for (const one of (await read(parseForeignTables, 'nft', '--json', 'list', 'chains')).flat()) {
    const args = ['--json', '--terse', 'list', 'table', one.family, one.name];
    tables.push(...(await read((text) => parseNftTable(one, text), 'nft', ...args)));
  }
  // Checks which legacy tables exist first, because listing a table would create it.
  const [inUse = ''] = await read(String, 'sh', '-c', 'grep -slx filter /proc/net/ip*_tables_names || true');
  for (const [prefix, family] of legacy.filter(([name]) => inUse.includes(`/${name}_tables`))) {
    const program = `${prefix}tables-legacy`;
    tables.push(
      ...(await read((text) => parseIptables(program, family, text), `${program}-save`, '-t', 'filter')),
    );
  }
  return tables;
}
