import { setTimeout as delay } from 'node:timers/promises';

/** The cases in which time itself is the input of a test. In none of them does a slower machine make the test fail. */
type Purpose =
  /** A fault, a delay or a load lasts this long, or begins this late. */
  | 'fault'
  /** The test then asserts that something has not happened. */
  | 'absence'
  /** A lease, a token or a timeout runs out. */
  | 'expiry'
  /** The pause between two rounds of a loop. */
  | 'pacing';

/** Lets real time pass. To wait for something to happen, use `eventually` or `waitUntil`. */
export function elapse(ms: number, _purpose: Purpose): Promise<void> {
  return delay(ms);
}
