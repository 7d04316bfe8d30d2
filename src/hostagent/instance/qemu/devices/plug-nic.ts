import { join } from 'node:path';
import type { NicSpec } from '../../../device/driver.ts';
import { portScriptCommand, portUndoCommand } from '../../../network/port-script.ts';
import { canUseVhost } from '../can-use-vhost.ts';
import { ignoreAlreadyRemoved } from '../change-machine.ts';
import { countFileDescriptors, buildNicDevice, buildTapNetdev, listTapOptions } from '../hardware/nics.ts';
import { countQueues } from '../hardware/version.ts';
import type { MachineState } from '../machine-state.ts';
import type { MachineTools } from '../machine-tools.ts';
import type { QmpMonitor } from '../monitor.ts';
import { isPlugged, removeDevice } from './plugging.ts';

// How long the link stays down. Linux processes a loss of carrier at most once a second.
const cableMs = 1_100;
const releaseMs = 3_000;
const maxDescriptors = 8;

export async function plugNic(
  tools: MachineTools,
  { start: { spec, platform }, slots }: Pick<Required<MachineState>, 'slots' | 'start'>,
  nic: NicSpec,
  signal: AbortSignal,
): Promise<void> {
  const { monitor } = tools;
  if (!(await isPlugged(tools, nic.id, signal))) {
    await dropTap(monitor, nic.id, signal);
    const taps = { queues: countQueues(spec), hasVhost: await canUseVhost(spec, platform?.accelerator) };
    const names = nameDescriptors(nic.id, countFileDescriptors(taps));
    await monitor.hand('tap', nic.id, signal, listTapOptions(taps));
    await monitor.ask('netdev_add', { type: 'tap', ...buildTapNetdev(nic.id, taps, names) }, signal);
    await monitor.ask('device_add', buildNicDevice(spec, nic, slots), signal);
  }
  await connectTap(tools, nic, signal);
}

/**
 * Loads the port's rules before connecting the tap, so that no unfiltered packet is sent. If that fails, the tap
 * stays detached.
 */
export async function connectTap(
  { commands, portsDirectory }: MachineTools,
  { id, bridge, mtu, isIsolated, queueLength }: NicSpec,
  signal: AbortSignal,
): Promise<void> {
  await commands.run({ program: 'nft', args: ['-f', join(portsDirectory, id)] }, signal);
  const size = mtu === undefined ? [] : ['mtu', `${mtu}`];
  const queue = queueLength === undefined ? [] : ['txqueuelen', `${queueLength}`];
  if (bridge === undefined) {
    await commands.run({ program: 'ip', args: ['link', 'set', 'dev', id, ...size, ...queue] }, signal);
    await commands.run(portScriptCommand(portsDirectory, id), signal);
    return;
  }
  const isolation =
    isIsolated === true
      ? [
          ['master', bridge],
          ['type', 'bridge_slave', 'isolated', 'on'],
        ]
      : [];
  for (const words of [...isolation, [...size, ...queue, 'master', bridge, 'up']])
    await commands.run({ program: 'ip', args: ['link', 'set', 'dev', id, ...words] }, signal);
}

/** Toggles the link, so that a guest that has moved here repeats DHCP. Each member has its own bridge and DHCP server. */
export async function toggleLink(
  { clock, monitor }: MachineTools,
  name: string,
  signal: AbortSignal,
): Promise<void> {
  await monitor.ask('set_link', { name, up: false }, signal);
  await clock.sleep(cableMs, signal);
  await monitor.ask('set_link', { name, up: true }, signal);
}

/** The guest must release the NIC. It loses the network at once, even if it does not. */
export async function unplugNic(tools: MachineTools, id: string, signal: AbortSignal): Promise<void> {
  await dropTap(tools.monitor, id, signal);
  await tools.commands.run(portUndoCommand(tools.portsDirectory, id), signal);
  await removeDevice(tools, id, signal, releaseMs);
}

async function dropTap(monitor: QmpMonitor, id: string, signal: AbortSignal): Promise<void> {
  await monitor.ask('netdev_del', { id }, signal).catch(ignoreAlreadyRemoved);
  for (const fdname of nameDescriptors(id, maxDescriptors))
    await monitor.ask('closefd', { fdname }, signal).catch(ignoreAlreadyRemoved);
}

/** Returns the names that muster-vm's `hand_over_tap` gives to the descriptors. */
function nameDescriptors(id: string, length: number): readonly string[] {
  return Array.from({ length }, (_, index) => (index === 0 ? id : `${id}.${index}`));
}
