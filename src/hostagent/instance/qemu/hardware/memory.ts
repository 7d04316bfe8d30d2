import { mebibyte } from '../../../../base/sizes.ts';
import { hotplugLimits } from '../../backend/machine-changes.ts';
import type { RuntimeSpec } from '../../driver.ts';
import type { Accelerator } from '../cpu/cpu-model.ts';
import { sizeOf } from '../machine-shape.ts';

export interface MemorySettings {
  readonly hotplugMib?: number | undefined;
  /** See `Layout`. If set, the VM waits for incoming memory. */
  readonly addedMib?: readonly number[] | undefined;
}

/**
 * Returns the size of main memory in bytes. Under emulation (TCG) it is padded, because QEMU before 9.0 loses writes in a live
 * move if the size is a multiple of 256 KiB: see ADR 100.
 */
export function sizeMainMemory(mib: number, accelerator: Accelerator): number {
  return mib * mebibyte + (accelerator === 'tcg' ? 8192 : 0);
}

/** Describes a memory backend. It is shared memory, because virtiofsd needs that, and a directory can be attached at any time. */
export function buildMemoryBackend(machine: RuntimeSpec['machine'], id: string, size: number): object {
  const pages = machine?.hasHugePages === true ? { hugetlb: true } : {};
  return { 'qom-type': 'memory-backend-memfd', id, size, share: true, ...pages };
}

export function buildMemoryArgs(
  spec: RuntimeSpec,
  { addedMib = [], hotplugMib = hotplugLimits.memoryBytes / mebibyte }: MemorySettings,
  accelerator: Accelerator,
): readonly string[] {
  const baseMib = addedMib.reduce((left, mib) => left - mib, sizeOf(spec.limits).memoryMib);
  const baseBytes =
    spec.machine?.hasHugePages === true ? baseMib * mebibyte : sizeMainMemory(baseMib, accelerator);
  const backend = (id: string, bytes: number): string =>
    JSON.stringify(buildMemoryBackend(spec.machine, id, bytes));
  return [
    ...['-object', backend('pc.ram', baseBytes), '-machine', 'memory-backend=pc.ram'],
    ...[
      '-m',
      hotplugMib === 0
        ? `${baseBytes}B`
        : `${baseBytes}B,slots=${hotplugLimits.memorySlots},maxmem=${baseBytes + hotplugMib * mebibyte}B`,
    ],
    ...addedMib.flatMap((mib, index) => [
      '-object',
      backend(`memory${index}`, mib * mebibyte),
      '-device',
      `pc-dimm,memdev=memory${index}`,
    ]),
  ];
}
