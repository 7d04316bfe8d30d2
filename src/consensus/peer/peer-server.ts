import type { Socket } from 'node:net';
import { TLSSocket, type SecureContext } from 'node:tls';
import type { Clock } from '../../base/clock.ts';
import { createDeadline } from '../../base/deadline.ts';
import type { Logger } from '../../base/logger.ts';
import { ConsensusError } from '../consensus-error.ts';
import { pinnedTlsOptions, peerKeySha256, peerProtocol, type TlsMaterial } from '../link/pinned-tls.ts';
import type { AssignedRoles } from '../membership/assigned-roles.ts';
import type { AnnouncedShutdowns } from '../membership/departures.ts';
import type { Peer, PeerDirectory } from '../membership/membership.ts';
import type { DiskLevel } from '../space/disk-level.ts';
import type { LeadingTerm } from '../store/leading/leading-term.ts';
import type { StoreState } from '../store/state/store-state.ts';
import { DirectFollowers } from './direct-followers.ts';
import { EncodedBatchCache, startChangeFeed } from './follower-stream.ts';
import type { Frame, Header } from './frame.ts';
import { RelayHub, type Upstream } from './hub.ts';
import type { MemberReportHandler } from './leader-reports.ts';
import { decodeTransaction, readCount } from './messages.ts';
import { PeerConnection, type PeerTiming } from './peer-connection.ts';
import { createMemberContext } from './peer-tls.ts';
import { isEarlierSession } from './session-ids.ts';

export interface PeerServerOptions {
  readonly tls: TlsMaterial;
  readonly peers: PeerDirectory;
  readonly state: StoreState;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly timing: PeerTiming;
  /** Returns this member's current term, if it leads. */
  readonly term: () => LeadingTerm | undefined;
  /** Returns the name of the leader that this member knows. */
  readonly leader: () => string | undefined;
  /** Polls whether this member has become the leader, and resolves once `term` reflects the result. */
  readonly lookForTerm: () => Promise<void>;
  /** Resolves when this member leads or follows a leader. Rejects after the limit. */
  readonly waitForTarget: (limitMs: number, signal: AbortSignal) => Promise<void>;
  readonly takeReport: MemberReportHandler;
  /** Returns this member's direct connection to the leader, through which it can relay for others. */
  readonly upstream: () => Upstream | undefined;
  /** The number of members without a replica that follow the leader directly. The others follow members with one. */
  readonly directSpares: number;
  readonly assignedRoles?: AssignedRoles;
  /** Notified when members announce a stop, and when they return. */
  readonly departures: AnnouncedShutdowns;
  /** Called when the followers or their disk levels change. */
  readonly onDiskLevels: () => void;
}

export interface PeerServer {
  /** Monotonic time at which each member was last heard over any connection. */
  readonly heardMs: ReadonlyMap<string, number>;
  /** The hub through which each member last attached to this one. A direct follower has no entry. */
  readonly relays: ReadonlyMap<string, string>;
  /** Returns the names of the direct followers, longest-connected first. */
  followers(): readonly string[];
  /** Returns the disk levels of the direct followers. */
  diskLevels(): ReadonlyMap<string, DiskLevel>;
  /** Takes over a connection from another member, before its TLS handshake. */
  accept(socket: Socket): void;
  close(): void;
}

type Fields = Readonly<Record<string, unknown>>;

const handshakeLimitMs = 10_000;
// The leader's timeout for a request, in case the follower disappears. A follower's own deadline is shorter.
const requestLimitMs = 30_000;
// The number of checks for a leadership transfer. The transfer takes a few milliseconds, and each check takes 25 ms
// while there is no leader.
const successorLooks = 12;
const longestWaitMs = 4_000;
const waitStepMs = 25;
// Nothing depends on the connection of a silent spare. If the spare is only overloaded, reconnecting would add to its load.
const spareSilenceLimitMs = 20_000;
/** The requests that a hub passes on to the leader. */
const relayed: ReadonlySet<unknown> = new Set(['commit', 'read-point', 'report']);

/** Serves other members: leader lookups and, on the leader, commits, read points and the change feed. */
export function createPeerServer(options: PeerServerOptions): PeerServer {
  return new ServerOfPeers(options);
}

class ServerOfPeers implements PeerServer {
  readonly heardMs = new Map<string, number>();
  readonly relays = new Map<string, string>();
  readonly #options: PeerServerOptions;
  readonly #secureContext: SecureContext;
  readonly #connections = new Map<PeerConnection, Peer>();
  readonly #followers: DirectFollowers;
  /** Each member's current session, direct or through a hub (a relaying member). Earlier sessions may not commit. */
  readonly #sessions = new Map<string, string>();
  readonly #hub: RelayHub;
  readonly #sockets = new Set<Socket>();
  readonly #frames = new EncodedBatchCache();

  constructor(options: PeerServerOptions) {
    const { state, clock, logger, upstream } = options;
    this.#options = options;
    this.#secureContext = createMemberContext(options.tls);
    options.peers.subscribe(() => this.#dropNonMembers());
    this.#followers = new DirectFollowers(options);
    this.#hub = new RelayHub({ state, clock, logger, upstream, frames: this.#frames, heardMs: this.heardMs });
  }

  accept(socket: Socket): void {
    const stream = new TLSSocket(socket, {
      ...pinnedTlsOptions,
      isServer: true,
      requestCert: true,
      secureContext: this.#secureContext,
      ALPNProtocols: [peerProtocol],
    });
    this.#sockets.add(socket);
    socket.once('close', () => this.#sockets.delete(socket));
    this.#handshake(stream);
  }

  followers(): readonly string[] {
    return this.#followers.list().map(({ name }) => name);
  }

  diskLevels(): ReadonlyMap<string, DiskLevel> {
    return new Map(this.#followers.list().map(({ name, diskLevel }) => [name, diskLevel]));
  }

  close(): void {
    const reason = new Error('this member is shutting down');
    this.#hub.close();
    for (const connection of [...this.#connections.keys()]) connection.close(reason);
    for (const socket of this.#sockets) socket.destroy();
    this.#followers.close();
  }

  #handshake(stream: TLSSocket): void {
    const { clock, peers, logger } = this.#options;
    const cancel = clock.after(handshakeLimitMs, () => stream.destroy());
    // An error during the handshake only closes the socket. After it, `PeerConnection` handles errors too.
    stream.on('error', () => stream.destroy());
    stream.once('close', cancel);
    stream.once('secure', () => {
      cancel();
      const key = peerKeySha256(stream);
      const peer = key === undefined ? undefined : peers.findByPublicKey(key);
      if (peer !== undefined) {
        this.#open(stream, peer);
        return;
      }
      logger.warn({}, 'refused a member connection: its key is not in the member directory');
      stream.destroy();
    });
  }

  #open(stream: TLSSocket, peer: Peer): void {
    const { clock, timing, logger } = this.#options;
    stream.setNoDelay(true);
    const connection: PeerConnection = new PeerConnection(stream, {
      clock,
      timing,
      silenceLimitMs: () =>
        this.#followers.hasReplica(connection) ? timing.silenceLimitMs : spareSilenceLimitMs,
      leadsPings: true,
      handlers: {
        answer: (frame, signal) => this.#answer(connection, peer, frame, signal),
        push: ({ header }) => this.#takePush(connection, header),
        heard: () => this.heardMs.set(peer.name, clock.monotonicMs()),
        closed: (reason) => {
          this.#connections.delete(connection);
          this.#followers.delete(connection);
          this.#hub.forget(connection);
          logger.debug({ member: peer.name, cause: reason.message }, 'a member disconnected');
        },
      },
    });
    this.#connections.set(connection, peer);
  }

  async #answer(connection: PeerConnection, peer: Peer, frame: Frame, parent: AbortSignal): Promise<Fields> {
    const { header, payload } = frame;
    using deadline = createDeadline(this.#options.clock, requestLimitMs, 'answering a member', parent);
    if (this.#options.term() === undefined && relayed.has(header['method']))
      return await this.#hub.forward(connection, frame, deadline.signal);
    switch (header['method']) {
      case 'leader':
        // The caller has lost its leader. This member may have been elected without having noticed yet.
        await this.#waitForTerm(header['isSuccessor'] === true ? successorLooks : 1);
        await this.#waitForLeader(header, deadline.signal);
        return { leader: this.#options.leader(), term: this.#options.term()?.term };
      case 'follow':
        if (typeof header['waitMs'] === 'number')
          await this.#options.waitForTarget(Math.min(header['waitMs'], longestWaitMs), deadline.signal);
        if (this.#options.term() !== undefined) return await this.#follow(connection, peer, header);
        return await this.#hub.follow(connection, peer, frame, deadline.signal);
      case 'attach':
        return await this.#attach(connection, String(header['member']), header);
      case 'leave':
        return await this.#seeOff(peer, header);
      case 'commit': {
        const { transaction, transactionId } = decodeTransaction(header, payload);
        this.#refuseFormerSession(header);
        return { result: await this.#leadingTerm().submit(transaction, transactionId, deadline.signal) };
      }
      case 'read-point':
        return { revision: await this.#leadingTerm().readPoint() };
      case 'report': {
        this.#refuseFormerSession(header);
        const member = (header['member'] as string | undefined) ?? peer.name;
        return { isTaken: await this.#options.takeReport(member, header['report']) };
      }
      default:
        throw new ConsensusError('Closed', `answering the unknown request ${String(header['method'])}`);
    }
  }

  async #waitForTerm(looks: number): Promise<void> {
    for (let look = 0; look < looks && this.#options.term() === undefined; look += 1) {
      await this.#options.lookForTerm();
    }
  }

  /** Long-polls a leader lookup until this member knows a leader other than the one that the caller has lost. */
  async #waitForLeader({ waitMs, lost }: Header, signal: AbortSignal): Promise<void> {
    if (typeof waitMs !== 'number') return;
    const { clock, leader, term } = this.#options;
    const untilMs = clock.monotonicMs() + Math.min(waitMs, longestWaitMs);
    const isNews = (): boolean => term() !== undefined || (leader() !== undefined && leader() !== lost);
    while (!isNews() && clock.monotonicMs() < untilMs) await clock.sleep(waitStepMs, signal);
  }

  async #follow(connection: PeerConnection, peer: Peer, header: Header): Promise<Fields> {
    const { state, clock, logger } = this.#options;
    const term = this.#leadingTerm();
    const hasReplica = header['hasReplica'] !== false;
    const isPinned = header['direct'] === true;
    const hubs = hasReplica || isPinned ? [] : this.#followers.listHubsForSpare();
    if (hubs.length > 0) return { hubs };
    const revision = readCount(header['revision']);
    const answer = await this.#attach(connection, peer.name, header);
    const diskLevel = readDiskLevel(header['diskLevel']);
    this.#hub.forget(connection);
    this.#followers.add(connection, { name: peer.name, hasReplica, diskLevel, isPinned });
    if (diskLevel !== 'ok') this.#options.onDiskLevels();
    startChangeFeed(connection, { term, state, clock, frames: this.#frames }, revision);
    logger.debug({ member: peer.name, revision }, 'a member is following');
    return { ...answer, isDirect: true };
  }

  /** Returns whether the member may stop now. The role controller continues even if the member stops waiting. */
  async #seeOff({ name }: Peer, { waitMs }: Header): Promise<Fields> {
    this.#leadingTerm();
    const limitMs = Math.min(Number(waitMs), longestWaitMs);
    return { isDone: await this.#options.departures.announce(name, limitMs) };
  }

  async #attach(connection: PeerConnection, member: string, { session, isLeaving }: Header): Promise<Fields> {
    const term = this.#leadingTerm();
    if (this.#options.peers.findByName(member) === undefined)
      throw new ConsensusError('Closed', `serving ${member.slice(0, 64)}, which is not a member`);
    // A hub may have held this request while its sender gave up and followed elsewhere.
    if (isEarlierSession(String(session), this.#sessions.get(member)))
      throw new ConsensusError('NotLeader', `attaching member ${member}, which has reconnected`);
    this.#sessions.set(member, String(session));
    const sender = this.#connections.get(connection)?.name ?? member;
    if (sender === member) this.relays.delete(member);
    else this.relays.set(member, sender);
    if (isLeaving !== true) this.#options.departures.returned(member);
    this.#closeOthersOf(member, connection);
    // Finish the writes from the member's previous connection first, so that `settledRevision` covers all that committed.
    await term.settle();
    return { term: term.term, leader: term.leader, settledRevision: this.#options.state.revision };
  }

  /** Rejects a write that was delayed at a hub. Its sender has reconnected, and has concluded that it was not committed. */
  #refuseFormerSession(header: Header): void {
    const member = header['member'] as string | undefined;
    if (member === undefined || this.#sessions.get(member) === header['session']) return;
    throw new ConsensusError('NotLeader', `committing for member ${member}, which has reconnected`);
  }

  #takePush(connection: PeerConnection, header: Header): void {
    if (header['topic'] === 'heard') this.#hearOfOthers(header);
    else if (header['topic'] === 'replica')
      this.#followers.update(connection, { hasReplica: header['hasReplica'] === true });
    else if (header['topic'] === 'disk') {
      this.#followers.update(connection, { diskLevel: readDiskLevel(header['level']) });
      this.#options.onDiskLevels();
    }
  }

  #hearOfOthers({ silentMs }: Header): void {
    const { clock, peers } = this.#options;
    const nowMs = clock.monotonicMs();
    for (const [name, ms] of silentMs as readonly (readonly [string, number])[]) {
      // Ignore negative values: a member last heard in the future would never be reported as missing.
      if (!(ms >= 0) || peers.findByName(name) === undefined) continue;
      this.heardMs.set(name, Math.max(this.heardMs.get(name) ?? 0, nowMs - ms));
    }
  }

  #leadingTerm(): LeadingTerm {
    const term = this.#options.term();
    if (term !== undefined) return term;
    throw new ConsensusError(
      'NotLeader',
      `this member is not the leader, which is ${this.#options.leader() ?? 'not known'}`,
    );
  }

  /** A member follows over one connection only, so any older one is dead and has not timed out yet. */
  #closeOthersOf(name: string, kept: PeerConnection): void {
    for (const [connection, owner] of [...this.#connections]) {
      if (owner.name === name && connection !== kept) connection.close(new Error('the member reconnected'));
    }
  }

  /** Closes the connections of removed members, including those opened before the removal. */
  #dropNonMembers(): void {
    for (const [connection, { name, publicKeySha256 }] of [...this.#connections]) {
      const current = this.#options.peers.findByPublicKey(publicKeySha256);
      if (current === undefined) connection.close(new Error('removed'));
      // Until a renamed member restarts, its connection is tracked under the old name.
      else if (current.name !== name) this.heardMs.set(current.name, this.heardMs.get(name) ?? 0);
    }
  }
}

/** Members of earlier releases do not report a disk level. */
function readDiskLevel(value: unknown): DiskLevel {
  return value === 'full' || value === 'low' ? value : 'ok';
}
