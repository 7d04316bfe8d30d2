import type { ReadonlySignal } from '@preact/signals';

import { onDemand, share } from './on-demand.ts';
import { request, rest, type RequestOptions } from './request.ts';

/** The last value is kept after an error. Both are absent while the first request is pending. */
export interface Answer<T> {
  readonly value?: T | undefined;
  readonly error?: unknown;
}

const known = new Map<string, ReadonlySignal<Answer<unknown>>>();
const retryMs = 5_000;
// How long an unused answer is kept. A page may be open for weeks, and each viewed object has its own answers.
const keptMs = 300_000;

/** Polls a path that cannot be watched, while a component shows it and the page is visible. */
export function asked<T>(path: string, everyMs: number, options: RequestOptions = {}): Answer<T> {
  const key = JSON.stringify([path, options]);
  const answer = share(known, key, () => poll(key, everyMs, () => request(path, options)));
  return answer.value as Answer<T>; // the caller knows the response type of the path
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
