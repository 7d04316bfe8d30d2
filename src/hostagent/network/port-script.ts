import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Command } from '../exec/command.ts';
import { readText } from '../exec/read-text.ts';
import { writeFileAtomic } from '../exec/write-file-atomic.ts';

/**
 * What connects a NIC that has no bridge. It runs whenever the host's end appears, also when a container reboots while musterd
 * is away: after the rules of the port are loaded, and while that end is still down, so its last duty is to bring it up. `$1` is
 * the first process of a container, whose own end is up by then; it is empty for a machine. It may run twice.
 */
export function portScriptOf(portsDirectory: string, id: string): string {
  return join(portsDirectory, `${id}.up`);
}

/** Lines for the shell; the first that fails ends it. True where it was another before. */
export async function putPortScript(
  portsDirectory: string,
  id: string,
  lines: readonly string[],
): Promise<boolean> {
  const text = ['set -e', ...lines, ''].join('\n');
  if ((await readText(portScriptOf(portsDirectory, id))) === text) return false;
  await mkdir(portsDirectory, { recursive: true, mode: 0o700 });
  await writeFileAtomic(portScriptOf(portsDirectory, id), text, 0o600);
  return true;
}

export async function removePortScript(portsDirectory: string, id: string): Promise<void> {
  await rm(portScriptOf(portsDirectory, id), { force: true });
}

export function portScriptCommand(portsDirectory: string, id: string, pid?: string): Command {
  return { program: 'sh', args: [portScriptOf(portsDirectory, id), ...(pid === undefined ? [] : [pid])] };
}

/**
 * Where that script may leave another, which undoes what it has done and then removes itself. It runs when the NIC is unplugged,
 * and when a container has ended: then `$1` is the path of its network namespace.
 */
export function portUndoOf(portsDirectory: string, id: string): string {
  return join(portsDirectory, `${id}.down`);
}

export function portUndoCommand(portsDirectory: string, id: string): Command {
  return { program: 'sh', args: ['-c', '[ ! -e "$0" ] || . "$0"', portUndoOf(portsDirectory, id)] };
}
