import { setTimeout as delay } from 'node:timers/promises';

import { describeError } from '../../../src/base/describe-error.ts';

export interface Load {
  /** How long a request may take with its retries. */
  readonly waitLimitMs: number;
  readonly request: (server: string, number: number) => Promise<unknown>;
}

export interface LoadReport {
  /** They have the numbers from 0 on. */
  readonly requestCount: number;
  readonly maxRetries: number;
  readonly longestMs: number;
  /** What those said that were retried, and those that ran out of patience. */
  readonly retried: readonly string[];
  readonly failed: readonly string[];
}

const pauseMs = 100;
const retryMs = 1_000;

/** Asks the servers in turn until the signal, as a client does that knows them all: after a failure it waits, and asks the next. */
export async function pollApi(
  servers: readonly string[],
  load: Load,
  signal: AbortSignal,
): Promise<LoadReport> {
  const report = {
    requestCount: 0,
    maxRetries: 0,
    longestMs: 0,
    retried: [] as string[],
    failed: [] as string[],
  };
  for (; !signal.aborted; report.requestCount += 1) {
    const startMs = performance.now();
    for (let retries = 0; ; retries += 1) {
      const server = servers[(report.requestCount + retries) % servers.length] ?? '';
      const problem = await load.request(server, report.requestCount).then(() => undefined, describeError);
      report.maxRetries = Math.max(report.maxRetries, retries);
      if (problem === undefined) break;
      const isLate = performance.now() - startMs > load.waitLimitMs;
      (isLate ? report.failed : report.retried).push(problem);
      if (isLate) break;
      await delay(retryMs);
    }
    report.longestMs = Math.max(report.longestMs, Math.round(performance.now() - startMs));
    await delay(pauseMs);
  }
  return report;
}
