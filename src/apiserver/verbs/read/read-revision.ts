import { apiError, type StatusCause } from '../../../api/api-error.ts';
import { createDeadline } from '../../../base/deadline.ts';
import type { Clock } from '../../../base/clock.ts';
import type { Store } from '../../../consensus/store/store.ts';
import { fieldCause } from '../../schema/field-cause.ts';
import { invalidOptions } from '../write/write-options.ts';

export interface ReadDeps {
  readonly store: Store;
  readonly clock: Clock;
}

const maxWaitMs = 3_000; // after this wait, a client that is ahead of this member is asked to retry

/** The revision of a resourceVersion parameter; undefined when it is absent. */
export function parseResourceVersion(text: string | null, optionsKind = 'ListOptions'): number | undefined {
  if (text === null || text === '') return undefined;
  const revision = /^\d+$/.test(text) ? Number(text) : Number.NaN;
  if (Number.isSafeInteger(revision)) return revision;
  throw invalidOptions(optionsKind, fieldCause.invalid('resourceVersion', text, 'must be a decimal integer'));
}

/**
 * Waits until this member's cache is fresh enough: fully current if `wanted` is undefined, otherwise at least at `wanted`.
 */
export async function waitForCacheRevision(
  { store, clock }: ReadDeps,
  wanted: number | undefined,
  signal: AbortSignal,
): Promise<void> {
  if (wanted === undefined) {
    await store.readBarrier(signal);
    return;
  }
  if (wanted <= store.revision) return;
  using deadline = createDeadline(clock, maxWaitMs, `waiting for revision ${wanted}`, signal);
  try {
    await store.waitForRevision(wanted, deadline.signal);
  } catch (error) {
    if (!deadline.signal.aborted || signal.aborted) throw error;
    throw tooLargeRevision(wanted, store.revision);
  }
}

function tooLargeRevision(wanted: number, current: number): Error {
  const cause: StatusCause = { reason: 'ResourceVersionTooLarge', message: 'Too large resource version' };
  const message = `Timeout: Too large resource version: ${wanted}, current: ${current}`;
  return apiError('Timeout', message, { causes: [cause], retryAfterSeconds: 1 });
}
