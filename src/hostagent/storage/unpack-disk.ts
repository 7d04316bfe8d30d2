import { basename } from 'node:path';
import type { CommandRunner } from '../exec/command.ts';
import { HostError } from '../exec/host-error.ts';
import { inJail, type Jail } from '../exec/jail.ts';
import type { Tell } from '../jobs.ts';

/** The disk of a virtual machine is this sparse, raw file in the `rootfs/` of an ordinary volume. */
export const machineDiskFile = 'root.img';
/** Where a unified image has its disk. */
export const imageDiskFile = 'rootfs.img';

export const diskHeaderBytes = 512;

const convertMs = 60 * 60_000;
const mostMemoryBytes = 1024 ** 3;
const mostDiskBytes = 2n ** 40n;
const externalDataFile = 4n;

/** Makes the disk in the jail's folder, from a file that everybody may read. */
export async function unpackDisk(
  commands: CommandRunner,
  jail: Jail,
  file: string,
  tell: Tell,
  signal: AbortSignal,
): Promise<void> {
  const source = `/${basename(file)}`;
  const run = (...words: readonly string[]): Promise<string> =>
    commands.run({ ...inJail(jail, words, [`--show=${file}`]), timeoutMs: convertMs }, signal);
  const digits = await run('od', '-An', '-v', '-tx1', `-N${diskHeaderBytes}`, source);
  const format = checkDisk(Buffer.from(digits.replaceAll(/\s/g, ''), 'hex'));
  tell('converting the disk of its image');
  await run(
    'prlimit',
    `--data=${mostMemoryBytes}`,
    'qemu-img',
    'convert',
    '-f',
    format,
    '-O',
    'raw',
    source,
    machineDiskFile,
  );
}

export function detectDisk(header: Buffer): 'qcow2' | 'raw' | undefined {
  if (header.length < diskHeaderBytes) return undefined;
  if (header.toString('latin1', 0, 4) === 'QFI\xfb') return 'qcow2';
  return header.readUInt16BE(510) === 0x55aa ? 'raw' : undefined;
}

/** Answers the format, which qemu-img is never left to guess. Other files that an image names are not in the jail; this says so plainly. */
export function checkDisk(header: Buffer): 'qcow2' | 'raw' {
  const refusal = (why: string): Error =>
    new HostError('NotSupported', `reading the disk of an image: ${why}`);
  const format = detectDisk(header);
  if (format === undefined) throw refusal('it is neither qcow2 nor a raw disk with a partition table');
  if (format === 'raw') return format;
  const features = header.readUInt32BE(4) > 2 ? header.readBigUInt64BE(72) : 0n;
  if (header.readBigUInt64BE(8) !== 0n || (features & externalDataFile) !== 0n)
    throw refusal('it names a backing or data file; "qemu-img convert -O qcow2" makes one that stands alone');
  if (header.readBigUInt64BE(24) > mostDiskBytes) throw refusal('it is larger than 1 TiB');
  return format;
}
