import { apiError } from '../../api/api-error.ts';
import { Counts } from './counts.ts';
import { tooManyRequests } from './flow-control.ts';

/** The sender of a body: a member or its controllers, an unauthenticated client, or an authenticated user. */
export type BodySender = 'cluster' | 'strangers' | 'users';

interface BodyQuota {
  /** The limit for one body. */
  readonly maxBytes: number;
  readonly perAddressBytes: number;
  readonly totalBytes: number;
  /** How long a body may take to arrive. */
  readonly withinMs: number;
}

const kilobyte = 1_024;
const megabyte = kilobyte * kilobyte;
const largestBytes = 3 * megabyte; // what the Kubernetes API server takes

export const bodyQuotas: Readonly<Record<BodySender, BodyQuota>> = {
  // A join request is about 2 kB.
  strangers: {
    maxBytes: 64 * kilobyte,
    perAddressBytes: megabyte,
    totalBytes: 16 * megabyte,
    withinMs: 10_000,
  },
  users: {
    maxBytes: largestBytes,
    perAddressBytes: 24 * megabyte,
    totalBytes: 96 * megabyte,
    withinMs: 60_000,
  },
  // Members and controllers have no shared budget: flow control already limits their concurrent requests, and other clients
  // must not be able to starve them.
  cluster: {
    maxBytes: largestBytes,
    perAddressBytes: Infinity,
    totalBytes: Infinity,
    withinMs: 60_000,
  },
};

/** The memory that one request body uses, from its first byte until the request ends. */
export interface BodyHold extends Disposable {
  readonly capacity: BodyQuota;
  /** Throws if the budget does not allow this many more bytes. */
  take(bytes: number): void;
  /** Sets the sender's class, once that is known. */
  countAs(sender: BodySender): void;
}

/** Budgets the memory for request bodies by class of sender, so that neither one address nor all together can exhaust it. */
export function createBodyBudget(): { open(address: string): BodyHold } {
  const held = { strangers: new Counts(), users: new Counts(), cluster: new Counts() };
  return {
    open(address) {
      const state: { sender: BodySender; bytes: number } = { sender: 'strangers', bytes: 0 };
      const giveBack = (): void => {
        held[state.sender].change(address, -state.bytes);
        state.bytes = 0;
      };
      return {
        get capacity() {
          return bodyQuotas[state.sender];
        },
        take(bytes) {
          const { perAddressBytes, totalBytes } = bodyQuotas[state.sender];
          const counts = held[state.sender];
          if (counts.of(address) + bytes > perAddressBytes) throw tooManyRequests();
          if (counts.total + bytes > totalBytes) throw overCapacity();
          counts.change(address, bytes);
          state.bytes += bytes;
        },
        countAs(sender) {
          giveBack();
          state.sender = sender;
        },
        [Symbol.dispose]: giveBack,
      };
    },
  };
}

function overCapacity(): Error {
  const message = 'the memory for request bodies is in use by other requests';
  return apiError('ServiceUnavailable', message, { retryAfterSeconds: 1 });
}
