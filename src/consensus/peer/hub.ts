import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { ConsensusError } from '../consensus-error.ts';
import type { Peer } from '../membership/membership.ts';
import type { RevisionFeed } from '../store/leading/revision-feed.ts';
import type { StoreState } from '../store/state/store-state.ts';
import { type EncodedBatchCache, startChangeFeed } from './follower-stream.ts';
import { encodeFrame, type Frame } from './frame.ts';
import { readCount } from './messages.ts';
import type { PeerConnection } from './peer-connection.ts';

/** This member's direct connection to the leader. */
export interface Upstream {
  readonly term: number;
  readonly connection: PeerConnection;
  /** The revisions that this member has applied. Ends with the connection. */
  readonly feed: RevisionFeed;
}

export interface RelayHubOptions {
  readonly state: StoreState;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly frames: EncodedBatchCache;
  readonly upstream: () => Upstream | undefined;
  /** The monotonic time at which each member was last heard here. */
  readonly heardMs: ReadonlyMap<string, number>;
}

interface Downstream {
  readonly member: string;
  readonly session: string;
  readonly upstream: Upstream;
}

type Fields = Readonly<Record<string, unknown>>;

const reportMs = 1_000;
const noPayload = new Uint8Array(0);

/**
 * A hub: a member that relays between the leader and other members, so that the leader needs no connection to each. It serves
 * the change feed from its own state and forwards requests unchanged. It makes no decisions and never retries. When it
 * loses the leader, it keeps its connections to those members, so that a change of leader costs them no TLS handshake.
 */
export class RelayHub {
  readonly #options: RelayHubOptions;
  readonly #downstream = new Map<PeerConnection, Downstream>();
  #cancelReport: (() => void) | undefined;

  constructor(options: RelayHubOptions) {
    this.#options = options;
  }

  /** Attaches the member at the leader, starts its change feed, and returns the term, the leader and the settled revision. */
  async follow(
    connection: PeerConnection,
    peer: Peer,
    { header }: Frame,
    signal: AbortSignal,
  ): Promise<Fields> {
    const { state, frames, clock } = this.#options;
    const upstream = this.#upstream();
    const session = String(header['session']);
    const revision = readCount(header['revision']);
    const announced = { fields: { member: peer.name, session }, payload: noPayload };
    const { header: answer } = await upstream.connection.request(announced, 'attach', signal);
    const { term, leader, settledRevision } = answer;
    // Catch up first, because the feed would roll back a member that is ahead of this hub.
    await state.waitForRevision(Math.max(revision, settledRevision as number), signal);
    if (upstream !== this.#options.upstream() || connection.isClosed) throw notFollowing();
    this.#downstream.set(connection, { member: peer.name, session, upstream });
    this.#scheduleReport();
    this.#options.logger.debug({ member: peer.name, revision }, 'a member is following through this hub');
    startChangeFeed(
      connection,
      { term: upstream, state, frames, clock, isKept: header['canStay'] === true },
      revision,
    );
    return { term, leader, settledRevision };
  }

  /** Forwards a downstream member's request to the leader that the member was attached to. */
  async forward(
    connection: PeerConnection,
    { header, payload }: Frame,
    signal: AbortSignal,
  ): Promise<Fields> {
    const downstream = this.#downstream.get(connection);
    if (downstream === undefined || downstream.upstream !== this.#options.upstream()) throw notFollowing();
    const { kind: _kind, id: _id, method, ...fields } = header;
    const { member, session, upstream } = downstream;
    const encoded = { fields: { ...fields, member, session }, payload };
    const answer = await upstream.connection.request(encoded, String(method), signal);
    const { kind: _answerKind, id: _answerId, ...result } = answer.header;
    return result;
  }

  forget(connection: PeerConnection): void {
    this.#downstream.delete(connection);
  }

  close(): void {
    this.#cancelReport?.();
  }

  #upstream(): Upstream {
    const upstream = this.#options.upstream();
    if (upstream === undefined || upstream.connection.isClosed) throw notFollowing();
    return upstream;
  }

  /** Reports when each downstream member was last heard. The leader has no other way to know that they are alive. */
  #scheduleReport(): void {
    this.#cancelReport ??= this.#options.clock.after(reportMs, () => {
      this.#cancelReport = undefined;
      const { clock, heardMs } = this.#options;
      const nowMs = clock.monotonicMs();
      const silentMs = [...this.#downstream.values()].map(({ member }) => [
        member,
        nowMs - (heardMs.get(member) ?? nowMs),
      ]);
      if (silentMs.length === 0) return;
      this.#options.upstream()?.connection.push(encodeFrame({ kind: 'push', topic: 'heard', silentMs }));
      this.#scheduleReport();
    });
  }
}

function notFollowing(): ConsensusError {
  return new ConsensusError(
    'NotLeader',
    'this member cannot relay: it has no direct connection to the leader',
  );
}
