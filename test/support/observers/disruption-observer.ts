import type { Instance } from '../../../src/api/generated/instance.ts';
import { instances } from '../../../src/api/generated/resources.ts';
import { shouldRun } from '../../../src/api/instance/should-run.ts';
import type { SimMembers } from '../members/sim-members.ts';

/** Collects `NAME Restart`, `NAME Move` and `NAME Erase` from the members' reports and their simulated disks. */
export class DisruptionObserver {
  readonly #members: SimMembers;
  readonly #ended = new AbortController();
  readonly #seen = new Set<string>();
  readonly #deleted = new Set<string>();
  /** The last value of each fact, by the instance's name and the fact. */
  readonly #facts = new Map<string, string>();
  #watching = Promise.resolve();

  constructor(members: SimMembers) {
    this.#members = members;
  }

  /** Call this before any instance exists. */
  static async start(members: SimMembers): Promise<DisruptionObserver> {
    const observer = new DisruptionObserver(members);
    const { signal } = observer.#ended;
    const { resourceVersion } = await members.api.list(instances, {}, signal);
    observer.#watching = (async () => {
      for await (const event of members.api.watch(instances, { resourceVersion }, signal))
        if (event.type !== 'BOOKMARK') observer.#follow(event.object, event.type === 'DELETED');
    })().catch((error: unknown) => {
      if (!signal.aborted) throw error;
    });
    return observer;
  }

  look(): readonly string[] {
    const disks = ['n1', 'n2', 'n3'].flatMap((member) =>
      this.#members
        .listLocalDisks(member)
        .map(({ pool, volume }) => ({ pool, name: /default_([a-z0-9-]+)/.exec(volume)?.[1] })),
    );
    for (const [name, copies] of Map.groupBy(disks, (disk) => disk.name))
      if (name !== undefined && copies.length === 1) this.#compare(name, 'pool', copies[0]?.pool, 'Move');
    return [...this.#seen];
  }

  /** Also resets what was seen. A later instance does not continue a deleted one with the same name. */
  take(): readonly string[] {
    const seen = this.look();
    this.#seen.clear();
    for (const name of this.#deleted) this.#facts.delete(`${name} run`);
    return seen;
  }

  async close(): Promise<void> {
    this.#ended.abort();
    await this.#watching;
  }

  #follow(instance: Instance, isDeleted: boolean): void {
    const { name, uid = '' } = instance.metadata;
    const { diskID, member = '', pid } = instance.status ?? {};
    this.#compare(name, `disk of ${uid}`, isDeleted ? 'none' : diskID, 'Erase');
    this.#compare(name, `member of ${uid}`, member || undefined, 'Move');
    if (pid !== undefined) this.#compare(name, 'run', `${uid} ${member} ${pid}`, 'Restart');
    // A start after a requested stop is no restart.
    else if (!shouldRun(instance)) this.#facts.delete(`${name} run`);
    if (isDeleted) this.#deleted.add(name);
    else this.#deleted.delete(name);
  }

  #compare(name: string, fact: string, value: string | undefined, effect: string): void {
    if (value === undefined) return;
    if ((this.#facts.get(`${name} ${fact}`) ?? value) !== value) this.#seen.add(`${name} ${effect}`);
    this.#facts.set(`${name} ${fact}`, value);
  }
}
