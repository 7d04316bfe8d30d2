import { signal } from '@preact/signals';

import { ApiError, apiError, reasonsByCode, type Status } from '../../src/api/api-error.ts';
import { commandHeaders } from '../../src/api/declared/refusals.ts';
import { parseWarnings, isRedundantWarning } from '../../src/api/warnings.ts';
import { isJsonObject, parseJson } from '../../src/base/json-object.ts';
import { formatQuery, type Query } from '../model/links.ts';

export interface RequestOptions {
  readonly method?: string;
  readonly query?: Query;
  readonly body?: unknown;
  readonly contentType?: string;
  readonly accept?: string;
  /** Replaces the deadline, for a long-running response. */
  readonly signal?: AbortSignal;
  readonly onWarning?: ((warning: string) => void) | undefined;
}

const deadlineMs = 30_000;
const maxSilenceMs = 120_000;

/** Counts the 401 responses. */
export const unauthorizedCount = signal(0);

/** The Warnings of the latest write that had any. */
export const latestWarnings = signal<readonly string[]>([]);

/** The effects that the user has just confirmed. A Warning does not repeat them. */
export const confirmedEffects = signal<readonly string[]>([]);

export function withQuery(path: string, query: Query = {}): string {
  const search = formatQuery(query);
  return search === '' ? path : `${path}?${search}`;
}

/** Rejects with an ApiError if the member refuses, and with another error if it does not answer. */
export async function send(path: string, options: RequestOptions = {}): Promise<Response> {
  const {
    method = 'GET',
    query,
    body,
    contentType = 'application/json',
    accept = 'application/json',
  } = options;
  const response = await fetch(withQuery(path, query), {
    method,
    headers: { accept, ...commandHeaders, ...(body === undefined ? {} : { 'content-type': contentType }) },
    body: body === undefined ? null : JSON.stringify(body),
    signal: options.signal ?? AbortSignal.timeout(deadlineMs),
    // Without this, Chromium queues a request behind an earlier one for the same URL.
    cache: 'no-store',
  }).catch((cause: unknown) => {
    const doubt = method === 'GET' ? '' : ' The request may still have been applied.';
    throw new Error(`The member is not responding.${doubt}`, { cause });
  });
  if (!response.ok) throw readRefusal(response.status, await response.text());
  const all = parseWarnings(response.headers.get('warning') ?? '');
  for (const warning of all) options.onWarning?.(warning);
  // The editor sends dry runs while the user types, and shows their effects itself.
  if (method !== 'GET' && query?.['dryRun'] === undefined) {
    const warnings = all.filter(
      (text) =>
        !isRedundantWarning(text, { method, path }) &&
        !confirmedEffects.peek().some((one) => text.includes(one)),
    );
    if (warnings.length > 0) latestWarnings.value = warnings;
  }
  return response;
}

export async function request<T>(path: string, options?: RequestOptions): Promise<T> {
  return (await (await send(path, options)).json()) as T; // the API's schema vouches for it
}

/** Returns the response's text. Uses XMLHttpRequest, because only that reports upload progress. Fails if the upload stalls. */
export function upload(path: string, content: Blob, onProgress: (share: number) => void): Promise<string> {
  const sending = new XMLHttpRequest();
  const silence = watchSilence(maxSilenceMs);
  silence.signal.onabort = () => sending.abort();
  return new Promise((resolve, reject) => {
    sending.upload.onprogress = ({ loaded, total }) => {
      silence.reset();
      onProgress(total === 0 ? 1 : loaded / total);
    };
    sending.onprogress = silence.reset;
    sending.onloadend = () => {
      if (sending.status === 0) reject(new Error('The upload was interrupted.'));
      else if (sending.status < 300) resolve(sending.responseText);
      else reject(readRefusal(sending.status, sending.responseText));
      silence.end();
    };
    sending.open('PUT', path);
    sending.setRequestHeader('content-type', 'application/octet-stream');
    sending.send(content);
  });
}

/** Returns a signal that aborts when `reset` has not been called for `maxMs`, or when `end` is called. */
export function watchSilence(maxMs: number) {
  const silent = new AbortController();
  let timer: number | undefined;
  const end = (): void => {
    clearTimeout(timer);
    silent.abort();
  };
  const reset = (): void => {
    clearTimeout(timer);
    timer = setTimeout(end, maxMs);
  };
  reset();
  return { signal: silent.signal, reset, end };
}

export function openSocket(path: string, protocol?: string): WebSocket {
  const socket = new WebSocket(location.origin.replace(/^http/, 'ws') + path, protocol);
  socket.binaryType = 'arraybuffer';
  return socket;
}

export function describeError(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

export function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}

/** The pause between two polls: waits `ms`, and then until the page is visible. */
export async function rest(ms: number): Promise<void> {
  await sleep(ms);
  while (document.hidden) await sleep(500);
}

function readRefusal(code: number, text: string): ApiError {
  if (code === 401) unauthorizedCount.value += 1;
  // A proxy may respond with something other than a Status.
  const status = parseJson(text);
  if (isJsonObject(status) && status['kind'] === 'Status') return new ApiError(status as unknown as Status); // `kind` was checked

  return apiError(
    reasonsByCode.get(code) ?? 'ServiceUnavailable',
    `The request failed with HTTP status ${code}.`,
  );
}
