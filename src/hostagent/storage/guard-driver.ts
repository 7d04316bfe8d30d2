import type { Clock } from '../../base/clock.ts';
import { HostError, isHostError } from '../exec/host-error.ts';
import type { PoolRef, StorageDriver } from './driver.ts';

const silenceMs = 10_000;

/** The state of one pool's disk. */
interface Disk {
  /** After a timeout, the disk is not queried again before this time. */
  silentUntilMs: number;
  readonly steps: Set<AbortController>;
}

/**
 * Keeps a hung disk from blocking every worker of this host. The first caller waits for its own timeout, and later callers
 * then fail immediately for a while. Steps that are running on that disk, and may take long, are aborted.
 */
export function withHungDiskGuard(driver: StorageDriver, clock: Clock): StorageDriver {
  const disks = new Map<string, Disk>();

  function diskOf(pool: PoolRef): Disk {
    const disk = disks.get(pool.source) ?? { silentUntilMs: 0, steps: new Set() };
    disks.set(pool.source, disk);
    if (disk.silentUntilMs > clock.monotonicMs()) throw silenceOf(pool);
    return disk;
  }

  async function look<T>(pool: PoolRef, ask: () => Promise<T>): Promise<T> {
    const disk = diskOf(pool);
    const isAfterSilence = disk.silentUntilMs > 0;
    // Only one caller probes the disk again; the others keep failing immediately.
    if (isAfterSilence) disk.silentUntilMs = clock.monotonicMs() + silenceMs;
    try {
      const answer = await ask();
      disk.silentUntilMs = 0;
      return answer;
    } catch (error) {
      if (!isHostError(error, 'Timeout')) {
        disk.silentUntilMs = 0;
        throw error;
      }
      disk.silentUntilMs = clock.monotonicMs() + silenceMs;
      for (const step of disk.steps) step.abort(silenceOf(pool));
      throw silenceOf(pool);
    }
  }

  function begin(pool: PoolRef, signal: AbortSignal): Disposable & { readonly signal: AbortSignal } {
    const { steps } = diskOf(pool);
    const controller = new AbortController();
    steps.add(controller);
    return {
      signal: AbortSignal.any([signal, controller.signal]),
      [Symbol.dispose]: () => steps.delete(controller),
    };
  }

  return {
    name: driver.name,
    defaultSource: (directory, pool) => driver.defaultSource(directory, pool),
    observe: (pool, ...rest) => look(pool, () => driver.observe(pool, ...rest)),
    measure: (pool, signal) => look(pool, () => driver.measure(pool, signal)),
    measureVolume: (...args) => driver.measureVolume(...args),
    async apply(pool, step, signal, report) {
      using work = begin(pool, signal);
      await driver.apply(pool, step, work.signal, report);
    },
    async *send(pool, sending, signal) {
      using work = begin(pool, signal);
      yield* driver.send(pool, sending, work.signal);
    },
    async receive(pool, reception, signal, report) {
      using work = begin(pool, signal);
      await driver.receive(pool, reception, work.signal, report);
    },
    ...(driver.pack === undefined ? {} : { pack: driver.pack }),
    ...(driver.openTracked === undefined ? {} : { openTracked: driver.openTracked }),
    ...(driver.dropBaseline === undefined ? {} : { dropBaseline: driver.dropBaseline }),
    ...(driver.join === undefined ? {} : { join: driver.join }),
    ...(driver.grow === undefined ? {} : { grow: driver.grow }),
    ...(driver.ensureSpace === undefined ? {} : { ensureSpace: driver.ensureSpace }),
  };
}

/** The message never varies, because it is written to the pool's status. */
function silenceOf({ name, source }: PoolRef): HostError {
  return new HostError('Timeout', `checking pool ${name}: the disk at ${source} does not respond`);
}
