import { sha256Hex } from '../../../../base/sha256-hex.ts';
import { HostError } from '../../../exec/host-error.ts';
import { vmProgram } from '../../../exec/jail.ts';
import { hasQomChild, ignoreAlreadyRemoved } from '../change-machine.ts';
import type { MachineStart } from '../machine-state.ts';
import type { MachineTools } from '../machine-tools.ts';
import type { DeviceSlots } from './bays.ts';

/** A VM to which a host device is being attached. */
export interface HotplugContext extends MachineTools {
  readonly start: MachineStart;
  readonly bays: DeviceSlots;
}

const releaseMs = 10_000;
const releaseCheckMs = 100;

/** A discovered device node has its path as its ID, which QEMU does not accept, so it is hashed. */
export function toQemuId(id: string): string {
  return /^\w+$/.test(id) ? id : `node${sha256Hex(id).slice(0, 12)}`;
}

export function isPlugged({ monitor }: MachineTools, id: string, signal: AbortSignal): Promise<boolean> {
  return hasQomChild(monitor, '/machine/peripheral', id, signal);
}

export async function removeDevice(
  tools: MachineTools,
  id: string,
  signal: AbortSignal,
  maxMs?: number,
): Promise<void> {
  await tools.monitor.ask('device_del', { id }, signal).catch(ignoreAlreadyRemoved);
  await awaitDeviceRelease(tools, () => isPlugged(tools, id, signal), signal, maxMs);
}

export async function awaitDeviceRelease(
  { clock }: MachineTools,
  isHeld: () => Promise<boolean>,
  signal: AbortSignal,
  maxMs = releaseMs,
): Promise<void> {
  const untilMs = clock.monotonicMs() + maxMs;
  while (await isHeld()) {
    if (clock.monotonicMs() > untilMs)
      throw new HostError('Busy', 'removing a device: the guest has not released it yet');
    await clock.sleep(releaseCheckMs, signal);
  }
}

/** Starts a helper process, replacing any with the same ID. See `native/muster-vm/helper.c`. */
export function startDeviceHelper(
  { commands, home, start }: HotplugContext,
  id: string,
  what: readonly string[],
  signal: AbortSignal,
): Promise<string> {
  const beside = [`--qemu=${start.process.pid}`, ...start.cgroups.map((place) => `--cgroup=${place}`)];
  return commands.run(
    { program: vmProgram, args: ['help', `--home=${home}`, `--name=${id}`, ...beside, ...what] },
    signal,
  );
}

export async function stopDeviceHelper(
  { commands, home }: MachineTools,
  id: string,
  signal: AbortSignal,
): Promise<void> {
  await commands.run({ program: vmProgram, args: ['end', `--home=${home}`, `--name=${id}`] }, signal);
}
