import { apiError } from '../../api/api-error.ts';
import { KeyedCounters } from '../../base/counts.ts';
import { findRateLimitKey } from '../authn/user.ts';
import { tooManyRequests } from './flow-control.ts';

/** The sender of a body: a member or its controllers, an unauthenticated client, or an authenticated user. */
export type BodySender = 'cluster' | 'strangers' | 'users';

interface BodyQuota {
  /** The limit for one body. */
  readonly maxBytes: number;
  /** The limit for one user, or for one address before the login. */
  readonly perHolderBytes: number;
  readonly totalBytes: number;
  /** How long a body may take to arrive. */
  readonly withinMs: number;
}

const kilobyte = 1_024;
const megabyte = kilobyte * kilobyte;
const largestBytes = 3 * megabyte; // the Kubernetes API server's body limit

export const bodyQuotas: Readonly<Record<BodySender, BodyQuota>> = {
  // A join request is about 2 kB.
  strangers: {
    maxBytes: 64 * kilobyte,
    perHolderBytes: megabyte,
    totalBytes: 16 * megabyte,
    withinMs: 10_000,
  },
  users: {
    maxBytes: largestBytes,
    perHolderBytes: 24 * megabyte,
    totalBytes: 96 * megabyte,
    withinMs: 60_000,
  },
  // Members and controllers have no shared budget: flow control already limits their concurrent requests, and other clients
  // must not be able to starve them.
  cluster: {
    maxBytes: largestBytes,
    perHolderBytes: Infinity,
    totalBytes: Infinity,
    withinMs: 60_000,
  },
};

/** The memory that one request body uses, from its first byte until the request ends. */
export interface BodyMemoryReservation extends Disposable {
  readonly capacity: BodyQuota;
  /** Throws if the budget does not allow this many more bytes. */
  take(bytes: number): void;
  /** Sets the sender's class, once that is known. All bodies of one user count together, regardless of their source address. */
  countAs(sender: BodySender, user?: string): void;
}

/** Budgets the memory for request bodies by class of sender, so that neither one sender nor all together can exhaust it. */
export function createBodyBudget(): { open(address: string): BodyMemoryReservation } {
  const held = { strangers: new KeyedCounters(), users: new KeyedCounters(), cluster: new KeyedCounters() };
  return {
    open(address) {
      const state: { sender: BodySender; holder: string; bytes: number } = {
        sender: 'strangers',
        holder: address,
        bytes: 0,
      };
      const refund = (): void => {
        held[state.sender].change(state.holder, -state.bytes);
        state.bytes = 0;
      };
      return {
        get capacity() {
          return bodyQuotas[state.sender];
        },
        take(bytes) {
          const { perHolderBytes, totalBytes } = bodyQuotas[state.sender];
          const counts = held[state.sender];
          if (counts.of(state.holder) + bytes > perHolderBytes) throw tooManyRequests();
          if (!counts.hasShareFor(state.holder, totalBytes, bytes)) throw overCapacity();
          counts.change(state.holder, bytes);
          state.bytes += bytes;
        },
        countAs(sender, user) {
          refund();
          state.sender = sender;
          state.holder = user === undefined ? address : findRateLimitKey(user);
        },
        [Symbol.dispose]: refund,
      };
    },
  };
}

function overCapacity(): Error {
  const message = 'the memory for request bodies is in use by other requests';
  return apiError('ServiceUnavailable', message, { retryAfterSeconds: 1 });
}
