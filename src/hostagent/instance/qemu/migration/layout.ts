import { maxVmNics } from '../../../../api/instance/machines.ts';
import { asObject, isJsonObject, parseJson } from '../../../../base/json-object.ts';
import { sha256Hex } from '../../../../base/sha256-hex.ts';
import { mebibyte } from '../../../../base/sizes.ts';
import { readText } from '../../../exec/read-text.ts';
import type { RuntimeSpec } from '../../driver.ts';
import { hotplugLimits } from '../../backend/machine-changes.ts';
import { readDiskBytes } from '../change-machine.ts';
import { parseAddressWidth, type AddressWidth } from '../cpu/address-bits.ts';
import { readAddressBits } from '../cpu/read-host-cpu.ts';
import {
  listMissingCpuFeatures,
  parseExpandedCpu,
  type Accelerator,
  type ExpandedCpu,
} from '../cpu/cpu-model.ts';
import { deviceSlotCounts } from '../devices/bays.ts';
import { readDriveSlots } from '../devices/member-devices.ts';
import { nicsOf, sizeOf, type NicPciSlots } from '../machine-shape.ts';
import type { MachineState } from '../machine-state.ts';
import type { MachineTools } from '../machine-tools.ts';
import { listGuestVisibleSettings } from '../hardware/version.ts';
import { listHostBoundDevices } from '../../backend/memory-ties.ts';

/** What a QEMU needs, besides the definition, to load another one's memory. */
export interface VmHardwareLayout extends AddressWidth {
  readonly uid: string;
  /** A digest of the hardware that the guest sees. */
  readonly hardware: string;
  /** The accelerator and, under KVM, the vendor and flags from /proc/cpuinfo. They are compared only if `cpu` is absent. */
  readonly features: readonly string[];
  /** The CPU baseline that the VM booted with. */
  readonly cpuModel?: string | undefined;
  readonly cpu?: ExpandedCpu | undefined;
  readonly hotplugMib?: number | undefined;
  readonly slots: NicPciSlots;
  /** The sizes of the hot-plugged memory modules. */
  readonly addedMib: readonly number[];
  readonly diskBytes: number;
  /** In a live move: the target opens the same root disk. */
  readonly isDiskShared?: true;
  /** In a live move: the bays of the attached volumes. */
  readonly drives?: NicPciSlots | undefined;
}

/** Flags of /proc/cpuinfo that Linux defines itself, and adds or removes between versions. No guest sees them. */
const kernelFlags =
  /^(invpcid_single|xtopology|debug_swap|ibpb_exit_to_user|pti|nopl|rep_good|cpuid|cpuid_fault|constant_tsc|nonstop_tsc|tsc_known_freq|tsc_reliable|extd_apicid|amd_dcm|aperfmperf|rapl|art|epb|cpb|hw_pstate|ibrs_enhanced|split_lock_detect|user_shstk|amd_lbr_pmc_freeze)$/;

export async function readLayout(
  tools: MachineTools,
  { slots, start }: Required<MachineState>,
  signal: AbortSignal,
): Promise<VmHardwareLayout> {
  const { spec, platform } = start;
  const modules = await tools.monitor.list('query-memory-devices', {}, signal);
  const accelerator = platform?.accelerator ?? (await tools.findAccelerator());
  const isUnlimited =
    accelerator === 'kvm' && spec.cpuModel === undefined && platform?.addressBits === undefined;
  return {
    uid: spec.uid,
    hardware: digestHardware(spec),
    features: await readFeatures(accelerator, spec.cpuModel),
    cpuModel: spec.cpuModel,
    cpu: platform?.cpu,
    hotplugMib: platform?.hotplugMib,
    addressBits: platform?.addressBits,
    // Include this host's address width, because the firmware sees it if the guest reboots here.
    hostAddressBits: isUnlimited
      ? Math.max(platform?.hostAddressBits ?? 0, await readAddressBits(accelerator))
      : undefined,
    slots,
    addedMib: modules.map(({ data }) => (isJsonObject(data) ? Number(data['size']) / mebibyte : 0)),
    diskBytes: await readDiskBytes(tools.monitor, signal),
    drives: await readDriveSlots(tools, start),
  };
}

/** Omits the flags if a `cpuModel` is set, because QEMU itself refuses to start without that model's features. */
export async function readFeatures(accelerator: Accelerator, cpuModel?: string): Promise<readonly string[]> {
  const cpus = accelerator === 'kvm' ? await readText('/proc/cpuinfo') : '';
  return [
    accelerator,
    ...[/^vendor_id\s*: (.*)$/m, ...(cpuModel === undefined ? [/^flags\s*: (.*)$/m] : [])].flatMap(
      (line) => line.exec(cpus)?.[1]?.split(' ') ?? [],
    ),
  ];
}

export function digestHardware(spec: RuntimeSpec): string {
  const nics = nicsOf(spec)
    .map(({ id, hwaddr, mtu = 0 }) => `${id} ${hwaddr} ${mtu}`)
    .toSorted();
  const parts = [
    sizeOf(spec.limits),
    nics,
    spec.machine?.hasSecureBoot,
    spec.devices.some(({ type }) => type === 'tpm'),
    ...listHostBoundDevices(spec),
    ...(spec.machine?.hasHugePages === true ? ['huge pages'] : []),
    ...(spec.isNesting === true ? ['nesting'] : []),
    ...listGuestVisibleSettings(spec),
  ];
  return sha256Hex(JSON.stringify(parts));
}

/** Returns why memory with this layout cannot be resumed under this spec on a host with these features, or undefined. */
export function findIncompatibility(
  layout: VmHardwareLayout,
  spec: RuntimeSpec,
  features: readonly string[],
  own?: ExpandedCpu,
): string | undefined {
  if (layout.hardware !== digestHardware(spec))
    return 'its CPUs, memory, devices or firmware differ from those that it ran with';
  const lacking =
    layout.cpu && own
      ? listMissingCpuFeatures(layout.cpu, own)
      : layout.features.filter((feature) => !features.includes(feature) && !kernelFlags.test(feature));
  return lacking.length === 0 ? undefined : `the CPU of this member lacks ${lacking.slice(0, 10).join(', ')}`;
}

/**
 * Returns undefined if the text is not a valid layout. It is untrusted, because it may come from a volume that
 * QEMU writes to.
 */
export function parseLayout(text: string): VmHardwareLayout | undefined {
  const { uid, hardware, features, slots, addedMib, diskBytes, cpuModel, hotplugMib, drives, ...rest } =
    asObject(parseJson(text));
  const cpu = parseExpandedCpu(rest['cpu']);
  const width = parseAddressWidth(rest);
  const isWhole =
    width !== undefined &&
    isWord(uid) &&
    isWord(hardware) &&
    (cpuModel === undefined || isBaseline(cpuModel)) &&
    (cpu !== undefined || rest['cpu'] === undefined) &&
    (hotplugMib === undefined || hotplugMib === 0 || isCount(hotplugMib)) &&
    isList(features, 1_000, isWord) &&
    isList(slots, maxVmNics, isWord) &&
    isList(addedMib, hotplugLimits.memorySlots, isCount) &&
    (drives === undefined || isList(drives, deviceSlotCounts.drives, isWord)) &&
    isCount(diskBytes);
  return isWhole
    ? {
        uid,
        hardware,
        features,
        slots,
        addedMib,
        diskBytes,
        ...(cpuModel === undefined ? {} : { cpuModel }),
        ...(cpu && { cpu }),
        ...width,
        ...(drives && { drives }),
        ...(rest['isDiskShared'] === true && { isDiskShared: true }),
        ...(hotplugMib === undefined ? {} : { hotplugMib }),
      }
    : undefined;
}

function isWord(value: unknown): value is string {
  return typeof value === 'string' && /^[\w-]{0,64}$/.test(value);
}

function isBaseline(value: unknown): value is string {
  return typeof value === 'string' && /^[\w-]{1,64}(,[a-z\d._-]{1,40}=(on|off)){0,64}$/.test(value);
}

function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value) && Number(value) > 0;
}

function isList<T>(value: unknown, max: number, isItem: (item: unknown) => item is T): value is readonly T[] {
  return Array.isArray(value) && value.length <= max && value.every(isItem);
}
