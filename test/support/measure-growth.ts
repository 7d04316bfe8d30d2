const factor = 64;
/** Linear work costs the same in one piece, quadratic work 64 times as much; noise is far from both. */
export const maxLinearGrowth = 12;

/**
 * How much more CPU time one input takes than 64 inputs of a 64th of its size. `prepare` builds an input of a
 * size and answers the step that handles it.
 */
export function measureGrowth(prepare: (size: number) => () => unknown, size: number): number {
  const large = prepare(size);
  const small = prepare(Math.ceil(size / factor));
  const pieces = (): void => {
    for (let piece = 0; piece < factor; piece += 1) small();
  };
  small();
  large(); // The first run compiles.
  const attempts = [1, 2].map(() => ({ whole: measure(large), pieces: measure(pieces) }));
  return Math.min(...attempts.map((one) => one.whole)) / Math.min(...attempts.map((one) => one.pieces));
}

const leastMicros = 12_000; // Linux brings the books on a thread up to date every few milliseconds.

/** Microseconds that the step takes of this thread, and not of the clock: others may keep the machine busy. */
function measure(step: () => unknown): number {
  const before = process.threadCpuUsage();
  for (let runs = 1; ; runs += 1) {
    step();
    const { user, system } = process.threadCpuUsage(before);
    if (user + system >= leastMicros) return (user + system) / runs;
  }
}
