/** A closed gate. Disposing it lets starts through again. */
export interface StartLockHandle extends Disposable {
  /** Resolves when the starts in progress have finished, so that the disk's users are known. */
  readonly settled: Promise<unknown>;
  /** Opens the gate before the work has ended. */
  open(): void;
  /** Whether an instance has begun to use the disk since the gate was closed, because the gate was opened early. */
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
 * Excludes starts during work that needs an idle disk. Checking for running instances is not enough: it misses
 * one that is starting, or that starts afterwards. A root disk is identified by its instance's name on this
 * host, and a volume by its path.
 */
export class InstanceStartLock {
  /** One barrier per disk, because a disk has one job at a time. */
  readonly #barriers = new Map<string, Barrier>();
  readonly #starts = new Set<Start>();

  /**
   * Registers a start or hot-plug with these disks until the result is disposed, or returns the work that it must wait for.
   */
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

  close(disk: string, doing: string): StartLockHandle {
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
