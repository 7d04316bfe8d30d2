import ipaddr from 'ipaddr.js';
import { enforcedNftTablesOf } from './enforced-nft-tables.ts';
import type { CommandRunner } from '../exec/command.ts';

/** A marker chain has the digest of the rules in its name, so the loaded version can be read from the host. */
export const digestChainPrefix = 'rules_';

/** The device group of all managed bridges, so that a network's rules need not list the other bridges. */
export const bridgeGroup = 28_021;

/** Applies a script of `dropTable` and `replaceTable` texts atomically, and keeps its tables so. */
export async function loadRules(commands: CommandRunner, text: string, signal: AbortSignal): Promise<void> {
  await enforcedNftTablesOf(commands).load(text, signal);
}

/** The first line creates the table if it is missing, so that the deletion cannot fail. */
export function dropTable(table: string): string {
  return `table ${table}\ndelete table ${table}\n`;
}

export function replaceTable(table: string, chains: Readonly<Record<string, readonly string[]>>): string {
  const bodies = Object.entries(chains).map(
    ([name, lines]) => `  chain ${name} {\n${lines.map((line) => `    ${line}\n`).join('')}  }\n`,
  );
  return `${dropTable(table)}table ${table} {\n${bodies.join('')}}\n`;
}

/** Formats an address for a raw match. Debian 12's nft has no keyword for the target address of neighbor discovery. */
export function toHex(address: string): string {
  const bytes = ipaddr.IPv6.parse(address).toByteArray();
  return `0x${bytes.map((byte) => byte.toString(16).padStart(2, '0')).join('')}`;
}
