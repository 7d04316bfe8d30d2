/** A closed gate. Disposing it lets starts through again. */
export interface Closure extends Disposable {
  /** Resolves when the starts in progress have finished, so that the disk's users are known. */
  readonly settled: Promise<unknown>;
  /** Opens the gate before the work has ended. */
  open(): void;
  /** Whether a start has passed since. */
  wasPassed(): boolean;
}

interface Barrier {
  readonly doing: string;
  isOpen: boolean;
  wasPassed: boolean;
}

interface Start {
  readonly disks: readonly string[];
  readonly ended: Promise<unknown>;
}

/**
 * Keeps starts apart from work that needs a disk at rest. A look at who runs does not: one that is just starting is not seen,
 * and neither is the one after. A root disk is called by the name of its instance on this host, a volume by its path.
 */
export class StartGate {
  /** One for each disk, which has one job at a time. */
  readonly #barriers = new Map<string, Barrier>();
  readonly #starts = new Set<Start>();

  /** For as long as an instance is being started with these disks, or given them; or what that has to wait for. */
  enter(disks: readonly string[]): Disposable | { readonly waitsFor: string } {
    const barriers = disks.flatMap((disk) => this.#barriers.get(disk) ?? []);
    const closed = barriers.find(({ isOpen }) => !isOpen);
    if (closed !== undefined) return { waitsFor: closed.doing };
    for (const barrier of barriers) barrier.wasPassed = true;
    const { promise: ended, resolve } = Promise.withResolvers<boolean>();
    const start = { disks, ended };
    this.#starts.add(start);
    return { [Symbol.dispose]: () => resolve(this.#starts.delete(start)) };
  }

  close(disk: string, doing: string): Closure {
    const barrier = { doing, isOpen: false, wasPassed: false };
    this.#barriers.set(disk, barrier);
    const underway = [...this.#starts].filter(({ disks }) => disks.includes(disk));
    return {
      settled: Promise.all(underway.map(({ ended }) => ended)),
      open() {
        barrier.isOpen = true;
      },
      wasPassed: () => barrier.wasPassed,
      [Symbol.dispose]: () => this.#barriers.delete(disk),
    };
  }
}
