import { apiError } from '../api/api-error.ts';
import type { Instance } from '../api/generated/instance.ts';
import { defaultNamespace } from '../api/names.ts';
import { KeyedCounters } from '../base/counts.ts';

export const maxSessions = 1_000; // each is a process on the host

/**
 * Limits the open sessions into this host's instances: programs, consoles, ports, logs and files. A namespace may hold no
 * more slots than remain free, regardless of the user, so that one tenant cannot lock out the others.
 */
export class SessionSlots {
  readonly #open = new KeyedCounters();

  /** Takes a slot, and returns a function that releases it. Throws `TooManyRequests`. */
  enter({ metadata: { namespace = defaultNamespace } }: Pick<Instance, 'metadata'>): () => void {
    if (this.#open.hasShareFor(namespace, maxSessions)) return this.#open.add(namespace);
    const count = this.#open.of(namespace);
    const message = `this member accepts no more than ${count} sessions of namespace ${namespace} now`;
    throw apiError('TooManyRequests', message, { retryAfterSeconds: 5 });
  }
}
