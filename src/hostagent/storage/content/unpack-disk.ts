import { basename } from 'node:path';
import { humanizeBytes } from '../../../api/formats/quantity.ts';
import { detectDisk, diskHeaderBytes, type DiskFormat } from '../../../api/image/disk-format.ts';
import type { CommandRunner } from '../../exec/command.ts';
import { HostError } from '../../exec/host-error.ts';
import { inJail, type Jail } from '../../exec/jail.ts';
import type { ReportProgress } from '../../jobs.ts';
import type { VolumeImage } from '../driver.ts';
import { exceedsSize } from './unpack-limit.ts';

/** The disk of a VM is this sparse, raw file in the `rootfs/` of an ordinary volume. */
export const machineDiskFile = 'root.img';
/** Where a unified image has its disk. */
export const imageDiskFile = 'rootfs.img';

const convertMs = 60 * 60_000;
const mostMemoryBytes = 1024 ** 3;
const mostDiskBytes = 2n ** 40n;
const externalDataFile = 4n;
const notAlone = 'it refers to a backing or data file; flatten it with "qemu-img convert -O qcow2"';
const tooLarge = 'it is larger than 1 TiB';

/** Makes the disk in the jail's directory, from a file that everybody may read. */
export async function unpackDisk(
  commands: CommandRunner,
  jail: Jail,
  { path: file, mostBytes }: Pick<VolumeImage, 'mostBytes' | 'path'>,
  report: ReportProgress,
  signal: AbortSignal,
): Promise<void> {
  const source = `/${basename(file)}`;
  const run = (...words: readonly string[]): Promise<string> =>
    commands.run({ ...inJail(jail, words, [`--show=${file}`]), timeoutMs: convertMs }, signal);
  const digits = await run('od', '-An', '-v', '-tx1', `-N${diskHeaderBytes}`, source);
  const format = checkDisk(Buffer.from(digits.replaceAll(/\s/g, ''), 'hex'));
  const qemuImg = (verb: string, ...words: readonly string[]): Promise<string> =>
    run('prlimit', `--data=${mostMemoryBytes}`, 'qemu-img', verb, '-f', format, ...words);
  // Of these the first bytes do not say enough.
  if (mostBytes !== undefined || (format !== 'qcow2' && format !== 'raw'))
    checkDescription(await qemuImg('info', '--output=json', source), mostBytes);
  report('converting the disk of its image');
  await qemuImg('convert', '-O', 'raw', source, machineDiskFile);
}

function refusal(why: string): Error {
  return new HostError('NotSupported', `reading the disk of an image: ${why}`);
}

/** Answers the format, which qemu-img is never left to guess. Other files that an image names are not in the jail; this says so plainly. */
export function checkDisk(header: Buffer): DiskFormat {
  const format = detectDisk(header);
  if (format === undefined)
    throw refusal('it is neither qcow2, vmdk, vhdx or vdi, nor a raw disk with a partition table');
  // Without a capacity, qemu-img would open the files that its descriptor lists.
  if (format === 'vmdk' && header.readBigUInt64LE(12) === 0n) throw refusal(notAlone);
  if (format !== 'qcow2') return format;
  const features = header.readUInt32BE(4) > 2 ? header.readBigUInt64BE(72) : 0n;
  if (header.readBigUInt64BE(8) !== 0n || (features & externalDataFile) !== 0n) throw refusal(notAlone);
  if (header.readBigUInt64BE(24) > mostDiskBytes) throw refusal(tooLarge);
  return format;
}

/** Of what `qemu-img info` says, which opens no backing file. */
function checkDescription(json: string, mostBytes = Infinity): void {
  const said = JSON.parse(json) as DiskDescription; // whatever else it is fails below
  const kind = said['format-specific']?.data?.['create-type'];
  const isWhole = kind === undefined || ['monolithicSparse', 'streamOptimized'].includes(kind);
  if (said['backing-filename'] !== undefined || !isWhole) throw refusal(notAlone);
  const bytes = said['virtual-size'];
  if (!(bytes <= mostDiskBytes)) throw refusal(tooLarge);
  if (bytes > mostBytes) throw exceedsSize(mostBytes, `namely ${humanizeBytes(bytes)}`);
}

interface DiskDescription {
  readonly 'virtual-size': number;
  readonly 'backing-filename'?: string;
  readonly 'format-specific'?: { readonly data?: { readonly 'create-type'?: string } };
}
