import { readFileSync } from 'node:fs';
import { cpus, freemem, networkInterfaces, totalmem } from 'node:os';
import type { UsageSample } from '../../../api/cluster/usage-sample.ts';
import type { DiskSpace } from '../../../api/storage/disk-space.ts';
import type { Clock } from '../../../base/clock.ts';
import { createDeadline } from '../../../base/deadline.ts';
import { raceWithAbort } from '../../../base/race-with-abort.ts';
import { parseNumberAfterKey, parseInterfaces } from '../backend/read-usage.ts';
import type { ReadSpace } from '../../storage/space-reader.ts';
import type { InstanceDriver, InstanceUsage } from '../driver.ts';
import { parseInstanceHostName } from '../../shared/instance-names.ts';
import { computeUsageRates } from './compute-usage-rates.ts';
import { listDiskPaths, selectUsageByMountPoint } from './list-disk-paths.ts';

/** The usage of this host and its instances. Rates cover the interval before `atMs`. */
export interface HostUsage {
  readonly atMs: number;
  readonly windowMs: number;
  readonly host: InstanceUsage & Load;
  /** The running instances, by uid. */
  readonly instances: Readonly<Record<string, MeasuredInstance>>;
}

export type Load = Pick<UsageSample, 'bytesPerSecond' | 'cpuCount' | 'memoryBytes'>;

interface NamedUsage extends InstanceUsage {
  readonly namespace: string;
  readonly name: string;
  readonly type: 'container' | 'virtual-machine';
  /** The disk usage of a container, if its pool measures that. */
  readonly space?: DiskSpace | undefined;
  /** The same for its volumes, by mount point. */
  readonly volumes?: Readonly<Record<string, DiskSpace>>;
}

export type MeasuredInstance = Load & NamedUsage;

interface Reading {
  readonly atMs: number;
  readonly monotonicMs: number;
  readonly host: InstanceUsage;
  readonly instances: ReadonlyMap<string, NamedUsage>;
  /** The results of `listDiskPaths`, by UID. */
  readonly disks: ReadonlyMap<string, ReadonlyMap<string, string>>;
}

const longestLookMs = 10_000;
const freshMs = 5_000; // more frequent requests get the cached result
const window = { shortestMs: 1_000, longestMs: 120_000 };

/** Measures only on request, and keeps only the last reading. */
export class UsageMeter {
  readonly #clock: Clock;
  readonly #driver: Pick<InstanceDriver, 'list' | 'observe' | 'readUsage'>;
  readonly #readSpace: ReadSpace;
  #last: Reading | undefined;
  #answer: { readonly atMs: number; readonly usage: Promise<HostUsage> } | undefined;

  constructor(
    clock: Clock,
    driver: Pick<InstanceDriver, 'list' | 'observe' | 'readUsage'>,
    readSpace: ReadSpace,
  ) {
    this.#clock = clock;
    this.#driver = driver;
    this.#readSpace = readSpace;
  }

  read(): Promise<HostUsage> {
    const nowMs = this.#clock.monotonicMs();
    if (this.#answer !== undefined && nowMs - this.#answer.atMs < freshMs) return this.#answer.usage;
    const usage = this.#measure();
    this.#answer = { atMs: nowMs, usage };
    usage.catch(() => (this.#answer = undefined));
    return usage;
  }

  async #measure(): Promise<HostUsage> {
    const ageMs = this.#clock.monotonicMs() - (this.#last?.monotonicMs ?? -Infinity);
    let before = this.#last;
    if (before === undefined || ageMs > window.longestMs) {
      before = await this.#look();
      await this.#clock.sleep(window.shortestMs);
    }
    const after = (this.#last = await this.#look());
    return compareReadings(
      before,
      after,
      await this.#readSpace([...after.disks.values()].flatMap((paths) => [...paths.values()])),
    );
  }

  async #look(): Promise<Reading> {
    using deadline = createDeadline(this.#clock, longestLookMs, 'measuring the instances');
    const { signal } = deadline;
    const names = await this.#driver.list(signal);
    // An instance that exits meanwhile, or hangs, is omitted.
    const found = await Promise.all(
      names.map((hostName) => raceWithAbort(this.#lookAt(hostName, signal), signal).catch(() => undefined)),
    );
    const running = found.filter((one) => one !== undefined);
    return {
      atMs: this.#clock.now(),
      monotonicMs: this.#clock.monotonicMs(),
      host: readHostUsage(),
      instances: new Map(running.map(([uid, usage]) => [uid, usage])),
      disks: new Map(running.map(([uid, , disks]) => [uid, disks])),
    };
  }

  async #lookAt(
    hostName: string,
    signal: AbortSignal,
  ): Promise<readonly [uid: string, NamedUsage, disks: ReadonlyMap<string, string>] | undefined> {
    const name = parseInstanceHostName(hostName);
    const usage = await this.#driver.readUsage(hostName);
    if (name === undefined || usage === undefined) return undefined;
    const observed = await this.#driver.observe(hostName, signal);
    const type = observed?.spec?.machine === undefined ? 'container' : 'virtual-machine';
    return observed && [observed.uid, { ...usage, ...name, type }, listDiskPaths(observed.runsWith)];
  }
}

function compareReadings(before: Reading, after: Reading, spaces: ReadonlyMap<string, DiskSpace>): HostUsage {
  const windowMs = after.monotonicMs - before.monotonicMs;
  const withLoad = <T extends InstanceUsage>(from: InstanceUsage, to: T): Load & T => {
    const { cpuCount, bytesPerSecond } = computeUsageRates(from, to, {
      atMs: after.atMs,
      seconds: windowMs / 1_000,
    });
    return { ...to, cpuCount, bytesPerSecond };
  };
  const instances = [...after.instances].map(([uid, usage]) => {
    const { '/': space, ...volumes } = selectUsageByMountPoint(after.disks.get(uid) ?? new Map(), spaces);
    return [uid, withLoad(before.instances.get(uid) ?? usage, { ...usage, space, volumes })] as const;
  });
  return {
    atMs: after.atMs,
    windowMs,
    host: withLoad(before.host, after.host),
    instances: Object.fromEntries(instances),
  };
}

/**
 * Returns the host's usage in an instance's format. The kernel serves these files from memory, so no read waits for a disk.
 */
function readHostUsage(): InstanceUsage {
  const read = (name: string): string => readFileSync(`/proc/${name}`, 'utf8');
  const busyMs = cpus().reduce((sum, { times }) => sum + times.user + times.nice + times.sys + times.irq, 0);
  const paging = read('vmstat');
  const bytesOf = (name: string): number => (parseNumberAfterKey(paging, name) ?? 0) * 1_024;
  // Host-side interfaces of instances have no address, and are counted with their instances.
  const addressed = networkInterfaces();
  return {
    cpuSeconds: busyMs / 1_000,
    memoryBytes: totalmem() - freemem(),
    memoryLimitBytes: totalmem(),
    processCount: Number(/\/(\d+)/.exec(read('loadavg'))?.[1] ?? 0),
    disk: { readBytes: bytesOf('pgpgin'), writtenBytes: bytesOf('pgpgout') },
    interfaces: parseInterfaces(read('self/net/dev'), (name) => name in addressed),
  };
}
