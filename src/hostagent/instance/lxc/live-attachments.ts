import type { Attachment, Attachments } from '../../device/driver.ts';
import type { Command, CommandRunner } from '../../exec/command.ts';
import { withUndoOnFailure } from '../../exec/undo-stack.ts';
import { findDefaultDevicesAtPaths } from './default-devices.ts';
import { isSocketWithin, listKeptMounts, listMountPoints } from './nested-attachments.ts';
import { withPreservedMounts, plugCommand, unplugCommand, type HotplugPaths } from './plug-devices.ts';

/** A running container, as it is recorded before a change. */
export interface LiveContainer {
  readonly commands: CommandRunner;
  readonly pid: string;
  readonly places: HotplugPaths;
  readonly attachments: Attachments;
  /**
   * The IDs of the instance's devices. The other keys of `attachments` are Muster's own mounts, such as the default
   * devices and `spec.files`.
   */
  readonly deviceIds: readonly string[];
}

/** Attaches a device, and keeps the mounts below its path. Returns the IDs of the devices that must be attached again. */
export async function attachLive(
  container: LiveContainer,
  id: string,
  attachments: readonly Attachment[],
  signal: AbortSignal,
): Promise<readonly string[]> {
  const { commands, pid, places } = container;
  const { defaults = [] } = container.attachments;
  const present = defaults.flatMap(listMountPoints);
  const replaced = findDefaultDevicesAtPaths(attachments).filter(({ target }) => present.includes(target));
  const lost: string[] = [];
  await withUndoOnFailure(async (revert) => {
    for (const node of replaced) {
      await commands.run(unplugCommand(node, pid, places), signal);
      revert.add(async () => {
        await commands.run(plugCommand(node, pid, places), signal);
      });
    }
    for (const one of attachments)
      lost.push(...(await runKeeping(container, id, one, plugCommand(one, pid, places), signal)));
  });
  return repairNested(container, attachments, lost, signal);
}

/**
 * Detaches a device, except for its NICs, and keeps the mounts below its path. Returns the IDs of the devices that must
 * be attached again.
 */
export async function detachLive(
  container: LiveContainer,
  id: string,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const { commands, pid, places } = container;
  const { [id]: gone = [], ...others } = container.attachments;
  const lost: string[] = [];
  for (const one of gone.filter((attachment) => attachment.kind !== 'nic'))
    lost.push(...(await runKeeping(container, id, one, unplugCommand(one, pid, places), signal)));
  const covered = findDefaultDevicesAtPaths(Object.values(others).flat());
  for (const node of findDefaultDevicesAtPaths(gone).filter((one) => !covered.includes(one)))
    await commands.run(plugCommand(node, pid, places), signal);
  return repairNested({ ...container, attachments: others }, gone, lost, signal);
}

/** Runs an attach or detach command, and returns the mount points below the attachment that were lost. */
async function runKeeping(
  { attachments, commands }: LiveContainer,
  id: string,
  attachment: Attachment,
  command: Command,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const [target] = 'target' in attachment ? listMountPoints(attachment) : [];
  const kept = target === undefined ? [] : listKeptMounts(attachments, id, target);
  const output = await commands.run(withPreservedMounts(command, kept), signal);
  return output.split('\n').filter((path) => kept.includes(path));
}

/**
 * A socket file cannot be moved to another file system, and a mount is lost if an earlier attempt was killed. Detaches such
 * devices and returns their IDs. Muster's own mounts are not part of any plan, so they are mounted again here.
 */
async function repairNested(
  container: LiveContainer,
  changed: readonly Attachment[],
  lost: readonly string[],
  signal: AbortSignal,
): Promise<readonly string[]> {
  const { attachments, commands, deviceIds, pid, places } = container;
  const targets = changed.flatMap(listMountPoints);
  const isDisplaced = (one: Attachment): boolean =>
    isSocketWithin(one, targets) || listMountPoints(one).some((path) => lost.includes(path));
  const displaced: string[] = [];
  for (const [id, own] of Object.entries(attachments)) {
    if (!own.some(isDisplaced)) continue;
    if (deviceIds.includes(id)) {
      displaced.push(id);
      for (const one of own.filter((attachment) => attachment.kind !== 'nic'))
        await runKeeping(container, id, one, unplugCommand(one, pid, places), signal);
    } else {
      for (const one of own.filter(isDisplaced)) await commands.run(plugCommand(one, pid, places), signal);
    }
  }
  return displaced;
}
