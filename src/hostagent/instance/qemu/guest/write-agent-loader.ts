import { chmod, copyFile, mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { CommandRunner } from '../../../exec/command.ts';
import type { InstanceSpec } from '../../driver.ts';
import { guestFiles } from '../hardware/fixed-devices.ts';
import { hasAgentLoader } from '../hardware/version.ts';
import { agentProgram, describeAgentScripts, writeIso } from './write-config-drive.ts';

/** An image's loader copies the share or the CD to a tmpfs, and runs this as its service, in place of LXD's or Incus' agent. */
const standIn = `#!/bin/sh
# Starts Muster's guest agent.
sh "$(dirname "$0")/start-agent" || exit
cd /
# Early loaders leave the share mounted, which blocks live moves.
while read -r source path type _; do
  [ "$source $type" != 'config 9p' ] || umount -l "$path"
done </proc/mounts
# systemd waits for this report. Other init systems restart a service that exits.
[ -n "$NOTIFY_SOCKET" ] || exec sleep 2147483647
systemd-notify --ready
exit 0
`;

/** Writes what the agent loaders of LXD's and Incus' images mount, and returns the paths that QEMU needs. They have no secrets. */
export async function writeAgentLoader(
  commands: CommandRunner,
  home: string,
  spec: InstanceSpec,
  signal: AbortSignal,
): Promise<readonly string[]> {
  if (!hasAgentLoader(spec)) return [];
  const [share, cd] = [join(home, guestFiles.loaderShare), join(home, guestFiles.loaderCd)];
  const scripts = { ...describeAgentScripts(spec), 'incus-agent': standIn, 'lxd-agent': standIn };
  await rm(share, { recursive: true, force: true });
  await mkdir(share);
  await copyFile(agentProgram, join(share, 'agent'));
  for (const [name, text] of Object.entries(scripts)) await writeFile(join(share, name), text);
  for (const name of ['.', 'agent', ...Object.keys(scripts)]) await chmod(join(share, name), 0o755);
  await writeIso(commands, { file: cd, label: 'incus-agent', sources: [share] }, signal);
  return [share, cd];
}
