import ipaddr from 'ipaddr.js';
import type { CommandRunner } from '../exec/command.ts';

/** Chains carry the digest of the rules in a name of their own: the host says by itself which rules it has. */
export const digestChainPrefix = 'rules_';

/** The device group of all bridges of ours, so that a network's rules need not name the others. */
export const bridgeGroup = 28_021;

/** nft applies a script in one step or not at all. */
export async function loadRules(commands: CommandRunner, text: string, signal: AbortSignal): Promise<void> {
  await commands.run({ program: 'nft', args: ['-f', '-'], input: { kind: 'text', text } }, signal);
}

/** The first line makes the table if need be, so that the second can delete it. */
export function dropTable(table: string): string {
  return `table ${table}\ndelete table ${table}\n`;
}

export function replaceTable(table: string, chains: Readonly<Record<string, readonly string[]>>): string {
  const bodies = Object.entries(chains).map(
    ([name, lines]) => `  chain ${name} {\n${lines.map((line) => `    ${line}\n`).join('')}  }\n`,
  );
  return `${dropTable(table)}table ${table} {\n${bodies.join('')}}\n`;
}

/** For a raw match: nft of Debian 12 has no name for the address that neighbour discovery is about. */
export function toHex(address: string): string {
  const bytes = ipaddr.IPv6.parse(address).toByteArray();
  return `0x${bytes.map((byte) => byte.toString(16).padStart(2, '0')).join('')}`;
}
