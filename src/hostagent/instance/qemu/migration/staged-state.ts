import { existsSync } from 'node:fs';
import { chown, mkdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { createDeadline } from '../../../../base/deadline.ts';
import { isJsonObject } from '../../../../base/json-object.ts';
import { inJail, type Jail } from '../../../exec/jail.ts';
import { isAlive } from '../../../exec/process-identity.ts';
import type { RuntimeSpec } from '../../driver.ts';
import { ignoreAlreadyRemoved } from '../change-machine.ts';
import { findVolumeJail, readVolumeOwnerIds, stagingJailDirectoryOf } from '../find-jail.ts';
import { firmwareOf } from '../hardware/board.ts';
import type { MachineStart, MachineState } from '../machine-state.ts';
import type { MachineTools } from '../machine-tools.ts';
import { awaitMirror, abortSending } from './mirror.ts';

// Only one member can mount a VM's volume. So the target of a live move starts QEMU in a local directory, into which QEMU writes
// the UEFI variables and the TPM state that come with the memory. Both move to the volume once the source has released it.

const settleMs = 60_000;
const volumeNode = 'vars-volume';

// The local stand-in directory is mounted at /etc. QEMU writes the UEFI variables when the guest first runs; until then
// they equal their template.
const copyScript = `
for from in /etc/tpm2-* /etc/*.vars; do
  to=\${from#/etc/}
  [ -f "$from" ] || continue
  case $to in *.vars)
    for template in /usr/share/OVMF/*VARS*; do ! cmp -s "$from" "$template" || continue 2; done
    echo "$to"
    [ "$2" = all ] || continue
  esac
  [ "$1" = always ] || [ "$from" -nt "$to" ] || continue
  cp -p "$from" copy.new && sync copy.new && mv copy.new "$to" || exit
done
sync .
`;

export function hasStagedState(tools: MachineTools): boolean {
  return existsSync(stagingJailDirectoryOf(tools)) || existsSync(copiedOf(tools));
}

export async function createStagedState(
  tools: MachineTools,
  { rootfs }: RuntimeSpec,
  signal: AbortSignal,
): Promise<void> {
  const { base } = await readVolumeOwnerIds(tools, rootfs, signal);
  await mkdir(stagingJailDirectoryOf(tools), { mode: 0o700 });
  await chown(stagingJailDirectoryOf(tools), base, base);
}

export async function removeStagedState(tools: MachineTools): Promise<void> {
  for (const directory of [stagingJailDirectoryOf(tools), copiedOf(tools)])
    await rm(directory, { recursive: true, force: true });
}

/** Moves the UEFI and TPM state into the attached volume without pausing the guest. Can be repeated after any interruption. */
export async function commitStagedState(
  tools: MachineTools,
  { start }: MachineState,
  parent: AbortSignal,
): Promise<void> {
  if (!hasStagedState(tools)) return;
  // After a reboot of the host, the stand-in's files may be incomplete. The volume has the state from just before the move.
  if (start === undefined) return removeStagedState(tools);
  using deadline = createDeadline(tools.clock, settleMs, 'moving its firmware state to its volume', parent);
  const { signal } = deadline;
  const jail = await findVolumeJail(tools, start.spec.rootfs, signal);
  const copy = (from: string, ...how: readonly string[]): Promise<string> =>
    tools.commands.run(inJail(jail, ['sh', '-c', copyScript, 'copy', ...how], [`--etc=${from}`]), signal);
  // Copy all files regardless of their age the first time, because the volume's timestamps come from another host's clock.
  if (existsSync(stagingJailDirectoryOf(tools))) {
    await copy(stagingJailDirectoryOf(tools), 'always', 'all');
    await rename(stagingJailDirectoryOf(tools), copiedOf(tools));
  }
  const isUp = await isAlive(start.process);
  if (isUp && start.spec.devices.some(({ type }) => type === 'tpm'))
    await tools.commands.run(inJail(jail, [], [`--qemu=${start.process.pid}`], 'tpm'), signal);
  const written = await copy(copiedOf(tools), 'newer', isUp ? 'tpm' : 'all');
  if (isUp) await switchVariables(tools, { jail, start, hasRun: written !== '' }, signal);
  await removeStagedState(tools);
}

interface Switching {
  readonly jail: Jail;
  readonly start: MachineStart;
  /** Whether the stand-in has the guest's variables. If not, QEMU writes all of them when the guest resumes. */
  readonly hasRun: boolean;
}

async function switchVariables(
  tools: MachineTools,
  { jail, start, hasRun }: Switching,
  signal: AbortSignal,
): Promise<void> {
  const { monitor } = tools;
  await abortSending(tools);
  const drives = await monitor.list('query-block', {}, signal);
  const inserted = drives.find(({ device }) => device === 'vars')?.['inserted'];
  if (!isJsonObject(inserted) || inserted['node-name'] === volumeNode) return;
  await monitor.ask('blockdev-del', { 'node-name': volumeNode }, signal).catch(ignoreAlreadyRemoved);
  await monitor.lend(
    { file: join(jail.directory, firmwareOf(start.spec).variables), flags: '' },
    'blockdev-add',
    (filename) => ({ driver: 'file', 'node-name': volumeNode, filename, locking: 'off' }),
    signal,
  );
  const job = { 'job-id': 'mirror', device: 'vars', target: volumeNode, 'auto-dismiss': false };
  await monitor.ask('blockdev-mirror', { ...job, sync: hasRun ? 'full' : 'none' }, signal);
  await awaitMirror(tools, 'ready', signal);
  await monitor.ask('job-complete', { id: 'mirror' }, signal);
  await awaitMirror(tools, 'concluded', signal);
  await monitor.ask('job-dismiss', { id: 'mirror' }, signal);
}

function copiedOf(tools: MachineTools): string {
  return `${stagingJailDirectoryOf(tools)}.copied`;
}
