// A mount or a loop device does not say which run made it. So a pass counts only once all that appeared during its run has gone.

export interface PendingPass {
  readonly name: string;
  /** The mounts and loop devices that there were at the start of the run. */
  readonly before: readonly string[];
  readonly record: () => Promise<void>;
}

export interface PendingPasses {
  /** Call it as the run ends, because whatever appears later is not the run's. */
  add(pass: PendingPass): void;
  /** Records each pass for which nothing is left. */
  recordClean(): Promise<void>;
  /** What is left, by the name of each run that may have left it. */
  listSuspects(): ReadonlyMap<string, readonly string[]>;
}

/** `list` returns the mounts and loop devices that there are now. */
export function trackPendingPasses(list: () => readonly string[]): PendingPasses {
  const pending = new Map<PendingPass, readonly string[]>();
  function forgetRemoved(): void {
    const present = list();
    for (const [pass, appeared] of pending) {
      const left = appeared.filter((one) => present.includes(one));
      pending.set(pass, left);
    }
  }
  return {
    add(pass) {
      const appeared = list().filter((one) => !pass.before.includes(one));
      pending.set(pass, appeared);
    },
    async recordClean() {
      forgetRemoved();
      const clean = [...pending].filter(([, left]) => left.length === 0).map(([pass]) => pass);
      // All before the first await, because another run may end in the meantime.
      for (const pass of clean) pending.delete(pass);
      for (const pass of clean) await pass.record();
    },
    listSuspects() {
      forgetRemoved();
      const suspects = [...pending].filter(([, left]) => left.length > 0);
      return new Map(suspects.map(([{ name }, left]) => [name, left]));
    },
  };
}
