import type { Manifest } from '../history/apply-object.ts';
import type { Command, Span } from '../record/recording.ts';

/** The longest that a request can be under way after its client has given up. */
const requestMs = 30_000;

/** What is known of one declared object: its manifest, and what may have made the live object differ from it. */
export class Declaration {
  /** Undefined while it is not in the manifests. */
  manifest: Manifest | undefined;
  /** The successful applies of the present manifest, with the object that each has found or created. */
  #applies: (Span & { readonly uid: string | undefined })[] = [];
  readonly #edits: Pick<Command, 'endMs' | 'outcome' | 'startMs'>[] = [];
  #turn: Promise<unknown> = Promise.resolve();

  /** A tool applies an object once at a time, so an old manifest never overtakes a newer one. */
  inTurn<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#turn.then(work);
    this.#turn = result.catch(() => undefined);
    return result;
  }

  replace(manifest: Manifest | undefined): void {
    this.manifest = manifest;
    this.#applies = [];
  }

  noteApply(manifest: Manifest | undefined, startMs: number, uid: string | undefined): void {
    if (manifest === this.manifest) this.#applies.push({ startMs, endMs: performance.now(), uid });
  }

  /** Takes a user's edit or deletion, which may still be in progress. */
  noteEdit(edit: Pick<Command, 'endMs' | 'outcome' | 'startMs'>): void {
    this.#edits.push(edit);
  }

  /** A restored store has only the applies from before its backup. */
  forgetApplies(sinceMs: number): void {
    this.#applies = this.#applies.filter(({ endMs }) => endMs < sinceMs);
  }

  /**
   * Whether the present manifest was applied before that time, and no user has edited the object since. Another UID means
   * that a user has given the name to another object.
   */
  isUnedited(sinceMs: number, uid: string | undefined): boolean {
    const last = this.#applies.findLast(({ endMs }) => endMs <= sinceMs);
    if (last === undefined || (last.uid !== undefined && last.uid !== uid)) return false;
    return this.#edits.every(
      ({ outcome, endMs }) =>
        outcome === 'refused' || endMs + (outcome === 'unknown' ? requestMs : 0) < last.startMs,
    );
  }
}
