import { isDeepStrictEqual } from 'node:util';
import type { MemberStatusStrayVolume as StrayVolume } from '../../api/generated/member.ts';

/** The volumes that this host has and the cluster does not know here. The member agent tells them. */
export class StrayVolumes {
  readonly #known: Map<string, StrayVolume>;
  readonly #watchers = new Set<() => void>();

  /** Begins with what was told before: a request to discard one lasts only while it is told. */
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
