/**
 * The longest CPU time that this thread spends without a turn of its event loop during the step, in milliseconds. Unlike
 * the clock, it does not grow when other processes keep the machine busy.
 */
export async function measureStall<T>(
  step: () => Promise<T>,
): Promise<{ readonly result: T; readonly stallMs: number }> {
  const readMs = (): number => {
    const { user, system } = process.threadCpuUsage();
    return (user + system) / 1_000;
  };
  let longestMs = 0;
  let lastMs = readMs();
  const noteTurn = (): void => {
    const nowMs = readMs();
    [longestMs, lastMs] = [Math.max(longestMs, nowMs - lastMs), nowMs];
  };
  const timer = setInterval(noteTurn, 1);
  const result = await step().finally(() => clearInterval(timer));
  noteTurn();
  return { result, stallMs: longestMs };
}
