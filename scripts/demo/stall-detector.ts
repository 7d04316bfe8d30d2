import type { Obstacle } from './demo-state.ts';

// After a resume, objects say for some seconds what was wrong before.
const timeoutMs = 30_000;

/** Answers, at each look, which obstacles have been there for so long that waiting for them is pointless. */
export function createStallDetector(): (
  obstacles: readonly Obstacle[],
  nowMs: number,
) => readonly Obstacle[] {
  let since: ReadonlyMap<string, number> = new Map();
  return (obstacles, nowMs) => {
    const stalled = obstacles.filter(({ isStalled }) => isStalled);
    since = new Map(stalled.map(({ about }) => [about, since.get(about) ?? nowMs]));
    return stalled.filter(({ about }) => nowMs - (since.get(about) ?? nowMs) >= timeoutMs);
  };
}
