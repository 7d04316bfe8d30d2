import type { Clock } from '../../../base/clock.ts';
import type { CommandRunner } from '../../exec/command.ts';
import type { NetworkSpec } from '../driver.ts';
import { parseIptables } from './parse-iptables.ts';
import { parseForeignTables, parseNftTable } from './parse-nft.ts';
import type { Table } from './ruleset.ts';
import { describeObstacles } from './describe-obstacles.ts';

/** Undefined when no firewall of others is in the way of that bridge, as far as can be told. */
export type FindObstacles = (network: NetworkSpec, signal: AbortSignal) => Promise<string | undefined>;

// A little less than the time between two looks at a network. Instances that come and go cost no reading.
const freshMs = 55_000;
const legacy = [
  ['ip', 'ipv4'],
  ['ip6', 'ipv6'],
] as const;

/** Only reads: the rules of others are never changed. */
export function createObstacleFinder(commands: CommandRunner, clock: Clock): FindObstacles {
  let last: { readonly atMs: number; readonly tables: readonly Table[] } | undefined;
  return async (network, signal) => {
    if (last === undefined || clock.monotonicMs() - last.atMs > freshMs)
      last = { atMs: clock.monotonicMs(), tables: await readTables(commands, signal) };
    return describeObstacles(last.tables, network);
  };
}

async function readTables(commands: CommandRunner, signal: AbortSignal): Promise<readonly Table[]> {
  // It is advice: a table that has just gone, is too large or cannot be told in JSON fails no network.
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
  // Asking for a table would make it.
  const [inUse = ''] = await read(String, 'sh', '-c', 'grep -slx filter /proc/net/ip*_tables_names || true');
  for (const [prefix, family] of legacy.filter(([name]) => inUse.includes(`/${name}_tables`))) {
    const program = `${prefix}tables-legacy`;
    tables.push(
      ...(await read((text) => parseIptables(program, family, text), `${program}-save`, '-t', 'filter')),
    );
  }
  return tables;
}
