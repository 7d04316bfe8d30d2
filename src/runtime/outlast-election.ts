import { setTimeout as sleep } from 'node:timers/promises';
import { isApiError } from '../api/api-error.ts';

const patienceMs = 60_000;
const pauseMs = 300;

/** For a step of a long command, which must bear being repeated: the leader may change meanwhile, often because of that command. */
export async function outlastElection<T>(step: () => Promise<T>): Promise<T> {
  const endMs = performance.now() + patienceMs;
  for (;;) {
    try {
      return await step();
    } catch (error) {
      if (!isApiError(error, 'ServiceUnavailable', 'Timeout') || performance.now() > endMs) throw error;
      await sleep(pauseMs);
    }
  }
}
