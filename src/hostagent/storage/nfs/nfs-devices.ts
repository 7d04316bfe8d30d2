import { randomUUID } from 'node:crypto';
import { rm } from 'node:fs/promises';
import { HostError, isHostError } from '../../exec/host-error.ts';
import { receiverTagOf } from '../transfer/volume-transfer.ts';
import type {
  BlockDevices,
  Disk,
  DiskListing,
  PoolLifecycleAction,
  CloneOptions,
} from '../block/block-devices.ts';
import { pendingRemovalPrefix, temporaryEntryPrefix } from '../content/tree-entries.ts';
import { exclusiveDiskUsage } from '../disk-usage.ts';
import type { PoolRef } from '../driver.ts';
import { nameReplacementDisk, volumeOrImageOfDisk } from '../mounted/disk-names.ts';
import { decodeName } from './entry-names.ts';
import { createRoot, listEntries, measureExport, mountExport, unmountExport } from './nfs-export.ts';
import { explainLocked, NfsMappings } from './nfs-mappings.ts';
import {
  createNfsTools,
  hasExitCode,
  wholeDiskTimeoutMs,
  type NfsPaths,
  type NfsTools,
} from './nfs-tools.ts';

interface NfsWork extends NfsTools {
  readonly mappings: NfsMappings;
  /** The disks that this process is removing. They look like leftovers, but are not. */
  readonly beingRemoved: Set<string>;
}

/** Each disk is a sparse file on the export. Every member sees it, and NFS locks decide which may map it. */
export function createNfsDevices(
  deps: NfsPaths & Pick<NfsTools, 'files'>,
): BlockDevices & Required<Pick<BlockDevices, 'join'>> {
  const mappings = new NfsMappings(deps.mappingsDirectory);
  const beingRemoved = new Set<string>();
  const on = (pool: PoolRef, signal: AbortSignal): NfsWork => ({
    ...createNfsTools(deps, pool, signal),
    mappings,
    beingRemoved,
  });
  return {
    areClonedAtOnce: () => false,
    list: (pool, signal) => list(on(pool, signal)),
    measure: (pool, signal) => measureExport(on(pool, signal)),
    async measureDisk(pool, { name }, signal) {
      const { access, pathOf } = on(pool, signal);
      return exclusiveDiskUsage(Number.parseInt(await access(['run', 'du', '-sB1', '--', pathOf(name)]), 10));
    },
    apply: (pool, step, signal) => apply(on(pool, signal), step),
    create: (pool, name, sizeBytes, signal) => create(on(pool, signal), name, sizeBytes),
    clone: (pool, from, name, signal, how) => clone(on(pool, signal), from, name, how),
    rename: (pool, disk, name, signal) => rename(on(pool, signal), disk, name),
    resize: (pool, disk, sizeBytes, signal) => mappings.resize(on(pool, signal), disk, sizeBytes),
    remove: (pool, disk, signal) => remove(on(pool, signal), disk),
    map: (pool, disk, { isTakeover }, signal) =>
      mappings.map(on(pool, signal), disk, { role: 'holder', isTakeover }),
    join: (pool, disk, signal) => mappings.map(on(pool, signal), disk, { role: 'joiner', isTakeover: false }),
    unmap: (pool, disk, signal) => mappings.unmap(on(pool, signal), disk),
  };
}

async function list(work: NfsWork): Promise<DiskListing> {
  const names = await listNames(work);
  if (names === undefined) return { disks: [] };
  return {
    mark: work.pool.uid,
    disks: await work.mappings.markSevered(work, names.filter((name) => !isDoomed(name)).map(describeDisk)),
    hasLeftovers: findHalfRemoved(work, names).length > 0 || (await findVanished(work, names)).length > 0,
  };
}

async function apply(work: NfsWork, { action }: PoolLifecycleAction): Promise<void> {
  if (action === 'removeLeftovers') return removeLeftovers(work);
  if (action === 'openPool' || action === 'createPool') {
    await mountExport(work);
    if (action === 'createPool') await createRoot(work);
    return;
  }
  for (const disk of await work.mappings.listOthers(work, [])) await work.mappings.unmap(work, disk);
  const names = action === 'deletePool' ? await listNames(work) : undefined;
  if (names !== undefined) {
    for (const name of names.filter(isDoomed)) await erase(work, name);
    await work.access(['run', 'rmdir', '--', work.root]);
  }
  await unmountExport(work);
  await rm(work.gate, { force: true });
}

async function create(work: NfsWork, name: string, sizeBytes: number): Promise<Disk> {
  await work
    .access(['create', work.pathOf(name), `${sizeBytes}`])
    .catch((error: unknown) => explainExisting(work, name, error));
  return describeDisk(name);
}

async function clone(work: NfsWork, from: Disk, name: string, how?: CloneOptions): Promise<Disk> {
  const disk = await create(work, name, 0);
  if (await work.mappings.copyMapped(work, from, name, how)) return disk;
  await work
    .access(['copy', work.pathOf(from.name), work.pathOf(name)], wholeDiskTimeoutMs)
    .catch((error: unknown) => {
      if (!hasExitCode(error, 'changed')) throw error;
      throw new HostError(
        'Busy',
        `copying ${from.name} in pool ${work.pool.name}: another member wrote to it during the copy, and the NFS server cannot clone files; copy a snapshot of it, or stop its instance`,
      );
    });
  return disk;
}

async function rename(work: NfsWork, disk: Disk, name: string): Promise<void> {
  const volume = volumeOrImageOfDisk(name);
  // Once a disk is named as the volume's replacement, no member may have the old one mapped: its writes would be lost.
  if (name === nameReplacementDisk(volume)) await move(work, describeDisk(volume), volume);
  await move(work, disk, name);
}

/** Renames a disk while holding its NFS locks. Renaming a disk to its own name only checks that it is not locked. */
async function move(work: NfsWork, disk: Disk, name: string): Promise<void> {
  await work
    .access(['rename', work.pathOf(disk.name), work.pathOf(name)])
    .catch((error: unknown) => explainLocked(work, disk, error))
    .catch((error: unknown) => explainExisting(work, name, error));
}

async function remove(work: NfsWork, disk: Disk): Promise<void> {
  // Erase an unfinished disk without renaming it: only this member uses it, and a rename may fail on a full server.
  if (disk.name.startsWith(temporaryEntryPrefix)) return erase(work, disk.name);
  const doomed = doomedPrefixOf(work.pool) + randomUUID();
  work.beingRemoved.add(doomed);
  try {
    await move(work, disk, doomed);
    await erase(work, doomed);
  } finally {
    work.beingRemoved.delete(doomed);
  }
}

/** A file that is being closed on this host stays for a moment under a temporary name. */
const eraseScript =
  'for _ in 1 2 3 4 5; do rm -rf -- "$1" 2>/dev/null && exit; sleep 0.4; done; exec rm -rf -- "$1"';

async function erase({ access, pathOf }: NfsWork, name: string): Promise<void> {
  await access(['run', 'sh', '-c', eraseScript, 'erase', pathOf(name)], wholeDiskTimeoutMs);
}

async function removeLeftovers(work: NfsWork): Promise<void> {
  const names = await listNames(work);
  if (names === undefined) return;
  for (const disk of await findVanished(work, names))
    await work.mappings.unmap(work, disk).catch((error: unknown) => {
      if (!isHostError(error, 'Busy')) throw error;
    });
  for (const name of findHalfRemoved(work, names)) await erase(work, name);
}

async function listNames(work: NfsWork): Promise<readonly string[] | undefined> {
  return (await listEntries(work))?.flatMap((entry) => decodeName(entry) ?? []);
}

function findHalfRemoved({ beingRemoved, pool }: NfsWork, names: readonly string[]): readonly string[] {
  return names.filter((name) => name.startsWith(doomedPrefixOf(pool)) && !beingRemoved.has(name));
}

/** Returns the mapped disks that another member has deleted. Skips unfinished disks, which may be newer than the listing. */
async function findVanished(work: NfsWork, names: readonly string[]): Promise<readonly Disk[]> {
  const others = await work.mappings.listOthers(work, names.map(describeDisk));
  return others.filter(({ name }) => !name.startsWith(temporaryEntryPrefix));
}

function explainExisting({ pool }: NfsWork, name: string, error: unknown): never {
  if (!hasExitCode(error, 'exists')) throw error;
  throw new HostError('InUse', `naming a disk ${name}: pool ${pool.name} already has one`);
}

function describeDisk(name: string): Disk {
  return { name, id: name };
}

function doomedPrefixOf({ member = '' }: PoolRef): string {
  return `${pendingRemovalPrefix}${receiverTagOf(member)}-`;
}

function isDoomed(name: string): boolean {
  return name.startsWith(pendingRemovalPrefix);
}
