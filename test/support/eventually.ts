import { retry } from './retry.ts';

/** Tries until it succeeds; the last failure is what the test reports. */
export async function eventually<T>(what: string, timeoutMs: number, attempt: () => Promise<T>): Promise<T> {
  try {
    return await retry(attempt, timeoutMs, 150);
  } catch (error) {
    const last = error instanceof Error ? error.message : String(error);
    throw new Error(`no ${what} within ${timeoutMs / 1_000} s; last seen: ${last}`, { cause: error });
  }
}
