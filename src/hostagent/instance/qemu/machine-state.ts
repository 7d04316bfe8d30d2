import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { parseJson } from '../../../base/json-object.ts';
import { replaceFile } from '../../../base/replace-file.ts';
import { readBootId, type ProcessIdentity } from '../../exec/process-identity.ts';
import { readText } from '../../exec/read-text.ts';
import type { RuntimeSpec } from '../driver.ts';
import type { AddressWidth } from './cpu/address-bits.ts';
import type { Accelerator, ExpandedCpu } from './cpu/cpu-model.ts';
import type { NicPciSlots } from './machine-shape.ts';

export interface MachineState {
  readonly spec: RuntimeSpec;
  readonly slots: NicPciSlots;
  /** Written while QEMU is still paused. An unrecorded QEMU has never run its guest, and may be killed. */
  readonly start?: MachineStart;
}

/** The settings that a VM got from the member on which it booted. It keeps them on any member until it stops. */
export interface Platform extends AddressWidth {
  readonly accelerator: Accelerator;
  /** Absent under emulation and with a baseline, whose models are the same everywhere. */
  readonly cpu?: ExpandedCpu | undefined;
  /** How much memory can be added. Absent if an earlier release has booted the VM. */
  readonly hotplugMib?: number | undefined;
}

export interface MachineStart {
  /** Absent if an earlier release has started this QEMU. */
  readonly platform?: Platform;
  readonly atMs: number;
  /** The guest began in its firmware, and not from saved memory. Absent if an earlier release has started this QEMU. */
  readonly isBoot?: boolean;
  /** The effective definition: that of the start, plus later live changes. */
  readonly spec: RuntimeSpec;
  readonly process: ProcessIdentity;
  /** The cgroup of its processes in each hierarchy. */
  readonly cgroups: readonly string[];
  /** DHCP leases from before this start, which are ignored. */
  readonly oldLeases: readonly string[];
  /** NICs that arrived with a live move, and are not yet connected to their networks. */
  readonly unconnected?: readonly string[];
  /** The VM came from another cluster, where it may have resumed. Only a thaw lets it run. */
  readonly isTwin?: boolean;
  readonly stopRequestedAtMs?: number;
}

const fileName = 'state.json';

/** Returns undefined if the file is missing or corrupt. A start from before the host's last boot is dropped. */
export async function readMachineState(home: string): Promise<MachineState | undefined> {
  const { spec, slots = [], start } = parse(await readText(join(home, fileName))) ?? {};
  if (spec === undefined) return undefined;
  return start?.process.bootId === (await readBootId()) ? { spec, slots, start } : { spec, slots };
}

export async function writeMachineState(home: string, state: MachineState): Promise<void> {
  await mkdir(home, { recursive: true, mode: 0o700 });
  await replaceFile(join(home, fileName), JSON.stringify(state));
}

function parse(text: string): Partial<MachineState> | null {
  return parseJson(text) ?? null; // this module wrote the file atomically
}
