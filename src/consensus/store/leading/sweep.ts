import assert from 'node:assert/strict';

import type { StoreState } from '../state/store-state.ts';
import { revisionOf, type LoggedKey, type LogTable, type RowRange } from './log-table.ts';

// Writers are blocked for one step, which is about 5 ms of work plus a Raft round.
const rowsAtOnce = 512;

/**
 * Removes the rows that no revision at or above the compaction floor can see, oldest first. Rows superseded at about the same
 * time are adjacent, so they are deleted in runs. Deleting each row as it is superseded costs ten to forty times as much,
 * because its page goes through Raft once per row. A sweep keeps the floor that it started with, so a deletion row is never
 * removed before the row that it deleted, which would otherwise reappear at the next start.
 */
export class CompactionSweep {
  readonly #log: LogTable;
  readonly #view: FloorView;
  #next = 0;
  #hasMore = true;

  constructor(log: LogTable, state: StoreState) {
    this.#log = log;
    this.#view = new FloorView(state);
  }

  get hasMore(): boolean {
    return this.#hasMore;
  }

  /**
   * Scans the next rows, and deletes those that are superseded. No commit may run during a step, and no compaction between
   * steps.
   */
  async step(): Promise<void> {
    const rows = await this.#log.look(this.#next, this.#view.floor, rowsAtOnce);
    this.#view.follow();
    const runs = findRuns(rows, (row) => !this.#view.isNeeded(row));
    if (runs.length > 0) await this.#log.remove(runs);
    this.#next = (rows.at(-1)?.position ?? 0) + 1;
    this.#hasMore = rows.length === rowsAtOnce;
  }
}

/** Tracks which row of each key a reader at the floor needs, while new revisions are committed. */
class FloorView {
  readonly floor: number;
  readonly #state: StoreState;
  /** For each key changed after the floor: the revision of its value at the floor, or 0 if it did not exist. */
  readonly #held = new Map<string, number>();
  #followed: number;

  constructor(state: StoreState) {
    this.#state = state;
    this.floor = state.compactedRevision;
    this.#followed = this.floor;
  }

  /** Processes the revisions committed since the last call. */
  follow(): void {
    const { history } = this.#state;
    assert(history.floor <= this.#followed, 'history that a sweep needs was dropped');
    for (const { revision, changes } of history.after(this.#followed)) {
      for (const { key, previous } of changes) {
        if (!this.#held.has(key)) this.#held.set(key, previous?.revision ?? 0);
      }
      this.#followed = revision;
    }
  }

  /** For rows at or below the floor. Deletion rows are never needed, because a key without a row does not exist. */
  isNeeded({ position, key, isDeletion }: LoggedKey): boolean {
    const held = this.#held.get(key) ?? this.#state.get(key)?.revision;
    return !isDeletion && held === revisionOf(position);
  }
}

/** Groups the rows for which `isGone` is true into consecutive runs. */
function findRuns(rows: readonly LoggedKey[], isGone: (row: LoggedKey) => boolean): readonly RowRange[] {
  const runs: [number, number][] = [];
  let open: [number, number] | undefined;
  for (const row of rows) {
    if (!isGone(row)) {
      open = undefined;
      continue;
    }
    if (open === undefined) {
      open = [row.position, row.position];
      runs.push(open);
    }
    open[1] = row.position;
  }
  return runs;
}
