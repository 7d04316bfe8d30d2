import { setTimeout as sleep } from 'node:timers/promises';
import { isApiError } from '../api/api-error.ts';

const timeoutMs = 60_000;
const pauseMs = 300;
export const electionReasons = ['ServiceUnavailable', 'Timeout'] as const;

/** Retries an idempotent step of a long command during a leader change, which that command itself often causes. */
export async function retryDuringElection<T>(step: () => Promise<T>): Promise<T> {
  const endMs = performance.now() + timeoutMs;
  for (;;) {
    try {
      return await step();
    } catch (error) {
      if (!isApiError(error, ...electionReasons) || performance.now() > endMs) throw error;
      await sleep(pauseMs);
    }
  }
}
