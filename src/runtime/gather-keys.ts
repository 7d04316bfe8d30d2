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
 * Batches keys during a burst. A key passes at once, unless it closely follows another while the queue is busy; keys then pass
 * once per window, until a window has at most one. In a burst, an object that changed several times is thus handled once, and
 * the resulting writes share commits. A client that waits for each result is not delayed.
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
