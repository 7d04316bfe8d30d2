import type { Duplex } from 'node:stream';

import type { Clock } from '../../base/clock.ts';
import { ConsensusError } from '../consensus-error.ts';
import type { DiskLevel } from '../space/disk-level.ts';
import type { RevisionFeed } from '../store/leading/revision-feed.ts';
import type { StoreState } from '../store/state/store-state.ts';
import { FeedReader } from './feed-reader.ts';
import type { Frame } from './frame.ts';
import { PeerConnection, type PeerTiming } from './peer-connection.ts';

export interface FollowerConnectionOptions {
  readonly state: StoreState;
  readonly clock: Clock;
  readonly timing: PeerTiming;
  readonly onQuiet: () => void;
  readonly onSpace: (level: DiskLevel) => void;
  readonly onSuccessor: (member: string) => void;
  readonly onHubs: (members: readonly string[]) => void;
}

/** One leader's change feed, as this member has applied it. */
export interface Subscription extends Disposable {
  readonly feed: RevisionFeed;
  /** Resolves with the cause when the connection closes, or when the hub at its other end loses the leader. */
  readonly ended: Promise<Error>;
}

/** A follower's end of a connection to the leader or a hub. A connection to a hub carries the feeds of successive leaders. */
export class FollowerConnection {
  readonly connection: PeerConnection;
  readonly #options: FollowerConnectionOptions;
  #current: { readonly reader: FeedReader; readonly end: (cause: Error) => void } | undefined;

  constructor(stream: Duplex, options: FollowerConnectionOptions) {
    this.#options = options;
    this.connection = new PeerConnection(stream, {
      clock: options.clock,
      timing: options.timing,
      leadsPings: false,
      handlers: {
        answer: () => Promise.reject(new ConsensusError('NotLeader', 'a follower answers no requests')),
        push: (frame) => this.#takePush(frame),
        heard: () => undefined,
        quiet: options.onQuiet,
        closed: (cause) => this.#current?.end(cause),
      },
    });
  }

  /** Call before the `follow` request, because the feed's first frames can arrive together with the response. */
  subscribe(): Subscription {
    const reader = new FeedReader(this.#options.state);
    const { promise: ended, resolve: end } = Promise.withResolvers<Error>();
    this.#current = { reader, end };
    return { feed: reader.feed, ended, [Symbol.dispose]: () => reader.feed.end() };
  }

  #takePush(frame: Frame): void {
    const { topic, member, members, level } = frame.header;
    if (topic === 'successor') this.#options.onSuccessor(member as string);
    else if (topic === 'space') this.#options.onSpace(level as DiskLevel);
    else if (topic === 'detached') this.#current?.end(new Error('the hub has lost the leader'));
    else if (topic === 'hubs') {
      this.#current?.reader.feed.announceHubs(members as readonly string[]);
      this.#options.onHubs(members as readonly string[]);
    } else this.#current?.reader.read(frame);
  }
}
