import { chmod, mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { findReleaseRoot } from '../../../../base/release-root.ts';
import { sha256Hex } from '../../../../base/sha256-hex.ts';
import type { CommandRunner } from '../../../exec/command.ts';
import type { RuntimeSpec } from '../../driver.ts';
import { guestFiles } from '../hardware/fixed-devices.ts';
import { buildCloudSeed } from '../../backend/build-cloud-seed.ts';
import { SecretFilesTmpfs, withSeedInputs } from '../../backend/secret-files-tmpfs.ts';
import { buildGuestMountScript } from './guest-mounts.ts';

export const agentProgram = join(findReleaseRoot(import.meta.url), 'build', 'muster-guest');

/** The agent comes from the drive at each boot, so it is always that of the member's release. */
const startAgent = `#!/bin/sh
# Starts Muster's guest agent. Run it at each boot, from the drive labelled "cidata".
set -e
# cloud-init and an image's agent loader may both run this, at the same time.
mkdir -p /run
mkdir /run/muster-starting 2>/dev/null || exit 0
trap 'rmdir /run/muster-starting' EXIT
[ ! -e /run/muster/agent ] || exit 0
mkdir -p /run/muster
# /run itself often runs no programs.
mount -t tmpfs -o mode=700,size=8m muster /run/muster
cp "$(dirname "$0")/agent" /run/muster/agent
chmod 700 /run/muster/agent
# SELinux does not let systemd run a file with the label of a tmpfs. With this one it becomes an unconfined service.
[ ! -e /sys/fs/selinux/enforce ] || chcon -t bin_t /run/muster/agent || true
sh "$(dirname "$0")/mount-folders" || true
cd /
if [ -d /run/systemd/system ]; then
  systemd-run --no-block --unit=muster-guest -p DefaultDependencies=no -p Restart=always -p KillMode=process /run/muster/agent
else
  setsid /run/muster/agent </dev/null >/dev/null 2>&1 &
fi
`;

/** cloud-init runs a boothook early in every boot, and no user setting overrides it. */
const boothook = `#cloud-boothook
#!/bin/sh
drive=$(mktemp -d)
mount -o ro LABEL=cidata "$drive" && sh "$drive/start-agent"
umount "$drive" && rmdir "$drive"
`;

/** Writes the read-only drive with cloud-init's NoCloud seed and the guest agent, and returns its path. */
export async function writeConfigDrive(
  commands: CommandRunner,
  home: string,
  spec: RuntimeSpec,
  signal: AbortSignal,
): Promise<string> {
  const store = new SecretFilesTmpfs(home);
  const inputs = await store.read();
  // The seed may have values of Secrets.
  const place = inputs === undefined ? home : store.directory;
  const directory = join(place, 'config');
  const drive = join(place, guestFiles.config);
  // A VM always gets a seed, because it has no other way to learn its host name.
  const cloudInit = withSeedInputs(
    spec.cloudInit ?? buildCloudSeed({ name: spec.hostname, uid: spec.uid }, {}),
    inputs?.seed,
  );
  const vendorData = joinParts([boothook, cloudInit['vendor-data']].filter((part) => part !== undefined));
  await rm(directory, { recursive: true, force: true });
  await mkdir(directory);
  for (const [name, text] of Object.entries({
    ...cloudInit,
    'vendor-data': vendorData,
    ...buildAgentScripts(spec),
  }))
    await writeFile(join(directory, name), text);
  const sources = [directory, `agent=${agentProgram}`];
  await writeIso(commands, { file: drive, label: 'cidata', sources }, signal);
  await rm(directory, { recursive: true });
  return drive;
}

/** The scripts that start the program `agent` in their directory, by file name. */
export function buildAgentScripts({ devices }: RuntimeSpec): Readonly<Record<string, string>> {
  return { 'start-agent': startAgent, 'mount-folders': buildGuestMountScript(devices, 1) };
}

export async function writeIso(
  commands: CommandRunner,
  {
    file,
    label,
    sources,
  }: { readonly file: string; readonly label: string; readonly sources: readonly string[] },
  signal: AbortSignal,
): Promise<void> {
  const args = ['-quiet', '-volid', label, '-joliet', '-rational-rock', '-graft-points', '-output', file];
  await commands.run({ program: 'genisoimage', args: [...args, ...sources] }, signal);
  // The file is world-readable so that the jailed QEMU can read it. Only root can enter its directory.
  await chmod(file, 0o644);
}

/**
 * Builds a multipart message. cloud-init detects a plain part's type by its first line, and a MIME part keeps
 * its own headers.
 */
function joinParts(parts: readonly string[]): string {
  const boundary = sha256Hex(parts.join());
  const wrap = (part: string): string =>
    /^(content-type|mime-version):/i.test(part)
      ? part
      : `Content-Type: text/plain; charset=utf-8\nContent-Transfer-Encoding: base64\n\n${Buffer.from(part).toString('base64')}`;
  const body = parts.map((part) => `--${boundary}\n${wrap(part)}\n`).join('');
  return `Content-Type: multipart/mixed; boundary="${boundary}"\nMIME-Version: 1.0\n\n${body}--${boundary}--\n`;
}
