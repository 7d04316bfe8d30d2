import type { UsageSample } from '../../../api/cluster/usage-sample.ts';
import { computeUsageRates } from './compute-usage-rates.ts';
import type { HostUsage } from './usage-meter.ts';

export const sampleEveryMs = 60_000;
const keptCount = 60;

interface Round {
  readonly host: UsageSample;
  readonly instances: ReadonlyMap<string, UsageSample>;
}

/** The last hour of usage of this host and its instances, in memory only. Use Prometheus for a longer history. */
export class UsageHistory {
  readonly #rounds: Round[] = [];
  #last: HostUsage | undefined;

  add(usage: HostUsage): void {
    const before = this.#last;
    this.#last = usage;
    // No rate can be computed if the clock was set back.
    if (before === undefined || usage.atMs <= before.atMs) return;
    const span = { atMs: usage.atMs, seconds: (usage.atMs - before.atMs) / 1_000 };
    const instances = Object.entries(usage.instances).map(
      ([uid, after]) => [uid, computeUsageRates(before.instances[uid], after, span)] as const,
    );
    this.#rounds.push({
      host: computeUsageRates(before.host, usage.host, span),
      instances: new Map(instances),
    });
    if (this.#rounds.length > keptCount) this.#rounds.shift();
  }

  ofHost(): readonly UsageSample[] {
    return this.#rounds.map(({ host }) => host);
  }

  /** Omits the minutes in which the instance did not run here. */
  ofInstance(uid: string): readonly UsageSample[] {
    return this.#rounds.flatMap(({ instances }) => instances.get(uid) ?? []);
  }
}
