import { chmod, copyFile, mkdir, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { vmDefaults } from '../../../api/instance/machines.ts';
import { applyCgroupSettings } from '../../cgroup/cgroup-files.ts';
import { payloadCgroup } from '../../cgroup/cgroup-places.ts';
import { applyCombinedLimits } from '../../cgroup/host-share.ts';
import type { CommandRunner } from '../../exec/command.ts';
import { HostError, isHostError } from '../../exec/host-error.ts';
import { inJail, vmProgram } from '../../exec/jail.ts';
import { identifyProcess } from '../../exec/process-identity.ts';
import { readText } from '../../exec/read-text.ts';
import { refuseEndedLease } from '../../lease/lease-directory.ts';
import { machineDiskFile } from '../../storage/content/unpack-disk.ts';
import type { RuntimeSpec } from '../driver.ts';
import { canUseVhost } from './can-use-vhost.ts';
import { growMachine, throttleDisk } from './change-machine.ts';
import { choosePlatform } from './choose-platform.ts';
import { findVmUnsupportedReason } from './find-accelerator.ts';
import { findJailDirectory } from './find-jail.ts';
import { readLeaseLines } from './guest/machine-addresses.ts';
import { writeConfigDrive, agentProgram, buildAgentScripts, writeIso } from './guest/write-config-drive.ts';
import { firmwareOf } from './hardware/board.ts';
import { guestFiles } from './hardware/fixed-devices.ts';
import { hasAgentLoader } from './hardware/version.ts';
import { buildVmCgroupSettings, makeCgroup } from './machine-cgroup.ts';
import { nicsOf } from './machine-shape.ts';
import type { MachineStart, MachineState } from './machine-state.ts';
import type { MachineTools } from './machine-tools.ts';
import type { VmHardwareLayout } from './migration/layout.ts';
import { buildQemuLaunch } from './qemu-args.ts';
import { findRootDrive, listRootDriveOptions } from './root-drive.ts';

const longestComplaint = 1_000;

// Runs in the jail, because a volume from a tenant's backup may have symlinks in place of these files, or pipes,
// which would block a read forever.
const prepareScript = `
[ -z "$(find . -maxdepth 1 -type l,p -print -quit)" ] || { echo 'its volume has links or pipes, where a virtual machine has plain files' >&2; exit 1; }
[ -f ${machineDiskFile} ] || [ "$4" = true ] || { echo 'its volume has no disk: the image is not one of a virtual machine' >&2; exit 1; }
[ -s "$2" ] || { cp "$1" "$2.new" && sync "$2.new" && mv "$2.new" "$2"; } || exit
exec truncate --size=">$3" ${machineDiskFile}
`;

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

/**
 * Starts a QEMU with all its devices, either paused before the guest's first instruction or waiting for incoming
 * memory. Its taps are down.
 */
export async function launchMachine(
  tools: MachineTools,
  { spec: defined, slots }: MachineState,
  signal: AbortSignal,
  resumed?: VmHardwareLayout,
): Promise<MachineStart> {
  const { cgroup, clock, commands, home, host, monitor } = tools;
  const spec = resumed === undefined ? defined : { ...defined, cpuModel: resumed.cpuModel };
  const lack = findVmUnsupportedReason();
  if (lack !== undefined)
    throw new HostError('NotSupported', `starting virtual machine ${spec.name}: ${lack}`);
  const jail = await findJailDirectory(tools, spec, signal);
  const { template, variables } = firmwareOf(spec);
  const leastBytes = resumed === undefined && spec.limits.diskBytes === undefined ? vmDefaults.diskBytes : 0;
  await commands.run(
    inJail(jail, [
      'sh',
      '-c',
      prepareScript,
      'prepare',
      template,
      variables,
      `${leastBytes}`,
      `${spec.machine?.beginsEmpty === true}`,
    ]),
    signal,
  );
  const shown = [
    await writeConfigDrive(commands, home, spec, signal),
    ...(await writeAgentLoader(commands, home, spec, signal)),
  ];
  const { platform, cpuOption } = await choosePlatform(tools, spec, resumed, signal);
  const rootDrive = await findRootDrive(commands, spec.rootfs, signal);
  const { options, words } = buildQemuLaunch(spec, slots, platform.accelerator, {
    cpuOption,
    hotplugMib: platform.hotplugMib,
    addedMib: resumed?.addedMib,
    hasVhost: await canUseVhost(spec, platform.accelerator),
    nowMs: clock.now(),
    ...rootDrive,
  });
  const oldLeases = resumed === undefined ? await readLeaseLines(tools.networksDirectory, nicsOf(spec)) : [];

  const cgroups = await cgroup.whileStarting(() => makeCgroup(`${cgroup.of(spec.name)}/${payloadCgroup}`));
  await applyCgroupSettings(cgroups, [], buildVmCgroupSettings(spec.limits, host));
  await applyCombinedLimits(await cgroup.list(cgroups.map((place) => dirname(place))), host.share);
  const places = [
    `--home=${home}`,
    ...listRootDriveOptions(rootDrive),
    ...shown.map((path) => `--show=${path}`),
    ...cgroups.map((place) => `--cgroup=${place}`),
  ];
  const pid = Number(await commands.run(inJail(jail, words, [...places, ...options], 'start'), signal));
  try {
    const process = await identifyProcess(pid);
    if (process === undefined) throw new HostError('CommandFailed', 'QEMU exited immediately');
    await refuseEndedLease(cgroup.of(spec.name));
    await throttleDisk(monitor, spec.limits, signal);
    if (resumed === undefined) await growMachine(monitor, spec, signal);
    await monitor.hand('socket', 'screen', signal);
    await monitor.ask('display-update', { type: 'vnc', addresses: [{ type: 'fd', str: 'screen' }] }, signal);
    // A resumed VM's disk size is not recorded, because it may have changed meanwhile. The next reconcile then applies it.
    const { diskBytes: _bytes, ...limits } = spec.limits;
    return {
      platform,
      atMs: clock.now(),
      isBoot: resumed === undefined,
      spec: resumed === undefined ? spec : { ...spec, limits },
      process,
      cgroups,
      oldLeases,
    };
  } catch (error) {
    await killVm(tools, signal);
    const complaint = (await readText(join(home, 'qemu.log'))).trim().slice(-longestComplaint);
    if (complaint === '' || isHostError(error, 'NotSupported')) throw error;
    throw new HostError('CommandFailed', `starting virtual machine ${spec.name}: ${complaint}`, {
      cause: error,
    });
  }
}

/** Kills the VM, and resolves when none of its processes and interfaces is left. */
export async function killVm({ commands, home }: MachineTools, signal: AbortSignal): Promise<void> {
  await commands.run({ program: vmProgram, args: ['end', `--home=${home}`] }, signal);
}

/** Writes what the agent loaders of LXD's and Incus' images mount, and returns the paths that QEMU needs. They have no secrets. */
export async function writeAgentLoader(
  commands: CommandRunner,
  home: string,
  spec: RuntimeSpec,
  signal: AbortSignal,
): Promise<readonly string[]> {
  if (!hasAgentLoader(spec)) return [];
  const share = join(home, guestFiles.loaderShare);
  const cd = join(home, guestFiles.loaderCd);
  const scripts = { ...buildAgentScripts(spec), 'incus-agent': standIn, 'lxd-agent': standIn };
  await rm(share, { recursive: true, force: true });
  await mkdir(share);
  await copyFile(agentProgram, join(share, 'agent'));
  for (const [name, text] of Object.entries(scripts)) await writeFile(join(share, name), text);
  for (const name of ['.', 'agent', ...Object.keys(scripts)]) await chmod(join(share, name), 0o755);
  await writeIso(commands, { file: cd, label: 'incus-agent', sources: [share] }, signal);
  return [share, cd];
}
