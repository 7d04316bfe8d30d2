import { join } from 'node:path';
import { listDirectory } from '../../../exec/list-directory.ts';
import { readText } from '../../../exec/read-text.ts';

/** Returns the address width of the narrowest Intel IOMMU, which can be less than the CPU's. Infinity without one. */
export async function readIommuBits(directory = '/sys/class/iommu'): Promise<number> {
  const units = await listDirectory(directory);
  const registers = await Promise.all(
    units.map((unit) => readText(join(directory, unit, 'intel-iommu', 'cap'))),
  );
  // Bits 16 to 21 of the capability register are the maximum guest address width, less one.
  const widths = registers
    .filter((text) => /^[\da-f]+\n?$/.test(text))
    .map((text) => Number((BigInt(`0x${text}`) >> 16n) & 0x3fn) + 1);
  return Math.min(...widths);
}
