import type { Clock } from '../../../base/clock.ts';
import { KeyedMutex } from '../../../base/keyed-mutex.ts';
import { isFreezeComplete, isFrozen, setFrozen } from '../../cgroup/cgroup-files.ts';

const restCheckMs = 5;
// The wait is limited, because a process that is blocked on a disk or a network file system may never freeze.
const restTimeoutMs = 1_000;

/** A temporary freeze of a container, shared by all disk copies that begin while it lasts. The first copy sets its time limit. */
interface Moment {
  readonly cgroups: readonly string[];
  readonly cancelTimer: () => void;
  copyCount: number;
}

/** Tracks the containers that are frozen temporarily to copy their files, rather than on a user's request. */
export class TemporaryFreezes {
  readonly #clock: Clock;
  readonly #moments = new Map<string, Moment>();
  /**
   * Serializes access. A concurrent observation would mistake a temporary freeze for a requested one, and thaw the container.
   */
  readonly #turns = new KeyedMutex();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  isFrozenOnRequest(name: string, cgroups: readonly string[]): Promise<boolean> {
    return this.#turns.run(name, async () => !this.#moments.has(name) && isFrozen(cgroups));
  }

  /** Stops tracking the temporary freeze, so that an explicit freeze or thaw takes precedence over running copies. */
  giveUp(name: string): void {
    this.#moments.get(name)?.cancelTimer();
    this.#moments.delete(name);
  }

  /** See `InstanceDriver.whileQuiesced`. If musterd is killed meanwhile, the next reconcile thaws the container. */
  async keep(
    name: string,
    cgroups: readonly string[],
    maxMs: number,
    work: () => Promise<void>,
  ): Promise<boolean> {
    const moment = await this.#turns.run(name, () => this.#join(name, cgroups, maxMs));
    // A container that was frozen on request may be thawed on request.
    if (moment === undefined) return work().then(() => isFrozen(cgroups).catch(() => false));
    try {
      const untilMs = this.#clock.monotonicMs() + restTimeoutMs;
      while (!(await isFreezeComplete(cgroups)) && this.#clock.monotonicMs() < untilMs)
        await this.#clock.sleep(restCheckMs);
      await work();
      return this.#moments.get(name) === moment;
    } finally {
      await this.#turns.run(name, async () => {
        moment.copyCount -= 1;
        if (moment.copyCount === 0) await this.#end(name, moment);
      });
    }
  }

  /** Returns undefined if the container is already frozen on request. */
  async #join(name: string, cgroups: readonly string[], maxMs: number): Promise<Moment | undefined> {
    const known = this.#moments.get(name);
    if (known !== undefined) {
      known.copyCount += 1;
      return known;
    }
    if (await isFrozen(cgroups)) return undefined;
    const cancelTimer = this.#clock.after(
      maxMs,
      () => void this.#turns.run(name, () => this.#end(name, moment)),
    );
    const moment: Moment = { cgroups, cancelTimer, copyCount: 1 };
    this.#moments.set(name, moment);
    await setFrozen(cgroups, true).catch(async (error: unknown) => {
      await this.#end(name, moment);
      throw error;
    });
    return moment;
  }

  async #end(name: string, moment: Moment): Promise<void> {
    if (this.#moments.get(name) !== moment) return;
    this.giveUp(name);
    // The container may have exited, which removes its cgroups.
    await setFrozen(moment.cgroups, false).catch(() => undefined);
  }
}
