import type { SecureContext } from 'node:tls';

import type { Clock } from '../../base/clock.ts';
import { createDeadline } from '../../base/deadline.ts';
import { describeError } from '../../base/describe-error.ts';
import type { Logger } from '../../base/logger.ts';
import type { TlsMaterial } from '../link/pinned-tls.ts';
import type { AssignedRoles } from '../membership/assigned-roles.ts';
import type { Peer, PeerDirectory } from '../membership/membership.ts';
import type { DiskLevel } from '../space/disk-level.ts';
import type { CommitTarget, CommitTargetHolder } from '../store/commit-target.ts';
import type { StoreState } from '../store/state/store-state.ts';
import { announceShutdownToLeader } from './announce-leave.ts';
import { chooseMemberToAskForLeader, shuffle, type SearchDeps } from './choose-candidate.ts';
import { FollowerConnection } from './follower-connection.ts';
import { encodeFrame, type Header } from './frame.ts';
import type { Upstream } from './hub.ts';
import type { PeerConnection, PeerTiming } from './peer-connection.ts';
import { connectToPeer, createMemberContext, type PeerSessions } from './peer-tls.ts';
import { RemoteCommitTarget } from './remote-commit-target.ts';
import { createSessionIds } from './session-ids.ts';

export interface LeaderLinkOptions extends SearchDeps {
  readonly self: { readonly id: string; readonly name: string };
  readonly tls: TlsMaterial;
  readonly peers: PeerDirectory;
  readonly state: StoreState;
  readonly targets: CommitTargetHolder;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly timing: PeerTiming;
  /** Whether this member leads, and so has no leader to follow. */
  readonly isLeading: () => boolean;
  readonly isStandBy: () => boolean;
  /** Calls back when `isLeading`, `leaderHint` or `isStandBy` may have changed. */
  readonly subscribe: (changed: () => void) => () => void;
  /** Called when the leader has been silent for longer than usual. The database may know a new one. */
  readonly onQuiet: () => void;
  /** Returns this member's disk level, which the leader uses for admission. */
  readonly diskLevel: () => DiskLevel;
  /** Receives the cluster's disk level from the leader. */
  readonly onSpace: (level: DiskLevel) => void;
  /** The member to ask first, in a cluster that is large enough to have hubs. */
  readonly firstHub: string | undefined;
  /** Called with the hub through which this member now follows. */
  readonly onHub: (hub: Peer) => void;
  readonly assignedRoles?: AssignedRoles;
}

const noPayload = new Uint8Array(0);
const followLimitMs = 3_000;
const shortPauseMs = 60;
const maxPauseMs = 1_500;
// After this many rounds the leader counts as unreachable. An election and the start of a term are over by then.
const unreachableRounds = 12;
// Across a cut link, each round ends with a timeout. A voter gives up sooner then, or it would count as offline and lose its leases.
const cutOffMs = 4_000;
// A member that is asked for the leader may hold the request this long until it knows one, which is cheaper than polling.
const patientMs = 1_000;
const patientRounds = 5;
// How long a spare waits at a hub that has no leader, before it tries another. This outlasts an election with a split vote. A
// random part of up to a third of it is added, so that the spares of a partitioned hub do not all move at once.
const hubTimeoutMs = 3_000;
// Extends a spare's timeouts after a failed round. If its host or the hub is overloaded, more attempts only add to the load.
const overloadedMs = 6_000;

/** Keeps one connection to the leading member, follows its feed and offers it as the commit target. */
export class LeaderLink {
  readonly #options: LeaderLinkOptions;
  readonly #context: SecureContext;
  readonly #sessions: PeerSessions = new Map();
  readonly #nextSession = createSessionIds();
  readonly #closing = new AbortController();
  #connection: PeerConnection | undefined;
  /** The leader, whether it is followed directly or through a hub (a member that relays for the leader). */
  #followed: Peer | undefined;
  /** The member that the leader named as its successor before a handover. */
  #successor: string | undefined;
  #upstream: Upstream | undefined;
  #toldReplica = false;
  /** The hub that this member is connected to because it has no replica. */
  #hubAsSpare: string | undefined;
  #isAtEventHub = false;
  /** This voter follows through another member because its database cannot reach the leader either. */
  #isCutOff = false;
  #searchStartMs = 0;
  /** This member is stopping. It keeps following, but the leader no longer counts on it. */
  #isLeaving = false;
  #wake: (() => void) | undefined;
  #running: Promise<void> | undefined;
  /** The leader that another member named in this round. */
  #told: string | undefined;
  /** The previous leader, which no longer answers. A member that still names it is out of date. */
  #lost: string | undefined;
  /** The members that relay for the leader, according to the last leader. Empty in a small cluster. */
  #hubs: readonly string[];

  constructor(options: LeaderLinkOptions) {
    this.#options = options;
    this.#context = createMemberContext(options.tls);
    this.#hubs = options.firstHub === undefined ? [] : [options.firstHub];
  }

  /** The direct connection to the leader, over which others may follow through this member. */
  get upstream(): Upstream | undefined {
    return this.#upstream;
  }

  start(): void {
    const review = (): void => {
      if (this.#options.isLeading()) this.#connection?.close(new Error('this member is now the leader'));
      this.#leaveDeposed();
      if (this.#isCutOff && this.#options.leaderHint() !== undefined)
        this.#connection?.close(new Error('the leader is reachable again'));
      if (this.#hubAsSpare !== undefined && this.#hasReplica())
        this.#connection?.close(new Error('this member has a replica'));
      this.#reportReplica();
      this.#wake?.();
    };
    this.#options.assignedRoles?.subscribe(() => {
      review();
      if (this.#isAtEventHub && this.#hubAsSpare !== undefined && !this.#isEventHub(this.#hubAsSpare)) {
        this.#hubs = [];
        this.#connection?.close(new Error('the hub has lost its role'));
      }
    });
    const unsubscribe = this.#options.subscribe(review);
    this.#running = this.#run().finally(unsubscribe);
  }

  /** Sends a changed disk level to the leader. A new connection includes the level in its `follow` request. */
  reportDiskLevel(): void {
    const level = this.#options.diskLevel();
    this.#upstream?.connection.push(encodeFrame({ kind: 'push', topic: 'disk', level }));
  }

  /** Notifies the leader that this member is about to stop. Returns whether the leader has dealt with its vote. */
  leave(isElecting: boolean, signal: AbortSignal): Promise<boolean> {
    this.#isLeaving = true;
    const leader = { upstream: () => this.#upstream, isLeaderKnown: () => this.#isLeaderKnown() };
    return announceShutdownToLeader({ ...this.#options, ...leader }, isElecting, signal);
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
      if (failedRounds === 0) this.#searchStartMs = this.#options.clock.monotonicMs();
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
    const hasReplica = this.#hasReplica();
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

  /** An `event-hub` counts as having a replica: it follows the leader directly, and relays from its copy of the store. */
  #hasReplica(): boolean {
    const { isStandBy, leaderHint, self } = this.#options;
    return leaderHint() !== undefined || isStandBy() || this.#isEventHub(self.name);
  }

  #isEventHub(member: string): boolean {
    return this.#options.assignedRoles?.has(member, 'event-hub') === true;
  }

  /** Leaves a hub without the role `event-hub` once the leader names hubs that have it. */
  #leaveUnchosenHub(): void {
    if (this.#hubAsSpare === undefined || this.#isEventHub(this.#hubAsSpare)) return;
    if (this.#hubs.some((name) => this.#isEventHub(name)))
      this.#connection?.close(new Error('this member should follow an event hub'));
  }

  /** A voter's node knows no leader during an election, so its stored role and what it last told the leader count too. */
  #isSpare(): boolean {
    return !this.#toldReplica && !this.#hasReplica() && !this.#options.isVoter(this.#options.self.name);
  }

  /** Follows the first candidate that is the leader or relays for it, until that connection ends. Returns false if none does. */
  async #tryAll(failedRounds: number, signal: AbortSignal): Promise<boolean> {
    if (this.#hubs.length > 0 && this.#isSpare()) {
      // Every second round asks only the hubs, and later with longer timeouts: other members rarely know more, and each costs a
      // handshake. The hub from before the start is only a guess, so the first round goes on to others.
      const isHubsOnly = failedRounds % 2 === 0 && (failedRounds > 0 || this.#options.targets.hasLed);
      const extraMs = isHubsOnly && failedRounds > 0 ? overloadedMs : 0;
      if (await this.#tryHubs(this.#idsOf(this.#hubs), { ...waitAtHub, extraMs }, signal)) return true;
      if (isHubsOnly) return false;
    }
    const tried = new Set<string>();
    // A voter need not wait at other members, because its own node will name the leader.
    const isVoter = !this.#isSpare() && !this.#options.isStandBy();
    const ask: Ask = failedRounds < patientRounds && !isVoter ? { isPatient: true } : askLeader;
    const next = (): Peer | undefined => {
      const clues = { successor: this.#successor, told: this.#told, lost: this.#lost };
      return chooseMemberToAskForLeader(this.#options, clues, { tried, failedRounds });
    };
    for (let peer = next(); peer !== undefined; peer = next()) {
      tried.add(peer.id);
      if (await this.#try(peer, ask, signal)) return true;
      if (signal.aborted || this.#options.isLeading()) return false;
    }
    return await this.#tryDetour(tried, failedRounds, signal);
  }

  /** If there has been a leader for a while that this member cannot reach, tries through other members, which may reach it. */
  async #tryDetour(tried: ReadonlySet<string>, failedRounds: number, signal: AbortSignal): Promise<boolean> {
    if (this.#told === undefined) return false;
    const { clock, leaderHint } = this.#options;
    const isLate = clock.monotonicMs() - this.#searchStartMs >= cutOffMs;
    const isCutOff = isLate && this.#options.isVoter(this.#options.self.name) && leaderHint() === undefined;
    if (!isCutOff && failedRounds < unreachableRounds) return false;
    const [leader] = this.#idsOf([this.#told]);
    const others = [...this.#idsOf(this.#hubs), ...tried].filter((id) => id !== leader);
    this.#isCutOff = isCutOff;
    const hasFollowed = await this.#tryHubs(others, { isHub: true, isDetour: true }, signal);
    this.#isCutOff = false;
    return hasFollowed;
  }

  #idsOf(names: readonly string[]): readonly string[] {
    return names.flatMap((name) => this.#options.peers.findByName(name)?.id ?? []);
  }

  async #tryHubs(ids: readonly string[], ask: Ask, signal: AbortSignal): Promise<boolean> {
    const { peers, random, self } = this.#options;
    for (const id of shuffle(ids, random)) {
      const hub = id === self.id ? undefined : peers.findById(id);
      if (hub !== undefined && (await this.#try(hub, ask, signal))) return true;
      if (signal.aborted || this.#options.isLeading() || (ask.isPatient === true && !this.#isSpare()))
        return false;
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

  /**
   * Returns false if the peer cannot be followed. Otherwise returns true once the connection to it, or to a hub, has ended.
   */
  async #follow(peer: Peer, ask: Ask, signal: AbortSignal): Promise<boolean> {
    const stream = await connectToPeer(peer, this.#context, this.#options.clock, signal, {
      sessions: this.#sessions,
      extraMs: ask.extraMs ?? 0,
    });
    const follower = new FollowerConnection(stream, {
      ...this.#options,
      onSuccessor: (member) => (this.#successor = member),
      onHubs: (members) => {
        this.#hubs = members;
        if (ask.isDetour !== true) this.#leaveUnchosenHub();
      },
    });
    const { connection } = follower;
    this.#connection = connection;
    let outcome: Outcome;
    try {
      outcome = await this.#followOnce(follower, peer, ask);
      if (outcome === 'ended') await this.#stayAtHub(follower, peer);
    } finally {
      connection.close(new Error('nothing to follow here'));
      this.#connection = undefined;
      this.#hubAsSpare = undefined;
    }
    if (typeof outcome === 'string') return outcome === 'ended';
    this.#hubs = outcome.hubs;
    return (
      (await this.#tryHubs(this.#idsOf(outcome.hubs), { isHub: true }, signal)) ||
      (await this.#follow(peer, { isDirect: true }, signal))
    );
  }

  /** A hub that has lost the leader keeps the connection. It is among the first to reach the next leader. */
  async #stayAtHub(follower: FollowerConnection, hub: Peer): Promise<void> {
    try {
      while (!follower.connection.isClosed && this.#isSpare() && !this.#options.isLeading())
        if ((await this.#followOnce(follower, hub, waitAtHub)) !== 'ended') return;
    } catch (error) {
      this.#options.logger.debug({ member: hub.name, cause: describeError(error) }, 'the hub has no leader');
    }
  }

  /** Follows one leader over the connection, until its feed ends. */
  async #followOnce(follower: FollowerConnection, peer: Peer, ask: Ask): Promise<Outcome> {
    const { connection } = follower;
    if (this.#isCutOff && this.#options.leaderHint() !== undefined) return 'refused';
    if (ask.isHub !== true && !(await this.#isLeader(connection, peer, ask))) return 'refused';
    // This member may have learned of its replica during the handshake.
    if (ask.isHub === true && ask.isDetour !== true && this.#hasReplica()) return 'refused';
    using subscription = follower.subscribe();
    this.#toldReplica = this.#hasReplica();
    this.#hubAsSpare = ask.isHub === true && !this.#toldReplica ? peer.name : undefined;
    this.#isAtEventHub = this.#isEventHub(peer.name);
    const answer = await this.#askToFollow(connection, peer, ask);
    if (answer['hubs'] !== undefined) return { hubs: answer['hubs'] as readonly string[] };
    this.#successor = undefined;
    // This member may have been elected meanwhile. Its own sequencer takes precedence.
    if (this.#options.isLeading()) return 'ended';
    const target = new RemoteCommitTarget(connection, {
      term: answer['term'] as number,
      leader: answer['leader'] as string,
      settledRevision: answer['settledRevision'] as number,
    });
    if (ask.isHub !== true || answer['isDirect'] === true) {
      this.#hubAsSpare = undefined;
      this.#upstream = { term: target.term, connection, feed: subscription.feed };
      this.#reportReplica();
    } else this.#options.onHub(peer);
    await this.#useUntil(subscription.ended, target);
    return 'ended';
  }

  async #useUntil(ended: Promise<Error>, target: CommitTarget): Promise<void> {
    const { targets, logger, peers } = this.#options;
    const { leader } = target;
    this.#followed = peers.findByName(leader);
    this.#lost = undefined;
    const isDirect = this.#upstream !== undefined;
    targets.set(target);
    logger.info({ leader, term: target.term }, 'following the leader');
    const reason = await ended;
    // Clear this before notifying subscribers, because members that follow through this one have lost the leader too.
    this.#upstream = undefined;
    this.#followed = undefined;
    if (isDirect) this.#lost = leader;
    targets.clear(target);
    logger.info({ leader, cause: reason.message }, 'lost the leader');
  }

  /** Asks whether the peer leads, and notes the leader that it names. */
  async #isLeader(connection: PeerConnection, peer: Peer, ask: Ask): Promise<boolean> {
    using deadline = createDeadline(
      this.#options.clock,
      followLimitMs,
      `asking member ${peer.name} for the leader`,
    );
    const waitLimit = ask.isPatient === true ? { waitMs: patientMs, lost: this.#lost } : {};
    const fields = { isSuccessor: peer.name === this.#successor, ...waitLimit };
    const { header } = await connection.request({ fields, payload: noPayload }, 'leader', deadline.signal);
    this.#told ??= header['leader'] as string | undefined;
    return header['term'] !== undefined;
  }

  async #askToFollow(connection: PeerConnection, peer: Peer, ask: Ask): Promise<Header> {
    const { clock, state, random } = this.#options;
    const waitMs =
      ask.isHub === true && ask.isPatient === true ? hubTimeoutMs * (1 + random() / 3) : undefined;
    using deadline = createDeadline(
      clock,
      followLimitMs + (waitMs ?? 0) + (ask.extraMs ?? 0),
      `following member ${peer.name}`,
    );
    const fields = {
      revision: state.revision,
      session: this.#nextSession(),
      hasReplica: this.#toldReplica,
      diskLevel: this.#options.diskLevel(),
      canStay: true,
      waitMs,
      ...(ask.isDirect === true ? { direct: true } : {}),
      ...(this.#isLeaving ? { isLeaving: true } : {}),
    };
    return (await connection.request({ fields, payload: noPayload }, 'follow', deadline.signal)).header;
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
  /** The leader cannot be reached, so even a member with a replica follows through a hub. */
  readonly isDetour?: true;
  /** A peer that does not know the leader yet should hold the request until it does. */
  readonly isPatient?: true;
  /** Extends the timeouts. */
  readonly extraMs?: number;
}

const askLeader: Ask = {};
const waitAtHub: Ask = { isHub: true, isPatient: true };

/** How an attempt to follow ended: the peer does not lead, its feed was followed to the end, or it named hubs to follow. */
type Outcome = 'ended' | 'refused' | { readonly hubs: readonly string[] };
