import { Observable } from 'rxjs';
import type { Clock } from '../base/clock.ts';
import { KeyStream } from './key-stream.ts';

interface Gathering {
  /** Whether the queue is handling a key now. */
  readonly isBusy: () => boolean;
  readonly windowMs: number;
  readonly clock: Clock;
}

/**
 * Passes keys on at once, until one follows another closely while the queue is still busy. Then they are passed on once per
 * window, for as long as each window has more than one. The resulting writes share commits instead of alternating with those
 * of the client, and an object that changed several times is handled once. A client that waits for each result is not delayed.
 */
export function gatherKeys({ keys }: KeyStream, { isBusy, windowMs, clock }: Gathering): KeyStream {
  return new KeyStream(
    new Observable<string>((observer) => {
      let lastMs = Number.NEGATIVE_INFINITY;
      let held: string[] = [];
      let cancelWindow: (() => void) | undefined;
      const endWindow = (): void => {
        const due = held;
        held = [];
        cancelWindow = due.length > 1 ? clock.after(windowMs, endWindow) : undefined;
        for (const key of new Set(due)) observer.next(key);
      };
      const subscription = keys.subscribe((key) => {
        const nowMs = clock.monotonicMs();
        if (nowMs - lastMs < windowMs && isBusy()) cancelWindow ??= clock.after(windowMs, endWindow);
        lastMs = nowMs;
        if (cancelWindow === undefined) observer.next(key);
        else held.push(key);
      });
      return () => {
        subscription.unsubscribe();
        cancelWindow?.();
      };
    }),
  );
}
