import { isDeepStrictEqual } from 'node:util';
import type { MemberStatusStrayVolume as StrayVolume } from '../../api/generated/member.ts';

/** The local volumes that the cluster does not expect on this host. The member agent reports them. */
export class StrayVolumes {
  readonly #known: Map<string, StrayVolume>;
  readonly #watchers = new Set<() => void>();

  /** Starts with the previously reported orphans, because a request to discard one is dropped once it is no longer reported. */
  constructor(told: readonly StrayVolume[]) {
    this.#known = new Map(told.map((stray) => [stray.id, stray]));
  }

  set(id: string, stray: StrayVolume | undefined): void {
    if (isDeepStrictEqual(this.#known.get(id), stray)) return;
    if (stray === undefined) this.#known.delete(id);
    else this.#known.set(id, stray);
    for (const report of this.#watchers) report();
  }

  list(): readonly StrayVolume[] {
    return [...this.#known.values()].toSorted((a, b) => (a.id < b.id ? -1 : 1));
  }

  subscribe(changed: () => void): void {
    this.#watchers.add(changed);
  }
}
