import type { ReadonlySignal } from '@preact/signals';

import { onDemand, share } from './on-demand.ts';
import { request, rest, type RequestOptions } from './request.ts';

/** The last answer stays beside an error. Neither is there while the first one is on its way. */
export interface Answer<T> {
  readonly value?: T | undefined;
  readonly error?: unknown;
}

const known = new Map<string, ReadonlySignal<Answer<unknown>>>();
const retryMs = 5_000;
// After nothing shows it any more. A page is open for weeks, and each object that is looked at has answers of its own.
const keptMs = 300_000;

/** What cannot be watched: it is asked for again and again, while the page shows it and somebody looks at the page. */
export function asked<T>(path: string, everyMs: number, options: RequestOptions = {}): Answer<T> {
  const key = JSON.stringify([path, options]);
  const answer = share(known, key, () => poll(key, everyMs, () => request(path, options)));
  return answer.value as Answer<T>; // the caller knows what the path answers
}

function poll(key: string, everyMs: number, load: () => Promise<unknown>): ReadonlySignal<Answer<unknown>> {
  let forgetting: number | undefined;
  const forget = (): void => {
    if (known.get(key) === answer) known.delete(key);
  };
  const keep = async (set: (next: Answer<unknown>) => void, stopped: AbortSignal): Promise<void> => {
    clearTimeout(forgetting);
    stopped.addEventListener('abort', () => (forgetting = setTimeout(forget, keptMs)));
    while (!stopped.aborted) {
      try {
        set({ value: await load() });
        await rest(everyMs);
      } catch (error) {
        set({ value: answer.peek().value, error });
        await rest(Math.min(everyMs, retryMs));
      }
    }
  };
  const answer: ReadonlySignal<Answer<unknown>> = onDemand({}, keep, { lingers: false });
  return answer;
}
