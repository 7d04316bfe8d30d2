import { sha256Hex } from '../../../../base/sha256-hex.ts';
import { HostError } from '../../../exec/host-error.ts';
import { vmProgram } from '../../../exec/jail.ts';
import { has, ignoreRefusal } from '../change-machine.ts';
import type { MachineStart } from '../machine-state.ts';
import type { MachineTools } from '../machine-tools.ts';
import type { Bays } from './bays.ts';

/** A VM to which a host device is being attached. */
export interface Plugging extends MachineTools {
  readonly start: MachineStart;
  readonly bays: Bays;
}

const releaseMs = 10_000;
const releaseCheckMs = 100;

/** A discovered device node has its path as its ID, which QEMU does not accept, so it is hashed. */
export function toQemuId(id: string): string {
  return /^\w+$/.test(id) ? id : `node${sha256Hex(id).slice(0, 12)}`;
}

export function isPlugged({ monitor }: MachineTools, id: string, signal: AbortSignal): Promise<boolean> {
  return has(monitor, '/machine/peripheral', id, signal);
}

export async function removeDevice(
  tools: MachineTools,
  id: string,
  signal: AbortSignal,
  maxMs?: number,
): Promise<void> {
  await tools.monitor.ask('device_del', { id }, signal).catch(ignoreRefusal);
  await awaitRelease(tools, () => isPlugged(tools, id, signal), signal, maxMs);
}

export async function awaitRelease(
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
export function startHelper(
  { commands, home, start }: Plugging,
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

export async function endHelper(
  { commands, home }: MachineTools,
  id: string,
  signal: AbortSignal,
): Promise<void> {
  await commands.run({ program: vmProgram, args: ['end', `--home=${home}`, `--name=${id}`] }, signal);
}
