import { existsSync } from 'node:fs';
import { mkdir, rm, statfs } from 'node:fs/promises';
import path from 'node:path';
import type { Clock } from '../../../base/clock.ts';
import { HostError } from '../../exec/host-error.ts';
import type { SimPool, SimStore } from '../../sim/sim-state.ts';
import type {
  PoolObservation,
  PoolRef,
  SnapshotRef,
  StorageDriver,
  StorageStep,
  VolumeOrigin,
  VolumeSpec,
} from '../driver.ts';

const unpackMs = 30;

/** Simulated pools: volumes exist and can be counted, but contain nothing. */
export function createSimStorageDriver(
  name: StorageDriver['name'],
  store: SimStore,
  clock: Clock,
): StorageDriver {
  return {
    name,
    defaultSource: (directory, pool) => path.join(directory, pool),
    observe: ({ source }) => Promise.resolve(observe(store.host.pools.get(source))),
    async measure({ source }) {
      const { bsize, blocks, bfree } = await statfs(source);
      return { totalBytes: blocks * bsize, usedBytes: (blocks - bfree) * bsize };
    },
    async *send(ref, { volume, call }, signal) {
      const pool = requirePool(store, ref);
      if (call.kind === 'end') return;
      requireOrigin(pool, { kind: 'volume', volume });
      if (call.kind === 'offer') {
        const snapshots = observe(pool).snapshots.filter((one) => one.volume === volume);
        yield Buffer.from(JSON.stringify({ snapshots: snapshots.map(({ snapshot }) => snapshot) }));
      } else await clock.sleep(unpackMs, signal);
    },
    async receive(ref, { volume, source, offer, isChanging }, signal) {
      const pool = requirePool(store, ref);
      await Array.fromAsync(source({ kind: 'index', isChanging }, signal));
      await store.change(() => {
        retainSnapshots(pool, (entry) => !entry.startsWith(`${volume}@`));
        pool.snapshots.push(...offer.snapshots.map((snapshot) => nameOf({ volume, snapshot })));
        if (!isChanging) pool.volumes[volume] = rootfsOf(ref, volume);
      });
    },
    async apply(pool, step, signal) {
      signal.throwIfAborted();
      await applyStep({ store, clock }, pool, step, signal);
    },
  };
}

function observe(pool: SimPool | undefined): PoolObservation {
  const { volumes = {}, snapshots = [] } = pool ?? {};
  return {
    exists: pool !== undefined,
    volumes: Object.entries(volumes).map(([name, rootfs]) => ({ name, rootfs })),
    snapshots: snapshots.map((entry) => {
      const [volume = '', snapshot = ''] = entry.split('@');
      return { volume, snapshot };
    }),
    images: [],
    hasLeftovers: false,
  };
}

interface Tools {
  readonly store: SimStore;
  readonly clock: Clock;
}

async function applyStep(
  { store, clock }: Tools,
  ref: PoolRef,
  step: StorageStep,
  signal: AbortSignal,
): Promise<void> {
  if (step.action === 'createPool') {
    await createPool(store, ref);
    return;
  }
  if (step.action === 'deletePool' && !store.host.pools.has(ref.source)) return;
  const pool = requirePool(store, ref);
  switch (step.action) {
    case 'deletePool':
      await deletePool(store, pool, ref);
      return;
    case 'createVolume':
      await createVolume({ store, clock }, pool, ref, step.volume, signal);
      return;
    case 'rebuildVolume':
      requireOrigin(pool, step.from);
      return;
    case 'renameVolume':
      await renameVolume(store, ref, step);
      return;
    case 'deleteVolume':
      await store.change(() => {
        Reflect.deleteProperty(pool.volumes, step.name);
        retainSnapshots(pool, (entry) => !entry.startsWith(`${step.name}@`));
      });
      return;
    case 'createSnapshot':
      requireOrigin(pool, { kind: 'volume', volume: step.volume });
      await store.change(() => {
        if (!pool.snapshots.includes(nameOf(step))) pool.snapshots.push(nameOf(step));
      });
      return;
    case 'deleteSnapshot':
      await store.change(() => {
        retainSnapshots(pool, (entry) => entry !== nameOf(step));
      });
      return;
    case 'restoreSnapshot':
      requireOrigin(pool, { kind: 'snapshot', volume: step.volume, snapshot: step.snapshot });
      await store.change(() => {
        pool.volumes[step.volume] ??= rootfsOf(ref, step.volume);
      });
      return;
    case 'attachVolume':
    case 'closePool':
    case 'detachVolume':
    case 'deleteImage':
    case 'growDisk':
    case 'limitVolume':
    case 'openPool':
    case 'removeLeftovers':
      return;
  }
}

function requirePool(store: SimStore, { name, source }: PoolRef): SimPool {
  const pool = store.host.pools.get(source);
  if (pool === undefined) throw new HostError('NotFound', `looking for pool ${name}: it is not at ${source}`);
  return pool;
}

async function renameVolume(
  store: SimStore,
  ref: PoolRef,
  { volume, to }: Extract<StorageStep, { action: 'renameVolume' }>,
): Promise<void> {
  const pool = requirePool(store, ref);
  if (pool.volumes[to] !== undefined) return;
  requireOrigin(pool, { kind: 'volume', volume });
  await store.change(() => {
    Reflect.deleteProperty(pool.volumes, volume);
    pool.volumes[to] = rootfsOf(ref, to);
    const renamed = pool.snapshots.map((entry) =>
      entry.startsWith(`${volume}@`) ? to + entry.slice(volume.length) : entry,
    );
    pool.snapshots.splice(0, Infinity, ...renamed);
  });
}

async function createPool(store: SimStore, { name, uid, source }: PoolRef): Promise<void> {
  const pool = store.host.pools.get(source);
  if (pool !== undefined && pool.uid !== uid) {
    throw new HostError('InUse', `creating pool ${name}: ${source} belongs to pool ${pool.name}`);
  }
  await mkdir(source, { recursive: true });
  if (pool === undefined) {
    await store.change(({ pools }) => pools.set(source, { name, uid, volumes: {}, snapshots: [] }));
  }
}

async function deletePool(store: SimStore, pool: SimPool, { source }: PoolRef): Promise<void> {
  if (Object.keys(pool.volumes).length + pool.snapshots.length > 0) {
    throw new HostError('InUse', `deleting pool ${pool.name}: it still has volumes`);
  }
  await store.change(({ pools }) => pools.delete(source));
  await rm(source, { recursive: true, force: true });
}

async function createVolume(
  { store, clock }: Tools,
  pool: SimPool,
  ref: PoolRef,
  { name, from }: VolumeSpec,
  signal: AbortSignal,
): Promise<void> {
  if (pool.volumes[name] !== undefined) return;
  requireOrigin(pool, from);
  // Takes about as long as unpacking a small image, so that a cancellation can happen midway.
  await clock.sleep(unpackMs, signal);
  await store.change(() => {
    pool.volumes[name] = rootfsOf(ref, name);
  });
}

function requireOrigin(pool: SimPool, from: VolumeOrigin): void {
  if (!hasOrigin(pool, from))
    throw new HostError('NotFound', `creating a volume: there is no such ${from.kind}`);
}

function hasOrigin({ snapshots, volumes }: SimPool, from: VolumeOrigin): boolean {
  switch (from.kind) {
    case 'image':
      return existsSync(from.image.path);
    case 'nothing':
      return true;
    case 'snapshot':
      return snapshots.includes(nameOf(from));
    case 'volume':
      return volumes[from.volume] !== undefined;
  }
}

function retainSnapshots(pool: SimPool, isKept: (entry: string) => boolean): void {
  pool.snapshots.splice(0, Infinity, ...pool.snapshots.filter(isKept));
}

function nameOf({ volume, snapshot }: SnapshotRef): string {
  return `${volume}@${snapshot}`;
}

function rootfsOf({ source }: PoolRef, volume: string): string {
  return path.join(source, volume, 'rootfs');
}
