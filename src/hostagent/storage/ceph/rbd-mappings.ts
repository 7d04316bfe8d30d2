import { randomBytes } from 'node:crypto';
import { realpath } from 'node:fs/promises';
import { join } from 'node:path';
import { sha256Hex } from '../../../base/sha256-hex.ts';
import { HostError } from '../../exec/host-error.ts';
import { withUndoOnFailure } from '../../exec/undo-stack.ts';
import { createRecordStore, type RecordStore } from '../../shared/record-store.ts';
import type { Disk } from '../block/block-devices.ts';
import { temporaryEntryPrefix } from '../content/tree-entries.ts';
import { diskProgram } from '../../exec/disk-program.ts';
import { commandTimeoutMs, createCephTools, type CephTools } from './ceph-tools.ts';
import { hasKernelClient, kernelClient } from './kernel-client.ts';
import type { Mapping } from './rbd-client.ts';
import {
  describeLock,
  hasLock,
  promoteToLockHolder,
  releaseLock,
  takeLock,
  ensureNoLockHolder,
  ensureNoMoveTarget,
  type DiskLock,
} from './rbd-lock.ts';
import { userspaceClient } from './userspace-client.ts';

const clients = { Kernel: kernelClient, Userspace: userspaceClient };

/** Written before each step that it records, so that an interrupted step can be undone. */
interface MappingRecord {
  readonly disk: Disk;
  readonly client: keyof typeof clients;
  /**
   * The suffix of the mapping's file name. A loop device is found by that name, and must not be confused with
   * one of an earlier mapping, or of another member on the same kernel. Records of release 0.1 have none.
   */
  readonly suffix?: string;
  readonly lock?: DiskLock;
  /** This member has the disk open as the target of a live move, or is just becoming its holder. */
  readonly isJoined?: true | undefined;
  /** All steps are done. */
  readonly isReady?: true;
}

/** The images that this host has mapped as devices. A device is returned only after this member holds its image's lock. */
export class RbdMappings {
  readonly #directory: string;
  readonly #records: RecordStore<MappingRecord>;

  constructor(directory: string) {
    this.#directory = directory;
    this.#records = createRecordStore(directory);
  }

  async map(tools: CephTools, disk: Disk, isTakeover: boolean): Promise<string> {
    const known = await this.#records.get(keyOf(tools, disk));
    if (known !== undefined) {
      const device = await this.#findServed(tools, known);
      if (device !== undefined && (await this.#hold(tools, known, isTakeover))) return device;
      await close(await this.#describe(tools, known), known);
    }
    // A disk still being created (a draft) needs no lock: it is named after its member, and no other member touches it.
    const object = disk.name.startsWith(temporaryEntryPrefix)
      ? undefined
      : await ensureNoLockHolder(tools, disk, { isTakeover, former: known?.lock });
    return this.#withUndo(tools, disk, () => this.#open(tools, disk, object));
  }

  /** Always uses a new client, because one from an earlier move may have been fenced. */
  async join(tools: CephTools, disk: Disk): Promise<string> {
    await this.unmap(tools, disk);
    const holder = await ensureNoMoveTarget(tools, disk);
    return this.#withUndo(tools, disk, async () => {
      const device = await this.#open(tools, disk, holder.object, holder);
      // Fail if the holder has changed: a member that mapped the disk meanwhile did not see this member's joiner lock.
      if (await hasLock(tools, holder, 'holder')) return device;
      throw new HostError('Unavailable', `joining ${disk.name}: its holder has released it`);
    });
  }

  async unmap(tools: CephTools, disk: Disk): Promise<void> {
    const known = await this.#records.get(keyOf(tools, disk));
    if (known === undefined) return;
    await close(await this.#describe(tools, known), known);
    if (known.lock !== undefined) await releaseLock(tools, known.lock);
    if (known.lock !== undefined && known.isJoined === true) await releaseLock(tools, known.lock, 'joiner');
    await this.#records.remove(keyOf(tools, disk));
  }

  async resize(tools: CephTools, disk: Disk, sizeBytes: number): Promise<void> {
    const device = await this.map(tools, disk, false);
    const known = await this.#records.get(keyOf(tools, disk));
    if (known === undefined)
      throw new HostError('Busy', `resizing ${disk.name}: it was unmapped in the meantime`);
    await clients[known.client].resize(await this.#describe(tools, known), device, sizeBytes);
  }

  /** Marks the disks whose client process has exited. */
  async markSevered(tools: CephTools, disks: readonly Disk[]): Promise<readonly Disk[]> {
    const keys = new Set(await this.#records.list());
    const mark = async (disk: Disk): Promise<Disk> => {
      const key = keyOf(tools, disk);
      const known = keys.has(key) ? await this.#records.get(key) : undefined;
      if (known?.isReady !== true) return disk;
      const isServed = await clients[known.client].isServing(await this.#describe(tools, known));
      return isServed ? disk : { ...disk, isSevered: true };
    };
    // An unreadable record fails only its own disk, when that is attached, and not the whole pool.
    return Promise.all(disks.map((disk) => mark(disk).catch(() => disk)));
  }

  /** Returns the pool's mapped disks that are not in `disks`. */
  async listOthers(tools: CephTools, disks: readonly Disk[]): Promise<readonly Disk[]> {
    const named = new Set(disks.map((disk) => keyOf(tools, disk)));
    const keys = (await this.#records.list()).filter(
      (key) => key.startsWith(`${tools.pool.uid}.`) && !named.has(key),
    );
    return (await Promise.all(keys.map((key) => this.#records.get(key)))).flatMap(
      (record) => record?.disk ?? [],
    );
  }

  async #findServed(tools: CephTools, known: MappingRecord): Promise<string | undefined> {
    const mapping = await this.#describe(tools, known);
    const client = clients[known.client];
    const device = known.isReady === true ? await client.find(mapping) : undefined;
    return device !== undefined && (await client.isServing(mapping)) ? device : undefined;
  }

  /** Makes this member the holder of a joined disk. Returns false if its client has been fenced. */
  async #hold(tools: CephTools, known: MappingRecord, isTakeover: boolean): Promise<boolean> {
    if (known.isJoined !== true || known.lock === undefined) return true;
    if (!(await promoteToLockHolder(tools, known.disk, known.lock, isTakeover))) return false;
    await this.#records.put(keyOf(tools, known.disk), { ...known, isJoined: undefined });
    return true;
  }

  #withUndo(tools: CephTools, disk: Disk, open: () => Promise<string>): Promise<string> {
    return withUndoOnFailure((revert) => {
      revert.add(() =>
        this.unmap(createCephTools(tools.files, tools.pool, AbortSignal.timeout(commandTimeoutMs)), disk),
      );
      return open();
    });
  }

  /** If the lock of a `holder` is given, this member joins the disk instead of holding it. */
  async #open(tools: CephTools, disk: Disk, object: string | undefined, holder?: DiskLock): Promise<string> {
    const key = keyOf(tools, disk);
    const client =
      tools.pool.settings?.ceph?.client ?? ((await hasKernelClient(tools)) ? 'Kernel' : 'Userspace');
    let record: MappingRecord = { disk, client, suffix: `-${randomBytes(4).toString('hex')}` };
    const mapping = await this.#describe(tools, record);
    await this.#records.put(key, record);
    const device = await clients[client].open(mapping);
    if (object !== undefined) {
      const lock = await describeLock(mapping, disk, object, holder);
      record = { ...record, lock, ...(holder && { isJoined: true }) };
      await this.#records.put(key, record);
      await takeLock(mapping, disk, lock, holder === undefined ? 'holder' : 'joiner');
    }
    await this.#records.put(key, { ...record, isReady: true });
    return device;
  }

  async #describe(tools: CephTools, { disk, suffix = '' }: MappingRecord): Promise<Mapping> {
    const place = join(await realpath(this.#directory), `${keyOf(tools, disk)}${suffix}`);
    return { ...tools, image: disk.id, place };
  }
}

async function close(mapping: Mapping, { client, disk }: MappingRecord): Promise<void> {
  const device = await clients[client].find(mapping);
  if (
    device !== undefined &&
    (await mapping.files.run(diskProgram, ['idle', device], mapping.signal, commandTimeoutMs)) !== ''
  )
    throw new HostError('Busy', `unmapping ${disk.name}: ${device} is still mounted`);
  await clients[client].close(mapping, device);
}

/** Returns the mapping's file name. The disk's name is hashed, because it may be too long for a file name. */
function keyOf({ pool }: CephTools, { id }: Disk): string {
  return `${pool.uid}.${sha256Hex(id).slice(0, 24)}`;
}
