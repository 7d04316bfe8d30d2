import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { HostError } from '../../exec/host-error.ts';
import { describeEntries, nameSnapshot } from '../content/tree-entries.ts';
import type { PoolObservation, PoolRef, StorageDriver, StorageStep, VolumeOrigin } from '../driver.ts';

const markFile = '.uid';
/** While a test keeps this file in the pool, no transfer into it completes. */
const stallFile = '.stalled';

/**
 * A pool shared by simulated members whose data directories are siblings. Each volume and snapshot is a file,
 * which holds the name of the member that has attached it.
 */
export function createSimSharedDriver(): StorageDriver {
  return {
    name: 'ceph',
    defaultSource: (directory, pool) => join(directory, '..', '..', 'shared', pool),
    observe: (pool) => Promise.resolve(pool).then(observe),
    measure: () => Promise.resolve({ totalBytes: 2 ** 40, usedBytes: 0 }),
    async apply(pool, step, signal) {
      await Promise.resolve();
      signal.throwIfAborted();
      applyStep(pool, step);
    },
    async *send(pool, { volume, call }) {
      await Promise.resolve();
      if (call.kind !== 'offer') return;
      requireFree(pool, volume);
      const snapshots = observe(pool).snapshots.filter((one) => one.volume === volume);
      yield Buffer.from(JSON.stringify({ snapshots: snapshots.map(({ snapshot }) => snapshot) }));
    },
    async receive(pool, { volume, source, offer, isChanging }, signal) {
      await Array.fromAsync(source({ kind: 'index', isChanging }, signal));
      const names = offer.snapshots.map((snapshot) => nameSnapshot({ volume, snapshot }));
      for (const name of isChanging ? names : [...names, volume]) writeFileSync(join(pool.source, name), '');
      if (read(pool, stallFile) !== undefined)
        throw new HostError('Unavailable', `receiving ${volume}: the pool is stalled`);
    },
  };
}

function observe(pool: PoolRef): PoolObservation {
  const exists = read(pool, markFile) === pool.uid;
  const { volumes, ...others } = describeEntries(exists ? readdirSync(pool.source) : []);
  const describe = (name: string) => ({
    name,
    rootfs: join(pool.source, name, 'rootfs'),
    ...(read(pool, name) === pool.member ? {} : { isDetached: true as const }),
  });
  return { exists, ...others, volumes: volumes.map(describe), hasLeftovers: false };
}

function applyStep(pool: PoolRef, step: StorageStep): void {
  const at = (name: string): string => join(pool.source, name);
  switch (step.action) {
    case 'createPool':
      createPool(pool);
      return;
    case 'deletePool':
      deletePool(pool);
      return;
    case 'createVolume':
      create(pool, step.volume.name, step.volume.from);
      return;
    case 'createSnapshot':
      create(pool, nameSnapshot(step), { kind: 'volume', volume: step.volume });
      return;
    case 'restoreSnapshot':
      create(pool, step.volume, { ...step, kind: 'snapshot' });
      return;
    case 'rebuildVolume':
      create(pool, step.volume, step.from);
      return;
    case 'attachVolume':
      if (step.isTakeover !== true) requireFree(pool, step.name);
      writeFileSync(at(step.name), pool.member ?? '');
      return;
    case 'detachVolume':
      if (read(pool, step.name) === pool.member) writeFileSync(at(step.name), '');
      return;
    case 'renameVolume':
      listOwn(pool, step.volume).forEach((name) =>
        renameSync(at(name), at(name.replace(step.volume, step.to))),
      );
      return;
    case 'deleteVolume':
      // Locks are not checked, so that a test detects a wrong deletion by the cluster.
      listOwn(pool, step.name).forEach((name) => rmSync(at(name)));
      return;
    case 'deleteSnapshot':
      rmSync(at(nameSnapshot(step)), { force: true });
      return;
    case 'closePool':
    case 'deleteImage':
    case 'growDisk':
    case 'limitVolume':
    case 'openPool':
    case 'removeLeftovers':
  }
}

function createPool(pool: PoolRef): void {
  if ((read(pool, markFile) ?? pool.uid) !== pool.uid)
    throw new HostError('InUse', `creating pool ${pool.name}: ${pool.source} belongs to another pool`);
  mkdirSync(pool.source, { recursive: true });
  writeFileSync(join(pool.source, markFile), pool.uid);
}

function deletePool(pool: PoolRef): void {
  const { exists, volumes } = observe(pool);
  if (volumes.length > 0) throw new HostError('InUse', `deleting pool ${pool.name}: it still has volumes`);
  if (exists) rmSync(pool.source, { recursive: true });
}

function create(pool: PoolRef, name: string, from: VolumeOrigin): void {
  if (!existsSync(locate(pool, from)))
    throw new HostError('NotFound', `creating ${name}: there is no such ${from.kind}`);
  writeFileSync(join(pool.source, name), '', { flag: 'a' });
}

function locate({ source }: PoolRef, from: VolumeOrigin): string {
  if (from.kind === 'image') return from.image.path;
  return from.kind === 'nothing'
    ? source
    : join(source, from.kind === 'volume' ? from.volume : nameSnapshot(from));
}

function requireFree(pool: PoolRef, name: string): void {
  const holder = read(pool, name);
  if (holder === undefined)
    throw new HostError('NotFound', `attaching ${name}: it is not in pool ${pool.name}`);
  if (holder !== '' && holder !== pool.member)
    throw new HostError('InUse', `attaching ${name}: member ${holder} has it`);
}

function listOwn({ source }: PoolRef, volume: string): readonly string[] {
  return readdirSync(source).filter((name) => name.split('@')[0] === volume);
}

function read({ source }: PoolRef, name: string): string | undefined {
  return existsSync(join(source, name)) ? readFileSync(join(source, name), 'utf8') : undefined;
}
