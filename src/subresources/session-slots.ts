import { apiError } from '../api/api-error.ts';
import type { Instance } from '../api/generated/instance.ts';
import { defaultNamespace } from '../api/names.ts';
import { Counts } from '../apiserver/flow/counts.ts';

export const mostSessions = 1_000; // a process of the host each

/**
 * Room for what is open into the instances of this host: programs, consoles, ports, logs and files. A namespace holds no more than
 * what is still free, whoever asks in it, so that no tenant keeps others out.
 */
export class SessionSlots {
  readonly #open = new Counts();

  /** Throws `TooManyRequests`. The answer is called when the session is over. */
  enter({ metadata: { namespace = defaultNamespace } }: Pick<Instance, 'metadata'>): () => void {
    const count = this.#open.of(namespace);
    if (count < mostSessions - this.#open.total) return this.#open.add(namespace);
    const message = `this member accepts no more than ${count} sessions of namespace ${namespace} now`;
    throw apiError('TooManyRequests', message, { retryAfterSeconds: 5 });
  }
}
