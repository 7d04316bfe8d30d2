import type { Random } from '../../proof/random.ts';
import type { SetShape } from '../scene.ts';
import { members } from '../world.ts';

/** What probably exists at some point of a history, if every command succeeds. It only keeps the generator from wasting steps. */
export class Model {
  /** Without the replicas. */
  readonly instances = new Set<string>();
  readonly healable = new Set<string>();
  /** The instance that uses each volume. */
  readonly volumes = new Map<string, string | undefined>();
  readonly snapshots: { readonly instance: string; readonly snapshot: string }[] = [];
  readonly evacuated = new Set<string>();
  /** The instances in the latest backup. */
  backedUp: readonly string[] = [];
  /** The instance that an action has named last. */
  focus = '';
  set: SetShape | undefined;
  /** All objects are in manifests. */
  isDeclared = false;
  git: 'active' | 'suspended' | undefined;
  /** The time of the step, and the end of the last outage of a member. */
  nowMs = 0;
  #outageEndMs = 0;
  /** An additional pause before the next step. */
  waitMs = 0;
  #serial = 0;

  /** Returns a name or value that this history has not used yet. */
  invent(prefix: string): string {
    return `${prefix}${(this.#serial += 1)}`;
  }

  listAll(): readonly string[] {
    return [
      ...this.instances,
      ...Array.from({ length: this.set?.replicas ?? 0 }, (_, index) => `web-${index}`),
    ];
  }

  /** Returns an instance or a replica, or undefined if there is none. It is often the last one, so that actions meet. */
  pickInstance(random: Random, among = this.listAll()): { readonly instance: string } | undefined {
    const stays = among.includes(this.focus) && random.next() < 0.5;
    const instance = stays ? this.focus : pickAny(random, among);
    this.focus = instance ?? this.focus;
    return instance === undefined ? undefined : { instance };
  }

  pickOutage(random: Random): { readonly member: string; readonly seconds: number } | undefined {
    const member = random.pick(members);
    const seconds = pickSeconds(random);
    return this.mayBeDown(random, seconds, member) ? { member, seconds } : undefined;
  }

  get hasOutage(): boolean {
    return this.#outageEndMs > this.nowMs;
  }

  /** Without a quorum nothing happens at all, so an outage seldom meets another one or an evacuation. */
  mayBeDown(random: Random, seconds: number, member?: string): boolean {
    const losesQuorum = this.hasOutage || [...this.evacuated].some((other) => other !== member);
    if (losesQuorum && seconds > 3 && random.next() < 0.93) return false;
    this.#outageEndMs = Math.max(this.#outageEndMs, this.nowMs + seconds * 1_000);
    return true;
  }

  /** There are few names, so that a new instance meets what a former one of its name has left. */
  pickFreeName(random: Random): string | undefined {
    return pickAny(
      random,
      ['a', 'b', 'c', 'd', 'e'].filter((name) => !this.instances.has(name)),
    );
  }
}

export function pickAny<T>(random: Random, items: Iterable<T>): T | undefined {
  const all = [...items];
  return all.length === 0 ? undefined : random.pick(all);
}

/** The length of a fault: shorter than an election, or up to the time at which a healing begins. */
export function pickSeconds(random: Random): number {
  return random.pick([1, 1, 3, 3, 10, 25, 45]);
}
