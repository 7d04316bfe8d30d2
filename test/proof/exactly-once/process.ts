import { apiError, isApiError } from '../../../src/api/api-error.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import type { Resource } from '../../../src/api/resource.ts';
import type { ClusterApi } from '../../../src/runtime/cluster-api.ts';
import type { MemoryClusterApi } from '../../support/controllers/memory-cluster-api.ts';
import type { FakeClock } from '../../support/fake-clock.ts';
import type { Run } from '../../support/runs/find-overlaps.ts';
import type { Random } from '../random.ts';

/** What all parts of one simulation share. */
export interface Stage {
  readonly clock: FakeClock;
  readonly random: Random;
  readonly store: MemoryClusterApi;
  /** All objects, after each write. */
  readonly history: readonly (readonly KubernetesObject[])[];
  readonly runs: Run[];
  /** No more faults: requests arrive, and caches catch up. */
  isCalm: boolean;
}

/** One life of a musterd. Its cache lags, its requests are slow, lost or late, and it may stand still at any wait. */
export class SimProcess {
  readonly api: ClusterApi;
  isDead = false;
  hangsUntilMs = 0;
  readonly #stage: Stage;
  readonly #isCut: () => boolean;
  #seen: number;

  constructor(stage: Stage, isCut: () => boolean) {
    const { history, random, store } = stage;
    this.#stage = stage;
    this.#isCut = isCut;
    // The first list of an informer may be older than what the process before has seen.
    this.#seen = Math.max(0, history.length - random.between(1, 30));
    const used: Pick<ClusterApi, 'get' | 'list' | 'mergePatch'> = {
      get: (resource, name) => this.#call(() => store.get(resource, name)),
      list: (resource, options) => this.#call(() => store.list(resource, options)),
      mergePatch: (resource, name, patch) => this.#call(() => store.mergePatch(resource, name, patch, {})),
    };
    this.api = used as ClusterApi; // a call of any other method ends the simulation
  }

  cached<T extends KubernetesObject>({ kind }: Resource<T>): readonly T[] {
    return (this.#stage.history[this.#seen] ?? []).filter((object): object is T => object.kind === kind);
  }

  /** Never ends for a process that has died meanwhile. */
  async sleep(ms: number): Promise<void> {
    const { clock } = this.#stage;
    await clock.sleep(ms);
    while (clock.now() < this.hangsUntilMs) await clock.sleep(this.hangsUntilMs - clock.now());
    if (this.isDead) await new Promise(() => undefined);
  }

  async repeat(everyMs: number, work: () => Promise<unknown>): Promise<never> {
    const { history, random } = this.#stage;
    for (;;) {
      await work().catch(ignoreRefusal);
      await this.sleep(everyMs);
      if (!this.#isCut() && (this.#stage.isCalm || random.next() < 0.7)) this.#seen = history.length - 1;
    }
  }

  async #call<T>(request: () => Promise<T>): Promise<T> {
    const { clock, isCalm, random } = this.#stage;
    const isLate = !isCalm && random.next() < 0.03;
    if (this.#isCut() || isLate) {
      // Its sender has given up on it, and it arrives all the same.
      if (!this.#isCut()) clock.after(random.between(0, 60_000), () => void request().catch(ignoreRefusal));
      await this.sleep(3_000);
      throw apiError('ServiceUnavailable', 'no answer');
    }
    const answer = await request();
    await this.sleep(random.between(1, isCalm ? 10 : 1_000));
    return answer;
  }
}

export function ignoreRefusal(error: unknown): void {
  if (!isApiError(error)) throw error;
}
