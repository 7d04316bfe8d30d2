import type { Clock } from '../../../base/clock.ts';
import { Turns } from '../../../base/turns.ts';
import { hasComeToRest, isFrozen, setFrozen } from '../../cgroup/cgroup-files.ts';

const restCheckMs = 5;
// Who waits for a disk or a network file system may take for ever.
const restPatienceMs = 1_000;

/** One freeze, which all copies share that begin while it lasts. The first of them says how long that is at most. */
interface Moment {
  readonly cgroups: readonly string[];
  readonly cancelTimer: () => void;
  copyCount: number;
}

/** Containers that are frozen for the sake of their files, though nobody wishes them to be. */
export class StillMoments {
  readonly #clock: Clock;
  readonly #moments = new Map<string, Moment>();
  /** Whoever looked while a moment begins or ends would take the container for frozen by wish, and thaw it. */
  readonly #turns = new Turns();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  isFrozenOnRequest(name: string, cgroups: readonly string[]): Promise<boolean> {
    return this.#turns.run(name, async () => !this.#moments.has(name) && isFrozen(cgroups));
  }

  /** From now on it is as somebody wishes, whatever goes on. */
  giveUp(name: string): void {
    this.#moments.get(name)?.cancelTimer();
    this.#moments.delete(name);
  }

  /** See `InstanceDriver`. If we are killed meanwhile, the next look finds it frozen, and that nobody wishes it. */
  async keep(
    name: string,
    cgroups: readonly string[],
    mostMs: number,
    work: () => Promise<void>,
  ): Promise<boolean> {
    const moment = await this.#turns.run(name, () => this.#join(name, cgroups, mostMs));
    if (moment === undefined) return work().then(() => true);
    try {
      const untilMs = this.#clock.monotonicMs() + restPatienceMs;
      while (!(await hasComeToRest(cgroups)) && this.#clock.monotonicMs() < untilMs)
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

  /** Undefined where it is frozen by wish. */
  async #join(name: string, cgroups: readonly string[], mostMs: number): Promise<Moment | undefined> {
    const known = this.#moments.get(name);
    if (known !== undefined) {
      known.copyCount += 1;
      return known;
    }
    if (await isFrozen(cgroups)) return undefined;
    const cancelTimer = this.#clock.after(
      mostMs,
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
    // It may have ended, and its cgroups with it.
    await setFrozen(moment.cgroups, false).catch(() => undefined);
  }
}
