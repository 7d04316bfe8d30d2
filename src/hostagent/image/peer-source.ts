import { Readable } from 'node:stream';
import type { Image } from '../../api/generated/image.ts';
import { keyOf, type ObjectName } from '../../api/resource.ts';
import type { AgentTools } from '../shared/agent-tools.ts';
import { HostError, isHostError } from '../exec/host-error.ts';
import type { ContentStream } from './fetch-content.ts';
import type { ContentSource } from './image-store.ts';

/** Requests an image's content from a member, starting at `fromBytes`. */
export type FetchContent = (
  member: string,
  image: ObjectName,
  fromBytes: number,
  signal: AbortSignal,
) => Promise<ContentStream>;

interface PeerDeps extends Pick<AgentTools, 'clock' | 'logger'> {
  readonly fetchContent: FetchContent;
}

interface Fetch {
  readonly stored: Image;
  readonly member: string;
  received: number;
}

const progressEveryMs = 10_000;
const stalledAfterMs = 30_000;
const resumeMs = 1_000;
const maxCuts = 20;
// The limit of download attempts without progress. It is low, because another member may have the image too.
const maxFutileAttempts = 3;

/** Reads an image from another member, and resumes after a broken connection. The digest verifies the joined pieces. */
export function peerSource(deps: PeerDeps, stored: Image, member: string): ContentSource {
  return {
    description: `member ${member}`,
    metadataBytes: stored.status?.metadataBytes,
    open: (signal) =>
      Promise.resolve(
        Readable.from(receiveAll(deps, { stored, member, received: 0 }, signal), { objectMode: false }),
      ),
  };
}

async function* receiveAll(deps: PeerDeps, fetch: Fetch, signal: AbortSignal): AsyncGenerator<Buffer> {
  for (let cuts = 0, inVain = 0; ; cuts += 1) {
    const before = fetch.received;
    try {
      yield* receive(deps, fetch, signal);
      return;
    } catch (error) {
      signal.throwIfAborted();
      inVain = fetch.received === before ? inVain + 1 : 0;
      if (
        fetch.received === 0 ||
        isHostError(error, 'Timeout') ||
        inVain === maxFutileAttempts ||
        cuts === maxCuts
      )
        throw error;
    }
    await deps.clock.sleep(resumeMs, signal);
  }
}

/** Reads from one connection, until the content ends or the connection breaks. */
async function* receive(
  { clock, fetchContent, logger }: PeerDeps,
  fetch: Fetch,
  signal: AbortSignal,
): AsyncGenerator<Buffer> {
  const { stored, member } = fetch;
  const { name, namespace = 'default' } = stored.metadata;
  const content = await fetchContent(member, { name, namespace }, fetch.received, signal);
  let { fromBytes: at } = content;
  let loggedMs = clock.monotonicMs();
  const watch = () =>
    clock.after(stalledAfterMs, () => {
      content.stream.destroy(
        new HostError('Timeout', `reading from member ${member}: no data for ${stalledAfterMs} ms`),
      );
    });
  let cancel = watch();
  try {
    for await (const chunk of content.stream as AsyncIterable<Buffer>) {
      cancel();
      const fresh = chunk.subarray(Math.max(0, fetch.received - at));
      at += chunk.length;
      fetch.received += fresh.length;
      if (clock.monotonicMs() - loggedMs >= progressEveryMs) {
        loggedMs = clock.monotonicMs();
        const total = stored.status?.sizeBytes;
        logger.info({ image: keyOf(stored), member, received: fetch.received, total }, 'fetching an image');
      }
      if (fresh.length > 0) yield fresh;
      cancel = watch();
    }
  } finally {
    cancel();
    await content.close();
  }
}
