import type { Clock } from '../../base/clock.ts';
import { createDeadline } from '../../base/deadline.ts';
import { describeError } from '../../base/describe-error.ts';
import type { Logger } from '../../base/logger.ts';
import { raceWithAbort } from '../../base/race-with-abort.ts';
import type { WritableStore } from '../store/writable-store.ts';
import type { Peer } from './membership.ts';
import { decodePeer, encodePeer, peersPrefix } from './peer-entry.ts';

export interface RegisterSelfOptions {
  readonly self: Peer;
  readonly store: WritableStore;
  /** Only the first member of a cluster registers itself. A leader adds all others. */
  readonly bootstrap: boolean;
  readonly clock: Clock;
  readonly logger: Logger;
}

export interface Registration {
  /** Resolves when the directory has this member's current record. */
  done(signal: AbortSignal): Promise<void>;
  close(): Promise<void>;
}

const attemptLimitMs = 10_000;
const pauseMs = 1_000;

/** Updates this member's entry in the peer directory, because its address may have changed. */
export function updateOwnPeerEntry(options: RegisterSelfOptions): Registration {
  const closing = new AbortController();
  const registered = Promise.withResolvers<undefined>();
  const running = run(options, closing.signal, () => registered.resolve(undefined));
  return {
    done: (signal) => raceWithAbort(registered.promise, signal),
    async close() {
      closing.abort(new Error('this member is shutting down'));
      await running;
    },
  };
}

async function run(options: RegisterSelfOptions, signal: AbortSignal, done: () => void): Promise<void> {
  const { clock, logger, self } = options;
  try {
    while (!(await tryOnce(options, signal))) await clock.sleep(pauseMs, signal);
    done();
  } catch (error) {
    // Only an aborted sleep gets here. Errors of an attempt cause a retry.
    logger.debug({ member: self.name, cause: describeError(error) }, 'stopped registering this member');
  }
}

async function tryOnce(options: RegisterSelfOptions, signal: AbortSignal): Promise<boolean> {
  try {
    return await attempt(options, signal);
  } catch (error) {
    const { logger, self } = options;
    logger.debug({ member: self.name, cause: describeError(error) }, 'not registered yet; retrying');
    return false;
  }
}

async function attempt(
  { self, store, bootstrap, clock }: RegisterSelfOptions,
  parent: AbortSignal,
): Promise<boolean> {
  using deadline = createDeadline(clock, attemptLimitMs, 'registering this member', parent);
  const { signal } = deadline;
  await store.readBarrier(signal);
  const key = peersPrefix + self.id;
  const stored = store.get(key);
  if (stored === undefined && !bootstrap) return false;
  // Keep the stored name, because this member may have been renamed without knowing it yet.
  const value = encodePeer(stored === undefined ? self : withNamesOf(decodePeer(stored.value), self));
  if (stored !== undefined && Buffer.compare(stored.value, value) === 0) return true;
  const conditions = [{ key, revision: stored?.revision ?? 0 }];
  const result = await store.commit({ conditions, operations: [{ kind: 'put', key, value }] }, signal);
  return result.kind === 'committed';
}

function withNamesOf({ name, formerName }: Peer, self: Peer): Peer {
  return { ...self, name, ...(formerName === undefined ? {} : { formerName }) };
}
