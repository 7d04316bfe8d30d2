import { mebibyte } from '../../../../base/sizes.ts';
import { hotplugLimits } from '../../backend/machine-changes.ts';
import type { RuntimeSpec } from '../../driver.ts';
import { sizeOf } from '../machine-shape.ts';

/** The width of a guest's physical addresses. Both fields are absent under emulation, where it is always 40 bits. */
export interface AddressWidth {
  /** The limit that the VM booted with. */
  readonly addressBits?: number | undefined;
  /**
   * For a VM that an earlier release booted without a limit: the widest host that it has run on. It is not used as a limit, because
   * Linux reports fewer bits than the guest saw if the host encrypts its memory.
   */
  readonly hostAddressBits?: number | undefined;
}

/** Every x86-64 CPU since about 2013 has this many, so a VM that uses no more can move between all of them. */
const commonBits = 39;
/** QEMU moves memory above 1 TiB if it would otherwise reach into the range that AMD reserves. */
const amdHoleGib = 1_012;

/** Returns the addresses that a VM needs without hot-pluggable memory, in GiB. */
function countFixedGib(memoryMib: number): number {
  // 4 GiB for the low addresses, 32 GiB for PCI devices, and 1 GiB to align each slot.
  return 4 + 32 + hotplugLimits.memorySlots + Math.ceil(memoryMib / 1_024);
}

/**
 * Returns the number of address bits for a first boot. It is kept low, because Debian 12's OVMF maps the whole address
 * space, and hangs if those page tables do not fit into the guest's memory.
 */
export function chooseAddressBits(
  { devices, limits }: Pick<RuntimeSpec, 'devices' | 'limits'>,
  iommuBits = Infinity,
): number {
  const { memoryMib } = sizeOf(limits);
  const gib = countFixedGib(memoryMib) + hotplugLimits.memoryBytes / 2 ** 30;
  const needed = 30 + Math.ceil(Math.log2(gib < amdHoleGib ? gib : gib + 1_024));
  // A GPU can have very large BARs. The page tables for N bits take 2^(N - 18) bytes, and may have 1/16 of the memory.
  const forDevices = devices.some(({ type }) => type === 'pci') ? Math.floor(Math.log2(memoryMib)) + 34 : 0;
  return Math.max(commonBits, needed, Math.min(forDevices, iommuBits));
}

/** Returns how much hot-pluggable memory fits into the guest's physical addresses. */
export function fitHotplugMib(memoryMib: number, addressBits: number): number {
  const freeMib = (2 ** (addressBits - 30) - countFixedGib(memoryMib)) * 1_024;
  return Math.max(0, Math.min(freeMib, hotplugLimits.memoryBytes / mebibyte));
}

/** Returns the properties of `-cpu` for a limit. */
export function buildAddressLimitArgs(addressBits: number | undefined): readonly string[] {
  return addressBits === undefined ? [] : ['host-phys-bits=on', `host-phys-bits-limit=${addressBits}`];
}

/** The firmware puts PCI devices at high addresses, and the guest crashes if the new host cannot map them. */
export function findAddressWidthProblem(booted: AddressWidth, hostBits: number): string | undefined {
  const needed = booted.addressBits ?? booted.hostAddressBits ?? 0;
  return needed > hostBits
    ? `the CPU of this member has ${hostBits} physical address bits, and the VM booted with ${needed}`
    : undefined;
}

/** Returns undefined if a field is invalid. The value is untrusted, and reaches QEMU's command line. */
export function parseAddressWidth(value: Readonly<Record<string, unknown>>): AddressWidth | undefined {
  const fields = Object.entries(value).filter(([name]) => ['addressBits', 'hostAddressBits'].includes(name));
  const isValid = fields.every(
    ([, bits]) => Number.isInteger(bits) && Number(bits) >= 32 && Number(bits) <= 64,
  );
  return isValid ? Object.fromEntries(fields) : undefined;
}
