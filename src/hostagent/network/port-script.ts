import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { replaceFile } from '../../base/replace-file.ts';
import type { Command } from '../exec/command.ts';
import { readText } from '../exec/read-text.ts';

/**
 * Returns the path of the script that connects a NIC without a bridge. It runs whenever the host-side interface
 * appears, even if a container reboots while musterd is down. It runs after the port's rules are loaded, and
 * must bring that interface up last. `$1` is the container's first process, whose own end is already up, or
 * empty for a VM. It may run twice.
 */
export function portScriptOf(portsDirectory: string, id: string): string {
  return join(portsDirectory, `${id}.up`);
}

/** Writes the script from shell lines, which stop at the first failure. Returns whether the script changed. */
export async function putPortScript(
  portsDirectory: string,
  id: string,
  lines: readonly string[],
): Promise<boolean> {
  const text = ['set -e', ...lines, ''].join('\n');
  if ((await readText(portScriptOf(portsDirectory, id))) === text) return false;
  await mkdir(portsDirectory, { recursive: true, mode: 0o700 });
  await replaceFile(portScriptOf(portsDirectory, id), text, 0o600);
  return true;
}

export async function removePortScript(portsDirectory: string, id: string): Promise<void> {
  await rm(portScriptOf(portsDirectory, id), { force: true });
}

export function portScriptCommand(portsDirectory: string, id: string, pid?: string): Command {
  return { program: 'sh', args: [portScriptOf(portsDirectory, id), ...(pid === undefined ? [] : [pid])] };
}

/**
 * Returns the path of the undo script that the port script may write, and that removes itself after running. It runs when
 * the NIC is unplugged, and when a container exits. In that case, `$1` is the path of its network namespace.
 */
export function portUndoScriptPathOf(portsDirectory: string, id: string): string {
  return join(portsDirectory, `${id}.down`);
}

export function portUndoCommand(portsDirectory: string, id: string): Command {
  return { program: 'sh', args: ['-c', '[ ! -e "$0" ] || . "$0"', portUndoScriptPathOf(portsDirectory, id)] };
}
