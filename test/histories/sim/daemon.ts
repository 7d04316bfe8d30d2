import type { RunningMember } from '../../../src/daemon/run/run-member.ts';
import type { Machine } from './machine.ts';
import { Owner } from './virtual-time.ts';

/** One musterd process. */
export class Daemon extends Owner {
  readonly machine: Machine;
  /** How its watches of a resource lag, by the resource's plural. */
  readonly stale = new Map<string, { readonly untilMs: number; readonly lagMs: number }>();
  readonly #onKill = new Set<() => void>();
  /** Set once it serves its API. */
  member: RunningMember | undefined;

  constructor(machine: Machine) {
    super();
    this.machine = machine;
  }

  /** Returns a function that unsubscribes. */
  onKill(listener: () => void): () => void {
    this.#onKill.add(listener);
    return () => this.#onKill.delete(listener);
  }

  override kill(): void {
    super.kill();
    for (const listener of this.#onKill) listener();
  }
}
