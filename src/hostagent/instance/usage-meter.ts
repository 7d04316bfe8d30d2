import type { UsageSample } from '../../api/usage-sample.ts';
import type { Clock } from '../../base/clock.ts';
import { createDeadline } from '../../base/deadline.ts';
import { orAborted } from '../../base/or-aborted.ts';
import { readHostUsage } from '../member/read-host-usage.ts';
import { compareUsage } from './compare-usage.ts';
import type { InstanceDriver, InstanceUsage } from './driver.ts';
import { parseInstanceHostName } from './names.ts';

/** What this host and its instances use. Rates are of the time before `atMs`. */
export interface HostUsage {
  readonly atMs: number;
  readonly windowMs: number;
  readonly host: InstanceUsage & Load;
  /** By uid; those that run. */
  readonly instances: Readonly<Record<string, MeasuredInstance>>;
}

export type Load = Pick<UsageSample, 'bytesPerSecond' | 'cpuCount' | 'memoryBytes'>;

interface NamedUsage extends InstanceUsage {
  readonly namespace: string;
  readonly name: string;
  readonly type: 'container' | 'virtual-machine';
}

export type MeasuredInstance = Load & NamedUsage;

interface Reading {
  readonly atMs: number;
  readonly monotonicMs: number;
  readonly host: InstanceUsage;
  readonly instances: ReadonlyMap<string, NamedUsage>;
}

const longestLookMs = 10_000;
const freshMs = 5_000; // whoever asks more often is told the same
const window = { shortestMs: 1_000, longestMs: 120_000 };

/** Looks only when somebody asks, and keeps no more than the last reading. */
export class UsageMeter {
  readonly #clock: Clock;
  readonly #driver: Pick<InstanceDriver, 'list' | 'observe' | 'readUsage'>;
  #last: Reading | undefined;
  #answer: { readonly atMs: number; readonly usage: Promise<HostUsage> } | undefined;

  constructor(clock: Clock, driver: Pick<InstanceDriver, 'list' | 'observe' | 'readUsage'>) {
    this.#clock = clock;
    this.#driver = driver;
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
    this.#last = await this.#look();
    return compareReadings(before, this.#last);
  }

  async #look(): Promise<Reading> {
    using deadline = createDeadline(this.#clock, longestLookMs, 'measuring the instances');
    const { signal } = deadline;
    const names = await this.#driver.list(signal);
    // One that ends meanwhile, or hangs, is left out.
    const found = await Promise.all(
      names.map((hostName) => orAborted(this.#lookAt(hostName, signal), signal).catch(() => undefined)),
    );
    return {
      atMs: this.#clock.now(),
      monotonicMs: this.#clock.monotonicMs(),
      host: readHostUsage(),
      instances: new Map(found.filter((one) => one !== undefined)),
    };
  }

  async #lookAt(
    hostName: string,
    signal: AbortSignal,
  ): Promise<readonly [uid: string, NamedUsage] | undefined> {
    const name = parseInstanceHostName(hostName);
    const usage = await this.#driver.readUsage(hostName);
    if (name === undefined || usage === undefined) return undefined;
    const observed = await this.#driver.observe(hostName, signal);
    const type = observed?.spec?.machine === undefined ? 'container' : 'virtual-machine';
    return observed && [observed.uid, { ...usage, ...name, type }];
  }
}

function compareReadings(before: Reading, after: Reading): HostUsage {
  const windowMs = after.monotonicMs - before.monotonicMs;
  const withLoad = <T extends InstanceUsage>(from: InstanceUsage, to: T): Load & T => {
    const { cpuCount, bytesPerSecond } = compareUsage(from, to, {
      atMs: after.atMs,
      seconds: windowMs / 1_000,
    });
    return { ...to, cpuCount, bytesPerSecond };
  };
  const instances = [...after.instances].map(
    ([uid, usage]) => [uid, withLoad(before.instances.get(uid) ?? usage, usage)] as const,
  );
  return {
    ...{ atMs: after.atMs, windowMs },
    host: withLoad(before.host, after.host),
    instances: Object.fromEntries(instances),
  };
}
