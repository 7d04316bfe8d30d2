import type { DiskLevel } from '../../space/disk-level.ts';
import type { CommittedRevision } from '../state/store-state.ts';

export interface FeedSubscriber {
  /** Receives the committed revisions in order, and the compaction floor. Must not block. */
  readonly publish: (batch: readonly CommittedRevision[], compactedRevision: number) => void;
  /** Called when the term has ended. */
  readonly ended: () => void;
  /** Called before a handover, with the name of the member that should lead next. */
  readonly successor?: (member: string) => void;
  /** Receives the cluster's disk level, with which the next leader starts. */
  readonly space?: (level: DiskLevel) => void;
  /** Receives the names of the members that relay for the leader. The list is empty in a small cluster. */
  readonly hubs?: (members: readonly string[]) => void;
}

/** What the sequencer of one term committed, for the members that follow it. */
export class RevisionFeed {
  readonly #subscribers = new Set<FeedSubscriber>();
  #hasEnded = false;
  #space: DiskLevel | undefined;
  #hubs: readonly string[] | undefined;

  subscribe(subscriber: FeedSubscriber): () => void {
    if (this.#hasEnded) {
      subscriber.ended();
      return () => undefined;
    }
    this.#subscribers.add(subscriber);
    if (this.#space !== undefined) subscriber.space?.(this.#space);
    if (this.#hubs !== undefined) subscriber.hubs?.(this.#hubs);
    return () => this.#subscribers.delete(subscriber);
  }

  publish(batch: readonly CommittedRevision[], compactedRevision: number): void {
    for (const subscriber of [...this.#subscribers]) subscriber.publish(batch, compactedRevision);
  }

  announceSuccessor(member: string): void {
    for (const subscriber of [...this.#subscribers]) subscriber.successor?.(member);
  }

  announceSpace(level: DiskLevel): void {
    if (level === this.#space) return;
    this.#space = level;
    for (const subscriber of [...this.#subscribers]) subscriber.space?.(level);
  }

  announceHubs(members: readonly string[]): void {
    if (members.join() === this.#hubs?.join()) return;
    this.#hubs = members;
    for (const subscriber of [...this.#subscribers]) subscriber.hubs?.(members);
  }

  end(): void {
    this.#hasEnded = true;
    const subscribers = [...this.#subscribers];
    this.#subscribers.clear();
    for (const subscriber of subscribers) subscriber.ended();
  }
}
