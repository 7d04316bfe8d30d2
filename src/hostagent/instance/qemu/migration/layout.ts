import { mostMachineNics } from '../../../../api/instance/machines.ts';
import { asObject, isJsonObject, parseJson } from '../../../../base/json-object.ts';
import { sha256Hex } from '../../../../base/sha256-hex.ts';
import { mebibyte } from '../../../../base/sizes.ts';
import { readText } from '../../../exec/read-text.ts';
import type { InstanceSpec } from '../../driver.ts';
import { hotplugLimits } from '../../backend/machine-changes.ts';
import { readDiskBytes } from '../change-machine.ts';
import { nicsOf, sizeOf, type Slots } from '../machine-shape.ts';
import type { MachineState } from '../machine-state.ts';
import type { MachineTools } from '../machine-tools.ts';
import { listTies } from '../../backend/memory-ties.ts';

/** What a QEMU needs, besides the definition, to load another one's memory. */
export interface Layout {
  readonly uid: string;
  /** A digest of the hardware that the guest sees. */
  readonly hardware: string;
  /** The accelerator and, under KVM, the CPU's vendor and features. */
  readonly features: readonly string[];
  /** The CPU baseline that the VM booted with. */
  readonly cpuModel?: string | undefined;
  readonly slots: Slots;
  /** The sizes of the hot-plugged memory modules. */
  readonly addedMib: readonly number[];
  readonly diskBytes: number;
}

export async function readLayout(
  tools: MachineTools,
  { slots, start: { spec } }: Required<MachineState>,
  signal: AbortSignal,
): Promise<Layout> {
  const modules = await tools.monitor.list('query-memory-devices', {}, signal);
  return {
    uid: spec.uid,
    hardware: digestHardware(spec),
    features: await readFeatures(tools, spec.cpuModel),
    cpuModel: spec.cpuModel,
    slots,
    addedMib: modules.map(({ data }) => (isJsonObject(data) ? Number(data['size']) / mebibyte : 0)),
    diskBytes: await readDiskBytes(tools.monitor, signal),
  };
}

/** Those of a `cpuModel` are left out: QEMU itself refuses to start without them. */
export async function readFeatures(
  { findAccelerator }: MachineTools,
  cpuModel?: string,
): Promise<readonly string[]> {
  const accelerator = await findAccelerator();
  const cpus = accelerator === 'kvm' ? await readText('/proc/cpuinfo') : '';
  return [
    accelerator,
    ...[/^vendor_id\s*: (.*)$/m, ...(cpuModel === undefined ? [/^flags\s*: (.*)$/m] : [])].flatMap(
      (line) => line.exec(cpus)?.[1]?.split(' ') ?? [],
    ),
  ];
}

export function digestHardware(spec: InstanceSpec): string {
  const nics = nicsOf(spec)
    .map(({ id, hwaddr, mtu = 0 }) => `${id} ${hwaddr} ${mtu}`)
    .toSorted();
  const parts = [
    sizeOf(spec.limits),
    nics,
    spec.machine?.hasSecureBoot,
    spec.devices.some(({ type }) => type === 'tpm'),
    ...listTies(spec),
    ...(spec.machine?.hasHugePages === true ? ['huge pages'] : []),
  ];
  return sha256Hex(JSON.stringify(parts));
}

/** Why memory of this layout cannot go on under this definition, on a host with these features. */
export function findMisfit(
  layout: Layout,
  spec: InstanceSpec,
  features: readonly string[],
): string | undefined {
  if (layout.hardware !== digestHardware(spec))
    return 'its CPUs, memory, devices or firmware differ from those that it ran with';
  const lacking = layout.features.filter((feature) => !features.includes(feature));
  return lacking.length === 0 ? undefined : `the CPU of this member lacks ${lacking.slice(0, 10).join(', ')}`;
}

/** It may come from a volume, which QEMU writes to. Undefined for what is none. */
export function parseLayout(text: string): Layout | undefined {
  const { uid, hardware, features, slots, addedMib, diskBytes, cpuModel } = parseFields(text);
  const isWhole =
    isWord(uid) &&
    isWord(hardware) &&
    (cpuModel === undefined || isWord(cpuModel)) &&
    isList(features, 1_000, isWord) &&
    isList(slots, mostMachineNics, isWord) &&
    isList(addedMib, hotplugLimits.memorySlots, isCount) &&
    isCount(diskBytes);
  return isWhole
    ? { uid, hardware, features, slots, addedMib, diskBytes, ...(cpuModel === undefined ? {} : { cpuModel }) }
    : undefined;
}

function parseFields(text: string): Readonly<Record<string, unknown>> {
  return asObject(parseJson(text));
}

function isWord(value: unknown): value is string {
  return typeof value === 'string' && /^[\w-]{0,64}$/.test(value);
}

function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value) && Number(value) > 0;
}

function isList<T>(
  value: unknown,
  most: number,
  isItem: (item: unknown) => item is T,
): value is readonly T[] {
  return Array.isArray(value) && value.length <= most && value.every(isItem);
}
