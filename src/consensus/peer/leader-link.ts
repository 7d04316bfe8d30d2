import { randomUUID } from 'node:crypto';
import type { SecureContext } from 'node:tls';

import type { Clock } from '../../base/clock.ts';
import { createDeadline } from '../../base/deadline.ts';
import { describeError } from '../../base/describe-error.ts';
import type { Logger } from '../../base/logger.ts';
import { ConsensusError } from '../consensus-error.ts';
import type { TlsMaterial } from '../link/pinned-tls.ts';
import type { Peer, PeerDirectory } from '../membership/membership.ts';
import type { DiskLevel } from '../space/disk-level.ts';
import type { CommitTarget, TargetHolder } from '../store/commit-target.ts';
import type { StoreState } from '../store/state/store-state.ts';
import { FeedReader } from './feed-reader.ts';
import { encodeFrame } from './frame.ts';
import type { Upstream } from './hub.ts';
import { PeerConnection, type PeerTiming } from './peer-connection.ts';
import { connectToPeer, createMemberContext } from './peer-tls.ts';
import { RemoteTarget } from './remote-target.ts';

export interface LeaderLinkOptions {
  readonly self: { readonly id: string; readonly name: string };
  readonly tls: TlsMaterial;
  readonly peers: PeerDirectory;
  readonly state: StoreState;
  readonly targets: TargetHolder;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly timing: PeerTiming;
  /** Whether this member leads, and so has no leader to follow. */
  readonly isLeading: () => boolean;
  /** Raft id of the leader as the local database node knows it. */
  readonly leaderHint: () => string | undefined;
  /** Calls back when `isLeading` or `leaderHint` may have changed. */
  readonly subscribe: (changed: () => void) => () => void;
  /** Called when the leader has been silent for longer than usual. The database may know a new one. */
  readonly onQuiet: () => void;
  /** Returns this member's disk level, which the leader uses for admission. */
  readonly diskLevel: () => DiskLevel;
  /** Receives the cluster's disk level from the leader. */
  readonly onSpace: (level: DiskLevel) => void;
  /** Between 0 and 1, for jitter. */
  readonly random: () => number;
}

const noPayload = new Uint8Array(0);
const followLimitMs = 3_000;
const shortPauseMs = 60;
const maxPauseMs = 1_500;
// After this many rounds the leader counts as unreachable. An election and the start of a term are over by then.
const unreachableRounds = 12;
// The number of members to ask per round. All members that lose the leader search at the same time. If each asked all
// others, the TLS handshakes of fifty members would keep the hosts too busy to elect the next leader.
const askedARound = 3;
// A member that is asked for the leader may hold the request this long until it knows one, which is cheaper than polling.
const patientMs = 1_000;
const patientRounds = 5;
const answerLimitMs = 1_000;
// How long a stopping member waits for a new leader, which responds late while it fills its caches. Unless told of the stop,
// that leader would keep this member as a voter, and demote one that keeps running.
const heirLimitMs = 5_000;
const leavePauseMs = 25;

/** Keeps one connection to the leading member, follows its feed and offers it as the commit target. */
export class LeaderLink {
  readonly #options: LeaderLinkOptions;
  readonly #context: SecureContext;
  readonly #closing = new AbortController();
  #connection: PeerConnection | undefined;
  /** The leader, whether it is followed directly or through a hub (a member that relays for the leader). */
  #followed: Peer | undefined;
  /** The member that the leader named as its successor before a handover. */
  #successor: string | undefined;
  #upstream: Upstream | undefined;
  #toldReplica = false;
  /** This member is stopping. It keeps following, but the leader no longer counts on it. */
  #isLeaving = false;
  #wake: (() => void) | undefined;
  #running: Promise<void> | undefined;
  /** The leader that another member named in this round. */
  #told: string | undefined;
  /** The previous leader, which no longer answers. A member that still names it is out of date. */
  #lost: string | undefined;
  /** The members with a replica, according to the last leader. They are the first to learn of a new leader. */
  #replicas: readonly string[] = [];

  constructor(options: LeaderLinkOptions) {
    this.#options = options;
    this.#context = createMemberContext(options.tls);
  }

  /** The direct connection to the leader, over which others may follow through this member. */
  get upstream(): Upstream | undefined {
    return this.#upstream;
  }

  start(): void {
    const unsubscribe = this.#options.subscribe(() => {
      if (this.#options.isLeading()) this.#connection?.close(new Error('this member is now the leader'));
      this.#leaveDeposed();
      this.#reportReplica();
      this.#wake?.();
    });
    this.#running = this.#run().finally(unsubscribe);
  }

  /** Sends a changed disk level to the leader. A new connection includes the level in its `follow` request. */
  reportDiskLevel(): void {
    const level = this.#options.diskLevel();
    this.#upstream?.connection.push(encodeFrame({ kind: 'push', topic: 'disk', level }));
  }

  /**
   * Notifies the leader that this member is about to stop. Returns whether the leader has dealt with its vote. Gives up if
   * there is no answer for a while, or at once if there is no leader and no election is under way.
   */
  async leave(isElecting: boolean, signal: AbortSignal): Promise<boolean> {
    const { clock } = this.#options;
    this.#isLeaving = true;
    const firstLimitMs = isElecting ? heirLimitMs : answerLimitMs;
    for (let untilMs = clock.monotonicMs() + firstLimitMs; clock.monotonicMs() < untilMs;) {
      const answer = await this.#askToLeave(signal);
      if (answer?.isDone === true) return true;
      // The leader is still reassigning this member's vote, so extend the wait.
      if (answer !== undefined) untilMs = clock.monotonicMs() + answerLimitMs;
      // A spare that follows through a hub has neither a vote nor a leader hint.
      else if (this.#upstream === undefined && !isElecting && !this.#isLeaderKnown()) return false;
      else await clock.sleep(leavePauseMs, signal);
    }
    return false;
  }

  async #askToLeave(parent: AbortSignal): Promise<{ readonly isDone: boolean } | undefined> {
    const { clock, logger } = this.#options;
    using deadline = createDeadline(
      clock,
      answerLimitMs,
      'notifying the leader that this member is stopping',
      parent,
    );
    const question = { fields: { waitMs: answerLimitMs / 2 }, payload: noPayload };
    try {
      const answer = await this.#upstream?.connection.request(question, 'leave', deadline.signal);
      return answer === undefined ? undefined : { isDone: answer.header['isDone'] === true };
    } catch (error) {
      parent.throwIfAborted();
      logger.debug({ cause: describeError(error) }, 'cannot notify the leader that this member is stopping');
      return undefined;
    }
  }

  async close(): Promise<void> {
    this.#closing.abort(new Error('this member is shutting down'));
    this.#connection?.close(new Error('this member is shutting down'));
    this.#wake?.();
    await this.#running;
  }

  async #run(): Promise<void> {
    const { signal } = this.#closing;
    let pauseMs = shortPauseMs;
    let failedRounds = 0;
    while (!signal.aborted) {
      // Try the named successor first, and without a pause.
      this.#told = this.#successor;
      const hasFollowed = !this.#options.isLeading() && (await this.#tryAll(failedRounds, signal));
      failedRounds = hasFollowed ? 0 : failedRounds + 1;
      if (hasFollowed && this.#successor !== undefined) continue;
      this.#successor = undefined;
      pauseMs = hasFollowed || this.#isLeaderKnown() ? shortPauseMs : Math.min(pauseMs * 2, maxPauseMs);
      await this.#pause(pauseMs * (0.5 + this.#options.random()), signal);
    }
  }

  /**
   * Disconnects from a deposed leader. A partitioned or stalled leader keeps its connections open, so dqlite notices the
   * change sooner.
   */
  #leaveDeposed(): void {
    const hint = this.#options.leaderHint();
    if (hint === undefined || this.#followed === undefined || hint === this.#followed.id) return;
    this.#connection?.close(new Error(`the database follows a different leader than ${this.#followed.name}`));
  }

  /** Reports to the leader when this member gains or loses a replica, because only members with one serve as hubs. */
  #reportReplica(): void {
    const hasReplica = this.#options.leaderHint() !== undefined;
    if (this.#upstream === undefined || hasReplica === this.#toldReplica) return;
    this.#toldReplica = hasReplica;
    this.#upstream.connection.push(encodeFrame({ kind: 'push', topic: 'replica', hasReplica }));
  }

  /** While a leader is reported, it is worth retrying quickly, because a new leader is probably just taking over. */
  #isLeaderKnown(): boolean {
    if (this.#options.isLeading()) return false;
    if (this.#options.leaderHint() !== undefined) return true;
    return this.#told !== undefined && this.#told !== this.#lost;
  }

  /** Follows the first candidate that is the leader, until that connection ends. Returns false if none is. */
  async #tryAll(failedRounds: number, signal: AbortSignal): Promise<boolean> {
    const tried = new Set<string>();
    const ask: Ask = failedRounds < patientRounds && !this.#toldReplica ? { isPatient: true } : askLeader;
    for (let peer = this.#nextCandidate(tried); peer !== undefined; peer = this.#nextCandidate(tried)) {
      tried.add(peer.id);
      if (await this.#try(peer, ask, signal)) return true;
      if (signal.aborted || this.#options.isLeading()) return false;
    }
    // There has been a leader for a while that this member cannot reach. Try through other members, which may reach it.
    if (this.#told === undefined || failedRounds < unreachableRounds) return false;
    return await this.#tryHubs([...this.#idsOf(this.#replicas), ...tried], signal);
  }

  #idsOf(names: readonly string[]): readonly string[] {
    return names.flatMap((name) => this.#options.peers.findByName(name)?.id ?? []);
  }

  async #tryHubs(ids: readonly string[], signal: AbortSignal): Promise<boolean> {
    const { peers, random } = this.#options;
    const shuffled = ids.map((id) => [random(), id] as const).toSorted(([a], [b]) => a - b);
    for (const [, id] of shuffled) {
      const hub = peers.findById(id);
      if (hub !== undefined && (await this.#try(hub, { isHub: true }, signal))) return true;
      if (signal.aborted || this.#options.isLeading()) return false;
    }
    return false;
  }

  async #try(peer: Peer, ask: Ask, signal: AbortSignal): Promise<boolean> {
    try {
      return await this.#follow(peer, ask, signal);
    } catch (error) {
      const fields = { member: peer.name, cause: describeError(error) };
      this.#options.logger.debug(fields, 'cannot follow this member');
      if (peer.name === this.#told) this.#lost = peer.name;
      return false;
    }
  }

  /** Order: the named successor, dqlite's leader, the leader that another member named, and then a few random members. */
  #nextCandidate(tried: ReadonlySet<string>): Peer | undefined {
    const { peers, self, leaderHint, random } = this.#options;
    const others = peers.list().filter(({ id }) => id !== self.id && !tried.has(id));
    const hint = leaderHint();
    const named =
      others.find(({ name }) => name === this.#successor) ??
      others.find(({ id }) => id === hint) ??
      others.find(({ name }) => name === this.#told);
    if (named !== undefined || tried.size >= askedARound) return named;
    const replicas = others.filter(({ name }) => this.#replicas.includes(name) && name !== this.#lost);
    const asked = replicas.length > 0 && tried.size + 1 < askedARound ? replicas : others;
    return asked[Math.floor(random() * asked.length)];
  }

  /**
   * Returns false if the peer cannot be followed. Otherwise returns true once the connection to it, or to a hub, has ended.
   */
  async #follow(peer: Peer, ask: Ask, signal: AbortSignal): Promise<boolean> {
    const { clock, timing, state } = this.#options;
    const stream = await connectToPeer(peer, this.#context, clock, signal);
    const { promise: closed, resolve: onClosed } = Promise.withResolvers<Error>();
    const reader = new FeedReader(state);
    const connection = new PeerConnection(stream, {
      clock,
      timing,
      leadsPings: false,
      handlers: {
        answer: () =>
          Promise.reject(
            new ConsensusError(
              'NotLeader',
              'this member has become the leader, so it closed its connection to the previous one',
            ),
          ),
        push: (frame) => {
          const { topic } = frame.header;
          if (topic === 'successor') this.#successor = frame.header['member'] as string;
          else if (topic === 'space') this.#options.onSpace(frame.header['level'] as DiskLevel);
          else reader.read(frame);
        },
        heard: () => undefined,
        quiet: this.#options.onQuiet,
        closed: onClosed,
      },
    });
    this.#connection = connection;
    try {
      const place = await this.#askToFollow(connection, peer, ask);
      if (place === undefined) return false;
      if ('hubs' in place) {
        connection.close(new Error('following a hub instead'));
        this.#replicas = place.hubs;
        const ids = this.#idsOf(place.hubs);
        return (await this.#tryHubs(ids, signal)) || (await this.#follow(peer, { isDirect: true }, signal));
      }
      this.#successor = undefined;
      // This member may have been elected meanwhile. Its own sequencer takes precedence.
      if (this.#options.isLeading()) return true;
      if (ask.isHub !== true) this.#upstream = { term: place.term, connection, feed: reader.feed };
      await this.#useUntil(closed, place);
      return true;
    } finally {
      this.#upstream = undefined;
      reader.feed.end();
      connection.close(new Error('nothing to follow here'));
      this.#connection = undefined;
      this.#followed = undefined;
    }
  }

  async #useUntil(closed: Promise<Error>, target: CommitTarget): Promise<void> {
    const { targets, logger, peers } = this.#options;
    const { leader } = target;
    this.#followed = peers.findByName(leader);
    this.#lost = undefined;
    const isDirect = this.#upstream !== undefined;
    targets.set(target);
    logger.info({ leader, term: target.term }, 'following the leader');
    const reason = await closed;
    // Clear this before notifying subscribers, because members that follow through this one have lost the leader too.
    this.#upstream = undefined;
    if (isDirect) this.#lost = leader;
    targets.clear(target);
    logger.info({ leader, cause: reason.message }, 'lost the leader');
  }

  async #askToFollow(
    connection: PeerConnection,
    peer: Peer,
    ask: Ask,
  ): Promise<CommitTarget | { readonly hubs: readonly string[] } | undefined> {
    const { clock, state, leaderHint } = this.#options;
    using deadline = createDeadline(clock, followLimitMs, `asking member ${peer.name} for the leader`);
    const { signal } = deadline;
    if (ask.isHub !== true) {
      const isSuccessor = peer.name === this.#successor;
      const patience = ask.isPatient === true ? { waitMs: patientMs, lost: this.#lost } : {};
      const question = { fields: { isSuccessor, ...patience }, payload: noPayload };
      const { header } = await connection.request(question, 'leader', signal);
      this.#told ??= header['leader'] as string | undefined;
      if (header['term'] === undefined) return undefined;
    }
    // Only a node that holds a replica knows a leader.
    this.#toldReplica = leaderHint() !== undefined;
    const fields = {
      revision: state.revision,
      session: randomUUID(),
      hasReplica: this.#toldReplica,
      diskLevel: this.#options.diskLevel(),
      ...(ask.isDirect === true ? { direct: true } : {}),
      ...(this.#isLeaving ? { isLeaving: true } : {}),
    };
    const { header } = await connection.request({ fields, payload: noPayload }, 'follow', signal);
    if (header['hubs'] !== undefined) return { hubs: header['hubs'] as readonly string[] };
    return new RemoteTarget(connection, {
      term: header['term'] as number,
      leader: header['leader'] as string,
      settledRevision: header['settledRevision'] as number,
    });
  }

  async #pause(ms: number, signal: AbortSignal): Promise<void> {
    if (signal.aborted) return;
    const { promise, resolve } = Promise.withResolvers<undefined>();
    const wake = (): void => resolve(undefined);
    const cancel = this.#options.clock.after(ms, wake);
    this.#wake = wake;
    await promise;
    cancel();
    this.#wake = undefined;
  }
}

/**
 * How to follow a peer. By default, only if it is the leader. `isDirect` refuses a redirect to a hub, and `isHub` uses the
 * peer as one.
 */
interface Ask {
  readonly isDirect?: true;
  readonly isHub?: true;
  /** A peer that does not know the leader yet should hold the request until it does. */
  readonly isPatient?: true;
}

const askLeader: Ask = {};
