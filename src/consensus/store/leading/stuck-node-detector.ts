import type { Clock } from '../../../base/clock.ts';

export interface NodeObservation {
  /** The leader that the local node reports. */
  readonly leaderId: string | undefined;
  /** This member has a peer connection to a leader. */
  readonly isFollowing: boolean;
  /** The node reports that it leads, but writes to it fail. */
  readonly hasFailed: boolean;
  /** The disk is full, so the node may be unable to write. */
  readonly isDiskFull: boolean;
  /** Whether this member should hold no replica. Called only when its node knows no leader. */
  readonly isSpare: () => boolean;
}

/**
 * Detects a dqlite node that will not recover by itself. libraft stops permanently after a failed write, as on a full disk,
 * yet keeps answering as if it were waiting for a leader. A leader can also be left with an orphaned lock.
 */
export class StuckNodeDetector {
  readonly #clock: Clock;
  #hasHeardLeader = false;
  #hasRunFull = false;
  #spells = startSpells();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Returns why the node must be restarted, or undefined. */
  look(sight: NodeObservation): string | undefined {
    const nowMs = this.#clock.monotonicMs();
    const { leaderId, isFollowing, hasFailed, isDiskFull, isSpare } = sight;
    if (leaderId !== undefined) this.#hasHeardLeader = true;
    if (isDiskFull) this.#hasRunFull = true;
    else if (leaderId !== undefined) this.#hasRunFull = false;
    // Raft spares never learn the leader, so a node that was demoted to spare is not stuck when it knows none.
    if (leaderId === undefined && this.#hasHeardLeader && isSpare()) this.#hasHeardLeader = false;
    const isDeaf = leaderId === undefined && this.#hasHeardLeader;
    const spells = {
      failing: this.#spells.failing.measure(hasFailed, nowMs),
      deaf: this.#spells.deaf.measure(isDeaf && isFollowing, nowMs),
      forlorn: this.#spells.forlorn.measure(isDeaf && !isDiskFull, nowMs),
      afterFull: this.#spells.afterFull.measure(this.#hasRunFull && !isDiskFull, nowMs),
    };
    const found = limits.find(([name, limitMs]) => spells[name] >= limitMs);
    if (found === undefined) return undefined;
    this.#hasHeardLeader = false;
    this.#hasRunFull = false;
    this.#spells = startSpells();
    return found[2];
  }
}

/** Measures how long a condition has held without interruption. */
class Spell {
  #sinceMs: number | undefined;

  measure(isGoingOn: boolean, nowMs: number): number {
    this.#sinceMs = isGoingOn ? (this.#sinceMs ?? nowMs) : undefined;
    return nowMs - (this.#sinceMs ?? nowMs);
  }
}

type Spells = Readonly<Record<'afterFull' | 'deaf' | 'failing' | 'forlorn', Spell>>;

function startSpells(): Spells {
  return { failing: new Spell(), deaf: new Spell(), forlorn: new Spell(), afterFull: new Spell() };
}

const limits: readonly (readonly [keyof Spells, number, string])[] = [
  // Longer than any election, and than a slow disk takes to write the next term.
  ['failing', 10_000, 'it reports that it is the leader, but accepts no writes'],
  ['deaf', 15_000, 'it knows of no leader, although this member follows one'],
  // The length of a few elections. A node that failed to write does not report it.
  ['afterFull', 5_000, 'its disk was full, and it has found no leader since space was freed'],
  // A long time without any leader may mean that most nodes are stuck. Restart only once, because usually the other members
  // are simply down.
  ['forlorn', 60_000, 'it has had no leader for too long'],
];
