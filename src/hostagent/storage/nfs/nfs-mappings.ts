import { randomBytes } from 'node:crypto';
import { statSync } from 'node:fs';
import { realpath, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { systemClock } from '../../../base/clock.ts';
import { createDeadline } from '../../../base/deadline.ts';
import { repeat } from '../../../base/repeat.ts';
import { sha256Hex } from '../../../base/sha256-hex.ts';
import { HostError } from '../../exec/host-error.ts';
import { listDirectory } from '../../exec/list-directory.ts';
import { readText } from '../../exec/read-text.ts';
import { withUndoOnFailure } from '../../exec/undo-stack.ts';
import { createRecordStore, type RecordStore } from '../../shared/record-store.ts';
import type { Disk, CloneOptions } from '../block/block-devices.ts';
import { requireLostLockRecoveryOff } from './nfs-export.ts';
import { commandTimeoutMs, hasExitCode, nfsProgram, wholeDiskTimeoutMs, type NfsTools } from './nfs-tools.ts';

const markerCheckMs = 50;

/** The wait for a takeover is longer than the usual lease of 90 s, plus the time that a server takes to notice its expiry. */
const takeoverSeconds = 150;

/** Written before the disk is opened, so that an interrupted mapping can be undone. */
interface MappingRecord {
  readonly disk: Disk;
  /** The suffix of the mapping's FUSE file, by which the loop device is found. It differs from that of any earlier mapping. */
  readonly suffix: string;
  readonly isReady?: true;
}

interface Claim {
  readonly role: 'holder' | 'joiner';
  readonly isTakeover: boolean;
}

/** The disks that this host has as devices: each is a loop device on the FUSE file of a `muster-nfs` that holds its locks. */
export class NfsMappings {
  readonly #directory: string;
  readonly #records: RecordStore<MappingRecord>;

  constructor(directory: string) {
    this.#directory = directory;
    this.#records = createRecordStore(directory);
  }

  async map(tools: NfsTools, disk: Disk, claim: Claim): Promise<string> {
    const live = await this.#findLive(tools, disk);
    if (live === undefined) return this.#open(tools, disk, claim);
    if (claim.role === 'joiner') return live.device;
    const { seconds, timeoutMs } = describeWait(claim);
    await tools.files
      .run(nfsProgram, [live.place, 'hold', seconds], tools.signal, timeoutMs)
      .catch((error: unknown) => explainLocked(tools, disk, error, claim));
    return live.device;
  }

  async unmap(tools: NfsTools, disk: Disk): Promise<void> {
    const known = await this.#records.get(keyOf(tools, disk));
    if (known === undefined) return;
    const place = await this.#locate(tools, known);
    const device = (await findLoop(place)) ?? '';
    await tools.files
      .run(nfsProgram, [place, 'stop', device], tools.signal, commandTimeoutMs)
      .catch((error: unknown) => {
        if (!hasExitCode(error, 'locked')) throw error;
        throw new HostError('Busy', `unmapping ${disk.name}: ${device} is still open`);
      });
    await this.#records.remove(keyOf(tools, disk));
  }

  /** Resizes the disk through its locked file, so that a member that has lost the lock cannot truncate it. */
  async resize(tools: NfsTools, disk: Disk, sizeBytes: number): Promise<void> {
    const { files, signal } = tools;
    await this.map(tools, disk, { role: 'holder', isTakeover: false });
    const live = await this.#findLive(tools, disk);
    if (live === undefined)
      throw new HostError('Busy', `resizing ${disk.name}: it was unmapped in the meantime`);
    await files.run(nfsProgram, [live.place, 'resize', `${sizeBytes}`], signal, wholeDiskTimeoutMs);
    await files.run('losetup', ['--set-capacity', live.device], signal, commandTimeoutMs);
  }

  /** Copies a disk into a new one while writes continue. Returns false if it is not mapped here. */
  async copyMapped(tools: NfsTools, disk: Disk, name: string, how?: CloneOptions): Promise<boolean> {
    const live = await this.#findLive(tools, disk);
    if (live === undefined) return false;
    // The process creates this file once the content is fixed. One that an earlier release has started does not.
    const marker = `${live.place}.copying`;
    await rm(marker, { force: true });
    // The command only waits. The process that serves the disk copies it, and touches the marker as it goes.
    using stall = createDeadline(
      systemClock,
      wholeDiskTimeoutMs,
      'waiting for the copy to progress',
      tools.signal,
    );
    let touchedMs: number | undefined;
    const check = (): void => {
      const { mtimeMs } = statSync(marker, { throwIfNoEntry: false }) ?? {};
      if (mtimeMs === undefined || mtimeMs === touchedMs) return;
      touchedMs = mtimeMs;
      stall.renew();
      how?.onFixed?.();
    };
    await tools.files
      .run(nfsProgram, [live.place, 'snapshot', tools.pathOf(name)], stall.signal, Infinity)
      .finally(repeat(systemClock, () => markerCheckMs, check));
    return true;
  }

  /** Marks the disks whose process has exited, which happens when it loses its lock. */
  async markSevered(tools: NfsTools, disks: readonly Disk[]): Promise<readonly Disk[]> {
    const keys = new Set(await this.#records.list());
    const mark = async (disk: Disk): Promise<Disk> => {
      const key = keyOf(tools, disk);
      const known = keys.has(key) ? await this.#records.get(key) : undefined;
      if (known?.isReady !== true || (await isServing(await this.#locate(tools, known)))) return disk;
      return { ...disk, isSevered: true };
    };
    // An unreadable record fails only its own disk, when that is attached.
    return Promise.all(disks.map((disk) => mark(disk).catch(() => disk)));
  }

  /** Returns the pool's mapped disks that are not in `disks`. */
  async listOthers(tools: NfsTools, disks: readonly Disk[]): Promise<readonly Disk[]> {
    const named = new Set(disks.map((disk) => keyOf(tools, disk)));
    const keys = (await this.#records.list()).filter(
      (key) => key.startsWith(`${tools.pool.uid}.`) && !named.has(key),
    );
    return (await Promise.all(keys.map((key) => this.#records.get(key)))).flatMap((one) => one?.disk ?? []);
  }

  async #findLive(tools: NfsTools, disk: Disk): Promise<{ place: string; device: string } | undefined> {
    const known = await this.#records.get(keyOf(tools, disk));
    if (known?.isReady !== true) return undefined;
    const place = await this.#locate(tools, known);
    const device = await findLoop(place);
    return device !== undefined && (await isServing(place)) ? { place, device } : undefined;
  }

  async #open(tools: NfsTools, disk: Disk, claim: Claim): Promise<string> {
    const { access, files, pathOf, signal } = tools;
    await requireLostLockRecoveryOff(tools);
    await this.unmap(tools, disk);
    const record = { disk: { name: disk.name, id: disk.id }, suffix: randomBytes(4).toString('hex') };
    const place = await this.#locate(tools, record);
    const { seconds, timeoutMs } = describeWait(claim);
    return withUndoOnFailure(async (revert) => {
      await this.#records.put(keyOf(tools, disk), record);
      revert.add(() => this.unmap({ ...tools, signal: AbortSignal.timeout(commandTimeoutMs) }, disk));
      await access(['serve', pathOf(disk.name), place, claim.role, seconds], timeoutMs).catch(
        (error: unknown) => explainLocked(tools, disk, error, claim),
      );
      const device = await files.run(
        'losetup',
        ['--find', '--show', '--direct-io=on', place],
        signal,
        commandTimeoutMs,
      );
      await this.#records.put(keyOf(tools, disk), { ...record, isReady: true });
      return device.trim();
    });
  }

  async #locate(tools: NfsTools, { disk, suffix }: MappingRecord): Promise<string> {
    return join(await realpath(this.#directory), `${keyOf(tools, disk)}-${suffix}`);
  }
}

export function explainLocked({ pool }: NfsTools, disk: Disk, error: unknown, claim?: Claim): never {
  if (!hasExitCode(error, 'locked')) throw error;
  const cause =
    claim?.isTakeover === true
      ? `the NFS server has kept another member's lock for ${takeoverSeconds} s; it ends with that member's lease`
      : 'another member has it locked, and must release it or be healed first';
  throw new HostError('InUse', `using ${disk.name} in pool ${pool.name}: ${cause}`);
}

function describeWait({ isTakeover }: Claim): { readonly seconds: string; readonly timeoutMs: number } {
  const seconds = isTakeover ? takeoverSeconds : 0;
  return { seconds: `${seconds}`, timeoutMs: seconds * 1000 + commandTimeoutMs };
}

async function findLoop(place: string): Promise<string | undefined> {
  const loops = (await listDirectory('/sys/block')).filter((name) => name.startsWith('loop'));
  // Devices may vanish while they are read.
  const backings = await Promise.all(
    loops.map((loop) => readText(`/sys/block/${loop}/loop/backing_file`).catch(() => '')),
  );
  const found = loops[backings.indexOf(`${place}\n`)];
  return found === undefined ? undefined : `/dev/${found}`;
}

async function isServing(place: string): Promise<boolean> {
  const pid = (await readText(`${place}.pid`)).trim();
  return pid !== '' && (await readText(`/proc/${pid}/cmdline`)).includes(`\0${place}\0`);
}

/** Returns the mapping's file name. The disk's name is hashed, because it may be too long for a file name. */
function keyOf({ pool }: NfsTools, { name }: Disk): string {
  return `${pool.uid}.${sha256Hex(name).slice(0, 24)}`;
}
