import { randomInt } from 'node:crypto';
import type { Writable } from 'node:stream';
import { apiError } from '../../../api/api-error.ts';
import { controllersGroup } from '../../../api/names.ts';
import { createLoadBasedDelay } from '../../../base/create-load-based-delay.ts';
import { isConsensusError } from '../../../consensus/consensus-error.ts';
import { openWebSocketResponse } from '../../channels/open-web-socket-response.ts';
import { commonHeaders } from '../../http/response.ts';
import { type Exchange, flushHead, sendHead } from '../../http/exchange.ts';
import type { StoredEntry } from '../../../consensus/store/store.ts';
import { asUpgrade } from '../../http/upgrade.ts';
import type { KindRegistry } from '../../registry/kind-registry.ts';
import { endWhenForbidden } from './end-when-forbidden.ts';
import { collectionPrefix } from '../read/list-objects.ts';
import { type WatchOptions, parseWatchOptions } from '../read/list-options.ts';
import { type ReadDeps, waitForCacheRevision } from '../read/read-revision.ts';
import type { ResourceContext, AlreadySentResult } from '../resource-context.ts';
import { type Selection, parseSelection } from '../read/selection.ts';
import { createWatchEncoder } from './watch-encoder.ts';
import { WatchStream } from './watch-stream.ts';

export interface WatchDeps extends ReadDeps {
  readonly registry: KindRegistry;
  /** Aborts at shutdown, which ends watches so that clients reconnect to another member. */
  readonly stopping: AbortSignal;
}

// The default timeout is randomized, so that clients do not all reconnect in the same second.
const defaultTimeoutSeconds = { from: 1800, to: 3600 };

export async function watchObjects(deps: WatchDeps, context: ResourceContext): Promise<AlreadySentResult> {
  const { exchange, kind, representation } = context;
  const query = exchange.url.searchParams;
  const options = parseWatchOptions(query);
  const selection = parseSelection(query, context);
  const encoder = createWatchEncoder(kind, representation, { query, clock: deps.clock });
  if (options.sendsInitialEvents) await waitForCacheRevision(deps, options.revision, exchange.signal);

  const upgrade = asUpgrade(exchange.response);
  const stream = new WatchStream({
    response:
      upgrade === undefined
        ? beginAnswer(exchange)
        : await openWebSocketResponse({ request: upgrade.req, response: upgrade }, 'lines'),
    encoder,
    clock: deps.clock,
    allowsBookmarks: options.allowsBookmarks,
    // The controllers' caches are filled on this thread, between a client's requests.
    findDelayMs: context.user.groups.includes(controllersGroup)
      ? createLoadBasedDelay(deps.clock)
      : undefined,
  });
  // However the watch ends, including by an error during setup, no timer or listener is left behind.
  using undo = new DisposableStack();
  undo.defer(endWith(exchange.signal, stream));
  undo.defer(endWith(deps.stopping, stream));
  undo.defer(deps.clock.after(timeoutMs(options), () => stream.finish()));
  undo.defer(endWhenForbidden(deps.clock, context, () => stream.finish()));
  undo.defer(
    deps.registry.subscribe(() => {
      const { group, version, plural } = kind.served;
      if (deps.registry.find(group, version, plural) !== kind) stream.finish();
    }),
  );
  undo.defer(feed(deps, { stream, options, selection, prefix: collectionPrefix(context), context }));
  stream.startLive();
  await stream.ended;
  return { kind: 'written' };
}

function beginAnswer(exchange: Exchange): Writable {
  sendHead(exchange.response, 200, { 'content-type': 'application/json', ...commonHeaders(exchange) });
  // The client waits for the response headers before it checks its own timeout.
  flushHead(exchange.response);
  return exchange.response;
}

function timeoutMs({ timeoutSeconds }: WatchOptions): number {
  return (timeoutSeconds ?? randomInt(defaultTimeoutSeconds.from, defaultTimeoutSeconds.to)) * 1000;
}

function endWith(signal: AbortSignal, stream: WatchStream): () => void {
  const end = (): void => {
    stream.finish();
  };
  signal.addEventListener('abort', end, { once: true });
  if (signal.aborted) end();
  return () => {
    signal.removeEventListener('abort', end);
  };
}

interface Feed {
  readonly stream: WatchStream;
  readonly options: WatchOptions;
  readonly selection: Selection;
  readonly prefix: string;
  readonly context: ResourceContext;
}

/** Feeds the store's changes to the stream. It is synchronous, so no change is missed after the initial snapshot. */
function feed({ store }: ReadDeps, { stream, options, selection, prefix, context }: Feed): () => void {
  const { codec } = context.kind;
  const isWanted = (entry: StoredEntry | undefined): boolean =>
    entry !== undefined && (selection.isEverything || selection.matches(entry, codec.decode));
  let from = options.revision ?? 0;
  if (options.sendsInitialEvents) {
    const { entries, revision } = store.range(prefix);
    stream.pushInitial(entries.filter(isWanted));
    if (options.allowsBookmarks) stream.pushBookmark(revision, true);
    from = revision;
  }
  // Even if nothing is ever written, as without quorum, bookmarks must show that the watch is alive.
  stream.reached(from);
  try {
    const handle = store.watch(
      prefix,
      from,
      (revision, changes) => {
        for (const change of changes) {
          const isBefore = isWanted(change.previous);
          const isAfter = isWanted(change.entry);
          if (isBefore || isAfter) stream.pushChange(change, { isBefore, isAfter });
        }
        stream.reached(revision);
      },
      (error) => {
        if (error.code === 'Compacted') stream.fail(expired(from, store.compactedRevision));
        else stream.finish();
      },
    );
    return () => {
      handle.close();
    };
  } catch (error) {
    if (!isConsensusError(error, 'Compacted')) throw error;
    stream.fail(expired(from, store.compactedRevision));
    return () => undefined;
  }
}

function expired(from: number, oldest: number): ReturnType<typeof apiError>['status'] {
  return apiError('Expired', `too old resource version: ${from} (${oldest})`).status;
}
