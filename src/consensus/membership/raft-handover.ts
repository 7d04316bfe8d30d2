import type { Clock } from '../../base/clock.ts';
import { createDeadline } from '../../base/deadline.ts';
import { describeError } from '../../base/describe-error.ts';
import type { Logger } from '../../base/logger.ts';
import type { Membership, Peer } from './membership.ts';

export interface RaftHandoverOptions {
  readonly self: Peer;
  readonly membership: Membership;
  readonly isLeading: () => boolean;
  /** Returns this leader's followers, longest-connected first. */
  readonly followers: () => readonly string[];
  readonly isWitness?: (member: string) => boolean;
  /** On the leader: announces that this member is stopping. Returns whether its vote was handled within the limit. */
  readonly announce: (limitMs: number) => Promise<boolean>;
  /** Notifies the leader that this member is stopping. Returns whether the leader has handled its vote. */
  readonly reportLeader: (isElecting: boolean, signal: AbortSignal) => Promise<boolean>;
  readonly clock: Clock;
  readonly logger: Logger;
}

// The timeout is sized for an overloaded host; leaving normally takes half a second. A member that stops before its
// vote is reassigned can cost the cluster its quorum until it returns.
const leaveLimitMs = 15_000;
// Includes the time to connect to a candidate that has just come back.
const replaceLimitMs = 6_000;
const handOverLimitMs = 3_000;
/** A voter that was silent for longer would not take over. */
export const successorSilenceMs = 3_000;

/** Hands over a member's Raft duties before it stops. No method rejects, because the member stops in any case. */
export class RaftHandover {
  readonly #options: RaftHandoverOptions;

  constructor(options: RaftHandoverOptions) {
    this.#options = options;
  }

  /** Transfers the leadership, and the vote too if another member can take it. */
  async leave(): Promise<void> {
    const { clock, logger, membership, isLeading, reportLeader } = this.#options;
    if (membership.peers.list().length < 2) return;
    const startedMs = clock.monotonicMs();
    using deadline = createDeadline(clock, leaveLimitMs, 'handing over before a stop');
    try {
      // If this member leads and found no spare voter to replace it, do not ask the next leader, which would find none either.
      const wasLeading = isLeading();
      const isNewsToNext = !wasLeading || (await this.#replaceSelf(deadline.signal));
      await this.handOver();
      const isSeenTo = !isNewsToNext || (await reportLeader(wasLeading, deadline.signal));
      const tookMs = Math.round(clock.monotonicMs() - startedMs);
      logger.info({ isSeenTo, tookMs }, 'notified the other members that this member is stopping');
    } catch (error) {
      logger.info({ cause: describeError(error) }, 'stopping before all roles were handed over');
    }
  }

  /** Transfers the leadership to another voter, if this member is the leader. */
  async handOver(): Promise<void> {
    if (!this.#options.isLeading()) return;
    try {
      await this.#transferToSuccessor();
    } catch (error) {
      // The other members may be stopping or gone too. Any that remain hold an election.
      const fields = { cause: describeError(error) };
      this.#options.logger.info(fields, 'stopping before leadership was handed over');
    }
  }

  /**
   * Announces the leader's stop to itself. Returns whether a voter was added, in which case the next leader must be
   * notified too.
   */
  async #replaceSelf(parent: AbortSignal): Promise<boolean> {
    const { clock, membership, announce } = this.#options;
    const doing = 'replacing the vote of this member';
    using deadline = createDeadline(clock, replaceLimitMs * 1.5, doing, parent);
    const { signal } = deadline;
    const countVoters = async (): Promise<number> =>
      (await membership.listNodes(signal)).filter(({ role }) => role === 'voter').length;
    const before = await countVoters();
    await announce(replaceLimitMs);
    return (await countVoters()) > before;
  }

  async #transferToSuccessor(): Promise<void> {
    const { clock, membership, followers, isWitness } = this.#options;
    using deadline = createDeadline(clock, handOverLimitMs, 'handing leadership over');
    const nodes = await membership.listNodes(deadline.signal);
    const heard = membership.lastHeard();
    const voters = nodes
      .filter(({ role, isLeader }) => role === 'voter' && !isLeader)
      .map(({ name }) => name);
    // A recent successor is a candidate too, because a member that stops cannot repeat the attempt.
    // Prefer the longest-connected follower. A node that has just returned may not yet have reached the other voters, and
    // would lose its first election.
    const candidates = followers().filter((name) => {
      const isStaying = !membership.departures.names.has(name);
      return isStaying && voters.includes(name) && (heard.get(name) ?? Infinity) < successorSilenceMs;
    });
    const successor = candidates.find((name) => isWitness?.(name) !== true) ?? candidates[0];
    if (successor !== undefined) await membership.transferLeadership(successor, deadline.signal);
  }
}
