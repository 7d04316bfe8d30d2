import { setTimeout as delay } from 'node:timers/promises';

import { describeError } from '../../src/base/describe-error.ts';
import type { ClusterApi } from '../../src/runtime/cluster-api.ts';
import {
  describeProgress,
  findUnprepared,
  findUnready,
  isComplete,
  readDemoState,
  type DemoState,
  type DemoTargets,
  type Obstacle,
} from './demo-state.ts';
import { createStallDetector } from './stall-detector.ts';

const readyTimeoutMs = 180_000;
const lookAgainMs = 250;
// So long somebody looks at a silent terminal before wondering.
const quietMs = 5_000;

/** One look: the result once there is one, and what stands in its way until then. */
interface Look<T> {
  readonly result?: T | undefined;
  readonly progress?: readonly string[];
  readonly obstacles: readonly Obstacle[];
}

/** Waits until every member has the pool and the network that the demo's instances are on. */
export async function waitUntilPrepared(
  clusterApi: ClusterApi,
  memberCount: number,
  report: (line: string) => void,
  interrupted: AbortSignal,
): Promise<void> {
  await waitFor(report, interrupted, async (signal) => {
    const obstacles = await findUnprepared(clusterApi, memberCount, signal);
    return { obstacles, result: obstacles.length === 0 ? true : undefined };
  });
}

/** Reports each stage when it changes, until everything of the demo is ready. */
export async function waitUntilReady(
  clusterApi: ClusterApi,
  wanted: DemoTargets,
  report: (line: string) => void,
  interrupted: AbortSignal,
): Promise<DemoState> {
  return waitFor(report, interrupted, async (signal) => {
    const state = await readDemoState(clusterApi, signal);
    return {
      progress: describeProgress(state, wanted),
      obstacles: findUnready(state, wanted),
      result: isComplete(state, wanted) ? state : undefined,
    };
  });
}

/** Ends with what is not ready, and why, when the time is over or when waiting has become pointless. */
export async function waitFor<T>(
  report: (line: string) => void,
  interrupted: AbortSignal,
  look: (signal: AbortSignal) => Promise<Look<T>>,
): Promise<T> {
  const deadline = AbortSignal.timeout(readyTimeoutMs);
  const signal = AbortSignal.any([deadline, interrupted]);
  const isOver = (): boolean => signal.aborted;
  const teller = createTeller(report);
  const findHopeless = createStallDetector();
  let reasons: readonly string[] = [];
  while (!isOver()) {
    try {
      const { result, progress = [], obstacles } = await look(signal);
      for (const line of progress) teller.report(line);
      if (result !== undefined) return result;
      const hopeless = findHopeless(obstacles, performance.now());
      if (hopeless.length > 0) throw new HopelessError(formatReasons('not ready', hopeless.map(describe)));
      reasons = obstacles.length > 0 ? obstacles.map(describe) : progress;
    } catch (error) {
      if (error instanceof HopelessError) throw error;
      // The API is not up yet, or its leader is being elected; the deadline decides how long that may take.
      if (!isOver()) reasons = [describeError(error)];
    }
    teller.remind(reasons);
    await delay(lookAgainMs);
  }
  if (!deadline.aborted) interrupted.throwIfAborted();
  throw new Error(formatReasons(`not ready after ${readyTimeoutMs / 1000} s`, reasons));
}

class HopelessError extends Error {}

function describe({ about, message }: Obstacle): string {
  return `${about}: ${message}`;
}

function formatReasons(what: string, reasons: readonly string[]): string {
  return [`${what}:`, ...reasons].join('\n  ');
}

/** Says every line once, and what is waited for when there was nothing to say for a while. */
function createTeller(report: (line: string) => void) {
  const told = new Set<string>();
  let lastMs = performance.now();
  const say = (line: string): void => {
    report(line);
    lastMs = performance.now();
  };
  return {
    report(line: string): void {
      if (!told.has(line)) say(line);
      told.add(line);
    },
    remind(reasons: readonly string[]): void {
      if (performance.now() - lastMs < quietMs) return;
      for (const reason of reasons) say(`waiting for ${reason}`);
    },
  };
}
