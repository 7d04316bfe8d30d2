/** The characters that the guest prints on its serial line: after each write that it has read back, and after a failure. */
export const serialOutputMarkers = { good: '~', bad: '^' } as const;

const sectorBytes = 512;
const partition = { start: 2048, sectors: 2048 };
// The last sector of the partition is outside the file system. The guest keeps its counter there.
const fat = { sectors: 2000, tableSectors: 6 };
const toHex = (mark: string): string => Buffer.from(mark).toString('hex');

// A UEFI application in machine code, so that neither a compiler nor a download is needed. Offsets are those of the UEFI specification.
const code = [
  '4883ec48 4989cc 488b5a60', // r12 = image handle; rbx = boot services
  '31c9 31d2 4531c0 4531c9 ff9300010000', // SetWatchdogTimer(0, 0, 0, 0)
  '4c89e1 488d15db000000 4c8d442430 ff9398000000', // HandleProtocol(image, LoadedImage)
  '488b442430 488b4818 488d15d0000000 4c8d442430 ff9398000000', // HandleProtocol(its device, BlockIo)
  '4c8b642430 488d35a90f0000 31ff', // r12 = BlockIo; rsi = the data section; edi = 0
  '498b442418 e826000000', // loop: io(ReadBlocks)
  '393e 754c ffc7 893e', // if ([rsi] != edi) goto fail; [rsi] = ++edi
  '498b442420 e814000000', // io(WriteBlocks)
  `b0${toHex(serialOutputMarkers.good)} 66baf803 ee`, // out to COM1
  'b9a0860100 ff93f8000000 ebd0', // Stall(100 ms); goto loop
  '4883ec28 4c89e1 4d8b442408 418b10 4d8b4018', // io: this, MediaId, LastBlock,
  '41b900020000 4889742420 ffd0 4883c428', // 512 bytes at rsi; call rax
  '4885c0 7501 c3', // return if it succeeded
  `b0${toHex(serialOutputMarkers.bad)} 66baf803 ee f4 ebfd`, // fail: out to COM1, and halt
];
const guids = ['a1311b5b6295d2118e3f00a0c969723b', '215b4e965964d2118e3900a0c969723b'];

// The same loop as a boot sector, in real mode.
const biosCode = [
  '31c0 8ed8 8ed0 bc007c 89d5 6631ff', // ds = ss = 0; sp = 0x7c00; bp = the boot drive; edi = 0
  'b442 e82500', // loop: io(extended read)
  '66393e0080 752a 6647 66893e0080', // if ([0x8000] != edi) goto fail; [0x8000] = ++edi
  'b443 e81200', // io(extended write)
  `b0${toHex(serialOutputMarkers.good)} baf803 ee`, // out to COM1
  'b486 b90100 baa086 cd15 ebd6', // wait 100 ms; goto loop
  'b000 89ea be007d cd13 7201 c3', // io: int 0x13 with the packet at 0x7d00; return if it succeeded
  `b0${toHex(serialOutputMarkers.bad)} baf803 ee f4 ebfd`, // fail: out to COM1, and halt
];

/** Builds a raw 2 MiB disk that boots under UEFI and under a BIOS. The guest increments a counter on the disk, and reads each value back. */
export function buildTestDisk(): Buffer {
  const disk = Buffer.alloc((partition.start + partition.sectors) * sectorBytes);
  disk.write(biosCode.join('').replaceAll(' ', ''), 0, 'hex');
  // The disk address packet: one sector at 0x8000, from the end of the partition.
  disk.write('1000010000800000', 0x100, 'hex');
  disk.writeUInt32LE(partition.start + partition.sectors - 1, 0x108);
  disk.writeUInt8(0xef, 450);
  disk.writeUInt32LE(partition.start, 454);
  disk.writeUInt32LE(partition.sectors, 458);
  disk.write('55aa', 510, 'hex');
  writeFat12(disk.subarray(partition.start * sectorBytes), buildApplication());
  return disk;
}

/** PE32+ with a section for the code and one for the data, since firmware may make code read-only. */
function buildApplication(): Buffer {
  const file = Buffer.alloc(2 * sectorBytes);
  const write = (at: number, fields: Readonly<Record<number, number>>): void => {
    for (const [offset, value] of Object.entries(fields)) file.writeUInt32LE(value, at + Number(offset));
  };
  file.write('MZ');
  write(0, { 0x3c: 0x40 });
  // Signature; x86-64 and two sections; an optional header of 240 bytes, executable.
  write(0x40, { 0: 0x4550, 4: 0x2_8664, 20: 0x22_00f0 });
  // Magic, entry, two alignments, image size, header size, EFI application, data directories.
  write(0x58, { 0: 0x20b, 16: 0x1000, 32: 0x1000, 36: 0x200, 56: 0x3000, 60: 0x200, 68: 10, 108: 16 });
  file.write('.text', 0x148);
  write(0x148, { 8: 0x200, 12: 0x1000, 16: 0x200, 20: 0x200, 36: 0x6000_0020 });
  file.write('.bss', 0x170);
  write(0x170, { 8: 0x1000, 12: 0x2000, 36: 0xc000_0080 });
  file.write(code.join('').replaceAll(' ', ''), 0x200, 'hex');
  file.write(guids.join(''), 0x300, 'hex');
  return file;
}

/**
 * Writes a FAT12 file system with one sector per cluster: cluster 2 is /EFI, 3 is /EFI/BOOT, and 4 and 5 are the
 * application.
 */
function writeFat12(volume: Buffer, application: Buffer): void {
  // The boot sector: a jump, then 512 bytes per sector, one sector per cluster, one reserved sector, one FAT and 16 root
  // entries.
  volume.write('eb3c90', 0, 'hex');
  volume.write('0002 01 0100 01 1000'.replaceAll(' ', ''), 11, 'hex');
  volume.writeUInt16LE(fat.sectors, 19);
  volume.writeUInt8(0xf8, 21);
  volume.writeUInt16LE(fat.tableSectors, 22);
  volume.write('55aa', 510, 'hex');
  volume.write('f8ffffffffff05f0ff', sectorBytes, 'hex');
  const root = 1 + fat.tableSectors;
  for (const [index, name] of ['EFI', 'BOOT', 'BOOTX64 EFI'].entries()) {
    const entry = volume.subarray((root + index) * sectorBytes);
    const isFile = index === 2;
    entry.write(name.padEnd(11));
    entry.writeUInt8(isFile ? 0x20 : 0x10, 11);
    entry.writeUInt16LE(2 + index, 26);
    entry.writeUInt32LE(isFile ? application.length : 0, 28);
  }
  application.copy(volume, (root + 3) * sectorBytes);
}
