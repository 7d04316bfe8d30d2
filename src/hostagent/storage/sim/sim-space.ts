import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { Clock } from '../../../base/clock.ts';
import type { PoolRef, PoolUsage } from '../driver.ts';
import { volumesOf } from '../pool-files.ts';

/** A test gives a pool a capacity by writing the number of bytes to this file. Other pools are always empty. */
export const capacityFile = '.capacity';
const freeingMs = 30_000;
const releaseMs = 100;

/** The usage of simulated pools. As on btrfs, a deleted volume keeps its space for a while. */
export class SimSpace {
  readonly #clock: Clock;
  readonly #freeing = new Map<string, { readonly bytes: number; readonly untilMs: number }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  measure(pool: PoolRef): PoolUsage {
    const path = join(pool.source, capacityFile);
    if (!existsSync(path)) return { totalBytes: 2 ** 40, usedBytes: 0 };
    return {
      totalBytes: Number(readFileSync(path, 'utf8')),
      usedBytes: measureFiles(volumesOf(pool)) + this.#readFreeing(pool),
    };
  }

  freeLater(pool: PoolRef, bytes: number): void {
    this.#freeing.set(pool.uid, {
      bytes: bytes + this.#readFreeing(pool),
      untilMs: this.#clock.monotonicMs() + freeingMs,
    });
  }

  async release(pool: PoolRef, signal: AbortSignal): Promise<void> {
    await this.#clock.sleep(releaseMs, signal);
    this.#freeing.delete(pool.uid);
  }

  #readFreeing({ uid }: PoolRef): number {
    const { bytes = 0, untilMs = 0 } = this.#freeing.get(uid) ?? {};
    return this.#clock.monotonicMs() < untilMs ? bytes : 0;
  }
}

export function measureFiles(directory: string): number {
  return readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((one) => one.isFile())
    .reduce((sum, { parentPath, name }) => sum + statSync(join(parentPath, name)).size, 0);
}
