import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join, dirname, relative } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { gzipSync, gunzipSync } from 'node:zlib';
import { isSharedDriver } from '../../../api/storage/is-shared-driver.ts';
import type { Clock } from '../../../base/clock.ts';
import { packTexts, parseTar } from '../../../base/tar/plain-files.ts';
import { HostError } from '../../exec/host-error.ts';
import type {
  CrossClusterSnapshotSource,
  ReceiveVolumeRequest,
  VolumeSource,
} from '../transfer/volume-transfer.ts';
import { classifyPoolEntries, nameSnapshot } from '../content/tree-entries.ts';
import {
  type PoolObservation,
  type PoolRef,
  type StorageDriver,
  type StorageStep,
  type VolumeOrigin,
  type VolumeImage,
  type VolumeSpec,
  noWriters,
} from '../driver.ts';
import { volumesOf } from '../pool-files.ts';
import { poolUidFile } from './migrate-sim-pools.ts';
import { SimSpace, measureFiles } from './sim-space.ts';

/** The file in a volume of a shared pool that names the member which has attached the volume. */
const holderFile = 'holder';
/** While a test keeps this file in the pool, no transfer into it completes. */
const stallFile = '.stalled';
/**
 * The duration of a simulated copy. It is about as long as unpacking a small image takes, so that a cancellation can
 * happen midway.
 */
const copyMs = 30;

export type SimStorageDriver = Required<Pick<StorageDriver, 'pack'>> & StorageDriver;

/** The content of a simulated volume or snapshot: a few small text files, by their paths. */
type SimFiles = ReadonlyMap<string, string>;

/**
 * Simulated pools, with the layout of a `dir` pool. Each change is synchronous, and therefore atomic. A shared pool is seen by
 * the members whose data directories are siblings.
 */
export function createSimStorageDriver(name: StorageDriver['name'], clock: Clock): SimStorageDriver {
  const isShared = isSharedDriver(name);
  const space = new SimSpace(clock);
  return {
    name,
    defaultSource: (directory, pool) => join(directory, isShared ? '../../shared' : '.', pool),
    observe: (pool) => Promise.try(observe, pool, isShared),
    measure: (pool) => Promise.try(() => space.measure(pool)),
    measureVolume: (pool, volume) => Promise.try(measureEntries, pool, volume),
    async apply(pool, step, signal) {
      await Promise.resolve();
      signal.throwIfAborted();
      if (!['closePool', 'createPool', 'deletePool', 'openPool'].includes(step.action)) requirePool(pool);
      if (step.action === 'createVolume' && !has(pool, step.volume.name)) await clock.sleep(copyMs, signal);
      if (step.action === 'releaseSpace') await space.release(pool, signal);
      if (step.action === 'deleteVolume') space.freeLater(pool, measureEntries(pool, step.name));
      if (step.action === 'createSnapshot')
        await (step.writers ?? noWriters).pause(() => createSnapshot(pool, step, signal), { isAtomic: true });
      else if (step.action === 'createVolume') await createVolume(pool, step.volume, signal);
      else applyStep(pool, step, isShared);
    },
    async pack(pool, snapshot, _signal, packing = 'gzip') {
      const archive = packFiles(readFiles(find(pool, nameSnapshot(snapshot))));
      return Promise.resolve(
        Readable.from([packing === 'gzip' ? gzipSync(archive) : archive], { objectMode: false }),
      );
    },
    async *send(pool, { volume, call }, signal) {
      if (call.kind === 'end') return;
      if (call.kind === 'offer') {
        requireFree(pool, volume);
        const snapshots = listEntries(pool, volume).flatMap((entry) => entry.split('@').slice(1));
        yield Buffer.from(JSON.stringify({ snapshots }));
        return;
      }
      const { snapshot } = call;
      const files = readFiles(
        find(pool, snapshot === undefined ? volume : nameSnapshot({ volume, snapshot })),
      );
      await clock.sleep(copyMs, signal);
      yield packFiles(files);
    },
    receive,
  };
}

function observe(pool: PoolRef, isShared: boolean): PoolObservation {
  const exists = readText(pool.source, poolUidFile) === pool.uid;
  const { volumes, ...others } = classifyPoolEntries(exists ? readdirSync(volumesOf(pool)).toSorted() : []);
  const describe = (name: string): PoolObservation['volumes'][number] => ({
    name,
    rootfs: join(at(pool, name), 'rootfs'),
    ...(isShared && readText(at(pool, name), holderFile) !== pool.member && { isDetached: true }),
  });
  return { exists, ...others, volumes: volumes.map(describe), hasLeftovers: false };
}

function applyStep(pool: PoolRef, step: StorageStep, isShared: boolean): void {
  if ('keepAs' in step && step.keepAs !== undefined && !has(pool, step.keepAs))
    writeFiles(at(pool, step.keepAs), readFiles(find(pool, step.volume)));
  // oxlint-disable-next-line typescript/switch-exhaustiveness-check -- the other steps have nothing to simulate
  switch (step.action) {
    case 'createPool':
      createPool(pool);
      return;
    case 'deletePool':
      deletePool(pool);
      return;
    case 'restoreSnapshot':
      writeFiles(at(pool, step.volume), readFiles(find(pool, nameSnapshot(step))));
      return;
    case 'rebuildVolume':
      writeFiles(at(pool, step.volume), readOrigin(pool, step.from));
      return;
    case 'attachVolume':
      if (!isShared) return;
      if (step.isTakeover !== true) requireFree(pool, step.name);
      writeFileSync(join(find(pool, step.name), holderFile), pool.member ?? '');
      return;
    case 'detachVolume':
      if (readText(at(pool, step.name), holderFile) === pool.member)
        rmSync(join(at(pool, step.name), holderFile), { force: true });
      return;
    case 'renameVolume':
      if (has(pool, step.to)) return;
      find(pool, step.volume);
      for (const entry of step.leavesSnapshots === true ? [step.volume] : listEntries(pool, step.volume))
        renameSync(at(pool, entry), at(pool, entry.replace(step.volume, step.to)));
      return;
    case 'deleteVolume':
      // Locks are not checked, so that a test detects a wrong deletion by the cluster.
      remove(pool, listEntries(pool, step.name));
      return;
    case 'deleteSnapshot':
      remove(pool, [nameSnapshot(step)]);
  }
}

async function createVolume(pool: PoolRef, { name, from }: VolumeSpec, signal: AbortSignal): Promise<void> {
  if (!has(pool, name)) writeFiles(at(pool, name), await readOther(pool, from, signal));
}

async function createSnapshot(
  pool: PoolRef,
  step: Extract<StorageStep, { action: 'createSnapshot' }>,
  signal: AbortSignal,
): Promise<void> {
  if (has(pool, nameSnapshot(step))) return;
  const own = readFiles(find(pool, step.volume));
  writeFiles(
    at(pool, nameSnapshot(step)),
    step.from === undefined ? own : await readOther(pool, step.from, signal),
  );
}

async function receive(pool: PoolRef, reception: ReceiveVolumeRequest, signal: AbortSignal): Promise<void> {
  const { volume, source, offer, isChanging, isLeftOut = false } = reception;
  requirePool(pool);
  const wanted = new Map(offer.snapshots.map((snapshot) => [nameSnapshot({ volume, snapshot }), snapshot]));
  remove(
    pool,
    listEntries(pool, volume).filter((entry) => entry !== volume && !wanted.has(entry)),
  );
  for (const [entry, snapshot] of wanted)
    writeFiles(at(pool, entry), await fetchFiles(source, snapshot, signal));
  const files = isLeftOut ? new Map<string, string>() : await fetchFiles(source, undefined, signal);
  if (!isChanging) writeFiles(at(pool, volume), files);
  if (readText(pool.source, stallFile) !== undefined)
    throw new HostError('Unavailable', `receiving ${volume}: the pool is stalled`);
}

async function fetchFiles(
  source: VolumeSource,
  snapshot: string | undefined,
  signal: AbortSignal,
): Promise<SimFiles> {
  return unpackFiles(
    await buffer(source({ kind: 'files', snapshot, isChanging: false, isInPlace: false }, signal)),
  );
}

async function readOther(
  pool: PoolRef,
  from: CrossClusterSnapshotSource | VolumeOrigin,
  signal: AbortSignal,
): Promise<SimFiles> {
  if (from.kind === 'image' && from.image.stream !== undefined)
    return unpackFiles(await buffer(from.image.stream.open(signal)));
  return from.kind === 'foreign' ? fetchFiles(from.source, undefined, signal) : readOrigin(pool, from);
}

function readOrigin(pool: PoolRef, from: VolumeOrigin): SimFiles {
  if (from.kind === 'image') return readImage(from.image);
  if (from.kind === 'nothing') return new Map();
  return readFiles(find(pool, from.kind === 'volume' ? from.volume : nameSnapshot(from)));
}

function createPool(pool: PoolRef): void {
  if ((readText(pool.source, poolUidFile) ?? pool.uid) !== pool.uid)
    throw new HostError('InUse', `creating pool ${pool.name}: ${pool.source} belongs to another pool`);
  mkdirSync(volumesOf(pool), { recursive: true });
  writeFileSync(join(pool.source, poolUidFile), pool.uid);
}

function deletePool(pool: PoolRef): void {
  const { exists, volumes, snapshots } = observe(pool, false);
  if (volumes.length + snapshots.length > 0)
    throw new HostError('InUse', `deleting pool ${pool.name}: it still has volumes`);
  if (exists) rmSync(pool.source, { recursive: true });
}

function requirePool({ name, uid, source }: PoolRef): void {
  if (readText(source, poolUidFile) !== uid)
    throw new HostError('NotFound', `looking for pool ${name}: it is not at ${source}`);
}

function requireFree(pool: PoolRef, volume: string): void {
  const holder = readText(find(pool, volume), holderFile);
  if (holder !== undefined && holder !== pool.member)
    throw new HostError('InUse', `attaching ${volume}: member ${holder} has it`);
}

function at(pool: PoolRef, entry: string): string {
  return join(volumesOf(pool), entry);
}

function has(pool: PoolRef, entry: string): boolean {
  return existsSync(at(pool, entry));
}

function find(pool: PoolRef, entry: string): string {
  if (has(pool, entry)) return at(pool, entry);
  throw new HostError('NotFound', `looking for ${entry}: it is not in pool ${pool.name}`);
}

/** Returns the volume and its snapshots. */
function listEntries(pool: PoolRef, volume: string): readonly string[] {
  return readdirSync(volumesOf(pool))
    .filter((entry) => entry.split('@')[0] === volume)
    .toSorted();
}

function measureEntries(pool: PoolRef, volume: string): number {
  return listEntries(pool, volume).reduce((sum, entry) => sum + measureFiles(at(pool, entry)), 0);
}

function remove(pool: PoolRef, entries: readonly string[]): void {
  for (const entry of entries) rmSync(at(pool, entry), { recursive: true, force: true });
}

function readText(directory: string, name: string): string | undefined {
  return existsSync(join(directory, name)) ? readFileSync(join(directory, name), 'utf8') : undefined;
}

function readFiles(entry: string): SimFiles {
  const rootfs = join(entry, 'rootfs');
  const files = readdirSync(rootfs, { recursive: true, withFileTypes: true })
    .filter((one) => one.isFile())
    .map(({ parentPath, name }) => join(parentPath, name));
  return new Map(files.toSorted().map((file) => [relative(rootfs, file), readFileSync(file, 'utf8')]));
}

/** Creates the entry, or replaces its content. */
function writeFiles(entry: string, files: SimFiles): void {
  const rootfs = join(entry, 'rootfs');
  rmSync(rootfs, { recursive: true, force: true });
  mkdirSync(rootfs, { recursive: true });
  for (const [name, text] of files) {
    mkdirSync(dirname(join(rootfs, name)), { recursive: true });
    writeFileSync(join(rootfs, name), text);
  }
}

function packFiles(files: SimFiles): Buffer {
  return packTexts(files, 0);
}

export function unpackFiles(archive: Buffer): SimFiles {
  // A member of release 0.3 sends an empty archive.
  if (archive.length === 0) return new Map();
  return new Map(Array.from(parseTar(archive), ([name, bytes]) => [name, bytes.toString()]));
}

/** Reads an archive that a simulated pool has packed. A real system image gives an empty volume, because nothing runs it. */
function readImage({ path, compression, isBare }: VolumeImage): SimFiles {
  if (!existsSync(path)) throw new HostError('NotFound', 'creating a volume: there is no such image');
  if (isBare !== true || (compression !== 'gzip' && compression !== 'none')) return new Map();
  return unpackFiles(compression === 'gzip' ? gunzipSync(readFileSync(path)) : readFileSync(path));
}
