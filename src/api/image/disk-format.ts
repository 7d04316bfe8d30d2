/** The formats of VM disk images, as qemu-img names them. */
export type DiskFormat = 'qcow2' | 'raw' | 'vdi' | 'vhdx' | 'vmdk';

export const diskHeaderBytes = 512;

const marks: readonly (readonly [DiskFormat, at: number, mark: string])[] = [
  ['qcow2', 0, 'QFI\xfb'],
  ['vmdk', 0, 'KDMV'],
  ['vhdx', 0, 'vhdxfile'],
  ['vdi', 64, '\x7f\x10\xda\xbe'],
  // The boot signature at the end of a partition table.
  ['raw', 510, '\x55\xaa'],
];

export function detectDisk(header: Uint8Array): DiskFormat | undefined {
  if (header.length < diskHeaderBytes) return undefined;
  return marks.find(
    ([, at, mark]) => String.fromCharCode(...header.subarray(at, at + mark.length)) === mark,
  )?.[0];
}
