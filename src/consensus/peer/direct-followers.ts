import type { Clock } from '../../base/clock.ts';
import type { AssignedRoles } from '../membership/assigned-roles.ts';
import type { PeerDirectory } from '../membership/membership.ts';
import type { DiskLevel } from '../space/disk-level.ts';
import type { RevisionFeed } from '../store/leading/revision-feed.ts';
import type { PeerConnection } from './peer-connection.ts';

export interface Follower {
  readonly name: string;
  readonly hasReplica: boolean;
  readonly diskLevel: DiskLevel;
  /** The member could reach no hub, so it must not be sent to one. */
  readonly isPinned: boolean;
}

export interface DirectFollowersOptions {
  readonly peers: Pick<PeerDirectory, 'list'>;
  readonly clock: Clock;
  readonly term: () => { readonly feed: RevisionFeed } | undefined;
  readonly directSpares: number;
  readonly assignedRoles?: Pick<AssignedRoles, 'has' | 'subscribe'>;
}

type Connection = Pick<PeerConnection, 'close' | 'isClosed'>;

// The delay from a change of the followers to the next review. All members with a replica reach a new leader within it.
const reviewMs = 1_000;

/**
 * The members that are connected to the leader itself: those with a replica, which serve as hubs, and a few spares. A leader
 * that was a hub starts with more spares, and sends them to the other hubs one at a time.
 */
export class DirectFollowers {
  readonly #options: DirectFollowersOptions;
  readonly #followers = new Map<Connection, Follower>();
  #cancelReview: (() => void) | undefined;

  constructor(options: DirectFollowersOptions) {
    this.#options = options;
    options.assignedRoles?.subscribe(() => this.#scheduleReview());
  }

  /** Returns the followers, longest-connected first. */
  list(): readonly Follower[] {
    return [...this.#followers.values()];
  }

  hasReplica(connection: Connection): boolean {
    return this.#followers.get(connection)?.hasReplica === true;
  }

  add(connection: Connection, follower: Follower): void {
    if (connection.isClosed) return;
    this.#followers.set(connection, follower);
    this.#scheduleReview();
  }

  update(connection: Connection, changes: Partial<Follower>): void {
    const follower = this.#followers.get(connection);
    if (follower !== undefined) this.add(connection, { ...follower, ...changes });
  }

  delete(connection: Connection): void {
    if (this.#followers.delete(connection)) this.#scheduleReview();
  }

  /** Returns the hubs that another spare should follow, or an empty list if the leader serves it directly. */
  listHubsForSpare(): readonly string[] {
    this.#scheduleReview();
    return this.#listSpares().length < this.#countDirectSpares() ? [] : this.#listHubs();
  }

  close(): void {
    this.#cancelReview?.();
  }

  /** Returns the followers with the role `event-hub`, or else all with a replica. A witness may be small or far away. */
  #listHubs(): readonly string[] {
    const chosen = this.#listEventHubs();
    if (chosen.length > 0) return chosen;
    return this.#listReplicas().filter((name) => this.#options.assignedRoles?.has(name, 'witness') !== true);
  }

  #listEventHubs(): readonly string[] {
    return this.#listReplicas().filter(
      (name) => this.#options.assignedRoles?.has(name, 'event-hub') === true,
    );
  }

  #listReplicas(): readonly string[] {
    return this.list().flatMap(({ name, hasReplica }) => (hasReplica ? [name] : []));
  }

  /** Hubs that a user has chosen serve all spares, however small the cluster is. */
  #countDirectSpares(): number {
    return this.#listEventHubs().length > 0 ? 0 : this.#options.directSpares;
  }

  #listSpares(): readonly (readonly [Connection, Follower])[] {
    return [...this.#followers].filter(([, { hasReplica }]) => !hasReplica);
  }

  #scheduleReview(): void {
    this.#cancelReview ??= this.#options.clock.after(reviewMs, () => {
      this.#cancelReview = undefined;
      this.#review();
    });
  }

  #review(): void {
    const { peers, term } = this.#options;
    const directSpares = this.#countDirectSpares();
    const hubs = this.#listHubs();
    const spareCount = peers.list().length - 1 - this.#listReplicas().length;
    term()?.feed.announceHubs(spareCount > directSpares ? hubs.toSorted() : []);
    const movable = this.#listSpares().filter(([, { isPinned }]) => !isPinned);
    // The disconnect schedules the next review.
    if (hubs.length > 0) movable[directSpares]?.[0].close(new Error('this member should follow a hub'));
  }
}
