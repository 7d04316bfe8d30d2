import { basename } from 'node:path';
import { humanizeBytes } from '../../../api/formats/quantity.ts';
import { detectDisk, diskHeaderBytes, type DiskFormat } from '../../../api/image/disk-format.ts';
import { type CommandRunner, stallTimeoutMs } from '../../exec/command.ts';
import { HostError } from '../../exec/host-error.ts';
import { inJail, type Jail } from '../../exec/jail.ts';
import type { ReportProgress } from '../../shared/jobs.ts';
import type { VolumeImage } from '../driver.ts';
import { exceedsSize } from './unpack-limit.ts';

/** The disk of a VM is this sparse, raw file in the `rootfs/` of an ordinary volume. */
export const machineDiskFile = 'root.img';
/** The name of the disk file in a unified image. */
export const imageDiskFile = 'rootfs.img';
/** A VM's UEFI variables, without and with Secure Boot. They are beside its disk, also in an image that Muster has published. */
export const uefiVariableFiles = ['uefi.vars', 'uefi-secure.vars'] as const;

const maxMemoryBytes = 1024 ** 3;
const maxDiskBytes = 2n ** 40n;
const externalDataFile = 4n;
const notAlone = 'it refers to a backing or data file; flatten it with "qemu-img convert -O qcow2"';
const tooLarge = 'it is larger than 1 TiB';

/** Creates the disk in the jail's directory, from a world-readable file. */
export async function unpackDisk(
  commands: CommandRunner,
  jail: Jail,
  { path: file, maxBytes }: Pick<VolumeImage, 'maxBytes' | 'path'>,
  report: ReportProgress,
  signal: AbortSignal,
): Promise<void> {
  const source = `/${basename(file)}`;
  const run = (...words: readonly string[]): Promise<string> =>
    commands.run({ ...inJail(jail, words, [`--show=${file}`]), timeoutMs: stallTimeoutMs }, signal);
  const digits = await run('od', '-An', '-v', '-tx1', `-N${diskHeaderBytes}`, source);
  const format = checkDisk(Buffer.from(digits.replaceAll(/\s/g, ''), 'hex'));
  const qemuImg = (verb: string, ...words: readonly string[]): Promise<string> =>
    run('prlimit', `--data=${maxMemoryBytes}`, 'qemu-img', verb, '-f', format, ...words);
  // Runs `qemu-img info`, because the header is not enough to check the size limit, or formats other than qcow2 and raw.
  if (maxBytes !== undefined || (format !== 'qcow2' && format !== 'raw'))
    checkDescription(await qemuImg('info', '--output=json', source), maxBytes);
  report('converting the disk of its image');
  await qemuImg('convert', '-O', 'raw', source, machineDiskFile);
}

function refusal(why: string): Error {
  return new HostError('NotSupported', `reading the disk of an image: ${why}`);
}

/**
 * Returns the format, so that qemu-img never guesses it. Rejects external files with a clear error; the jail
 * lacks them anyway.
 */
export function checkDisk(header: Buffer): DiskFormat {
  const format = detectDisk(header);
  if (format === undefined)
    throw refusal('it is neither qcow2, vmdk, vhdx or vdi, nor a raw disk with a partition table');
  // If a VMDK has no capacity in its header, qemu-img would open the files that its descriptor lists.
  if (format === 'vmdk' && header.readBigUInt64LE(12) === 0n) throw refusal(notAlone);
  if (format !== 'qcow2') return format;
  const features = header.readUInt32BE(4) > 2 ? header.readBigUInt64BE(72) : 0n;
  if (header.readBigUInt64BE(8) !== 0n || (features & externalDataFile) !== 0n) throw refusal(notAlone);
  if (header.readBigUInt64BE(24) > maxDiskBytes) throw refusal(tooLarge);
  return format;
}

/** Checks the output of `qemu-img info`, which opens no backing file. */
function checkDescription(json: string, maxBytes = Infinity): void {
  const said = JSON.parse(json) as DiskDescription; // a wrong shape fails the checks below
  const kind = said['format-specific']?.data?.['create-type'];
  const isWhole = kind === undefined || ['monolithicSparse', 'streamOptimized'].includes(kind);
  if (said['backing-filename'] !== undefined || !isWhole) throw refusal(notAlone);
  const bytes = said['virtual-size'];
  if (!(bytes <= maxDiskBytes)) throw refusal(tooLarge);
  if (bytes > maxBytes) throw exceedsSize(maxBytes, `namely ${humanizeBytes(bytes)}`);
}

interface DiskDescription {
  readonly 'virtual-size': number;
  readonly 'backing-filename'?: string;
  readonly 'format-specific'?: { readonly data?: { readonly 'create-type'?: string } };
}
