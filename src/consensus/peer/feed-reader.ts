import { ConsensusError } from '../consensus-error.ts';
import { RevisionFeed } from '../store/leading/revision-feed.ts';
import { RevisionHistory } from '../store/state/history.ts';
import { KeySpace } from '../store/state/key-space.ts';
import type { StoreState } from '../store/state/store-state.ts';
import type { Frame } from './frame.ts';
import { decodeEntries, decodeRevisions } from './messages.ts';

/** Applies the leader's change feed. Throws on a gap, which closes the connection; the next connection fills the gap. */
export class FeedReader {
  readonly #state: StoreState;
  /** Republishes the applied revisions, for members that follow through this one. */
  readonly feed = new RevisionFeed();
  #snapshot: KeySpace | undefined;

  constructor(state: StoreState) {
    this.#state = state;
  }

  read({ header, payload }: Frame): void {
    switch (header['topic']) {
      case 'revisions':
        this.#readRevisions({ header, payload });
        break;
      case 'snapshot-start':
        this.#snapshot = new KeySpace();
        break;
      case 'snapshot-part':
        for (const entry of decodeEntries(header, payload)) this.#snapshot?.set(entry);
        break;
      case 'snapshot-end':
        this.#install(header['revision'] as number);
        break;
      case 'floor':
        this.#compact(header['compacted'] as number);
        this.feed.publish([], this.#state.compactedRevision);
        break;
      default:
      // Ignore unknown topics, which a later release may add.
    }
  }

  #readRevisions({ header, payload }: Frame): void {
    const { revision } = this.#state;
    const next = decodeRevisions(header, payload).filter((committed) => committed.revision > revision);
    const first = next[0];
    if (first !== undefined && first.revision !== revision + 1) {
      throw new ConsensusError(
        'Closed',
        `the change feed has a gap between revisions ${revision} and ${first.revision}`,
      );
    }
    this.#state.apply(next);
    const compacted = header['compacted'] as number | undefined;
    if (compacted !== undefined) this.#compact(compacted);
    this.feed.publish(next, this.#state.compactedRevision);
  }

  #install(revision: number): void {
    if (this.#snapshot === undefined) return;
    this.#state.install({ revision, keys: this.#snapshot, history: new RevisionHistory(revision) });
    this.#snapshot = undefined;
  }

  #compact(revision: number): void {
    if (revision > this.#state.compactedRevision)
      this.#state.compact(Math.min(revision, this.#state.revision));
  }
}
