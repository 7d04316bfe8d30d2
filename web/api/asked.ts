import type { ReadonlySignal } from '@preact/signals';

import { onDemand, share } from './on-demand.ts';
import { request, sleep, type RequestOptions } from './request.ts';

/** The last answer stays beside an error. Neither is there while the first one is on its way. */
export interface Answer<T> {
  readonly value?: T | undefined;
  readonly error?: unknown;
}

const known = new Map<string, ReadonlySignal<Answer<unknown>>>();
const retryMs = 5_000;

/** What cannot be watched: it is asked for again and again, while the page shows it and somebody looks at the page. */
export function asked<T>(path: string, everyMs: number, options: RequestOptions = {}): Answer<T> {
  const keep = async (set: (answer: Answer<unknown>) => void, signal: AbortSignal): Promise<void> => {
    for (let value: unknown; !signal.aborted;) {
      let pauseMs = everyMs;
      try {
        value = await request(path, options);
        set({ value });
      } catch (error) {
        set({ value, error });
        pauseMs = Math.min(everyMs, retryMs);
      }
      await sleep(pauseMs);
      while (document.hidden) await sleep(1_000);
    }
  };
  const answer = share(known, JSON.stringify([path, options]), () => onDemand({}, keep, { lingers: false }));
  return answer.value as Answer<T>; // the caller knows what the path answers
}
