import { retry } from './retry.ts';

/** An attempt often starts a program. In a long wait, as for a VM to boot, that must not take the CPU from the VM. */
const choosePauseMs = (waitedMs: number): number => Math.min(Math.max(waitedMs / 20, 150), 2_000);

/** Not for measurements, because its pauses grow. Tries until it succeeds; the last failure is what the test reports. */
export async function eventually<T>(what: string, timeoutMs: number, attempt: () => Promise<T>): Promise<T> {
  try {
    return await retry(attempt, timeoutMs, choosePauseMs);
  } catch (error) {
    const last = error instanceof Error ? error.message : String(error);
    throw new Error(`no ${what} within ${timeoutMs / 1_000} s; last seen: ${last}`, { cause: error });
  }
}
