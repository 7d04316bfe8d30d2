import type { WatchEvent } from '../model/live-list.ts';
import { openSocket, send, watchSilence } from './request.ts';

type Batches<T> = AsyncIterable<readonly WatchEvent<T>[]>;

// The time after which a silent watch counts as lost. A member sends a bookmark after 24 s of silence.
const maxSilenceMs = 35_000;

/** Whether the page uses HTTP/2. Over HTTP/1.1 a browser has six connections per host, and a `fetch` watch holds one. */
function sharesConnection(): boolean {
  const [loaded] = performance.getEntriesByType('navigation') as PerformanceNavigationTiming[]; // entries of the type 'navigation'
  return loaded?.nextHopProtocol === 'h2';
}

/** `accept` needs `fetch`: a WebSocket has no headers. */
export async function openWatch<T>(
  path: string,
  accept: string | undefined,
  stopped: AbortSignal,
): Promise<Batches<T>> {
  // A socket would miss an abort that has already happened, and stay open as long as the page.
  stopped.throwIfAborted();
  const silence = watchSilence(maxSilenceMs);
  const signal = AbortSignal.any([stopped, silence.signal]);
  const texts =
    accept !== undefined || sharesConnection()
      ? await fetchTexts(path, accept, signal)
      : await receiveTexts(path, signal);
  return (async function* () {
    const reader = texts.getReader();
    try {
      for (let rest = ''; ;) {
        const { value } = await reader.read();
        if (value === undefined) return;
        silence.reset();
        const lines = value.split('\n');
        lines[0] = rest + (lines[0] ?? '');
        rest = lines.pop() ?? '';
        yield lines.filter(Boolean).map((line) => JSON.parse(line) as WatchEvent<T>); // the API's schema vouches for it
      }
    } finally {
      silence.end();
    }
  })();
}

async function fetchTexts(
  path: string,
  accept: string | undefined,
  signal: AbortSignal,
): Promise<ReadableStream<string>> {
  const { body } = await send(path, { signal, ...(accept === undefined ? {} : { accept }) });
  return (body ?? new ReadableStream()).pipeThrough(new TextDecoderStream());
}

function receiveTexts(path: string, signal: AbortSignal): Promise<ReadableStream<string>> {
  const socket = openSocket(path);
  return new Promise((resolve, reject) => {
    const texts = new ReadableStream<string>({
      start(stream) {
        const end = (error?: Error): void => {
          socket.onmessage = socket.onclose = null;
          signal.removeEventListener('abort', giveUp);
          reject(new Error('The member is not responding.'));
          if (error === undefined) stream.close();
          else stream.error(error);
        };
        // A dead peer never answers the close handshake.
        const giveUp = (): void => {
          end(new Error('The connection to the member timed out.'));
          socket.close();
        };
        signal.addEventListener('abort', giveUp);
        socket.onopen = () => resolve(texts);
        socket.onmessage = ({ data }: MessageEvent<string>) => stream.enqueue(`${data}\n`);
        socket.onclose = ({ wasClean }) => end(wasClean ? undefined : new Error('The connection was lost.'));
      },
    });
  });
}
