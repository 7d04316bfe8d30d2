import { clientAddressOf } from '../../api/cluster/client-address.ts';
import type { Member } from '../../api/generated/member.ts';
import { members } from '../../api/generated/resources.ts';
import { resourcePath } from '../../api/resource.ts';
import type { Clock } from '../../base/clock.ts';
import { createDeadline } from '../../base/deadline.ts';
import { openApiConnection, type ApiConnection, type ApiEndpoint } from '../../runtime/api-connection.ts';
import { pause } from '../../runtime/backoff.ts';
import { requestOnce } from '../../runtime/request.ts';
import { pollUntil } from '../../runtime/watch-until.ts';
import { chooseEndpoint } from '../shared/choose-endpoint.ts';

export interface MemberRoute {
  readonly endpoint: ApiEndpoint;
  readonly connection: ApiConnection;
  /** Aborts when another member is chosen. A powered-off host would otherwise leave watches and shells hanging. */
  readonly left: AbortController;
}

const lookEveryMs = 2_000;
const learnEveryMs = 30_000;
const timeoutMs = 4_000;
const fitness = { silent: 0, unready: 1, ready: 2 };

/** Stays with one member until another is healthier. Candidates come from the kubeconfig and from the cluster's member list. */
export class MemberFailover {
  readonly #given: readonly [ApiEndpoint, ...ApiEndpoint[]];
  readonly #clock: Clock;
  readonly #signal: AbortSignal;
  #learnt: readonly ApiEndpoint[] = [];
  #learntMs = -Infinity;
  #current: MemberRoute;
  #looking: Promise<boolean> | undefined;

  constructor(given: readonly [ApiEndpoint, ...ApiEndpoint[]], clock: Clock, signal: AbortSignal) {
    this.#given = given;
    this.#clock = clock;
    this.#signal = signal;
    this.#current = openWay(given[0]);
    signal.addEventListener('abort', () => leave(this.#current), { once: true });
  }

  get current(): MemberRoute {
    return this.#current;
  }

  /** Checks the members now, and returns whether any of them responds. */
  look(): Promise<boolean> {
    this.#looking ??= this.#look().finally(() => (this.#looking = undefined));
    return this.#looking;
  }

  /** Checks the members until the signal aborts. A watch cannot show that its own member has stopped responding. */
  async pollMembers(): Promise<void> {
    const clock = this.#clock;
    const signal = this.#signal;
    if (!(await pause(clock, lookEveryMs, signal))) return;
    await pollUntil({ clock, signal }, lookEveryMs, async () => {
      await this.look();
      return undefined;
    }).catch((error: unknown) => {
      if (!signal.aborted) throw error;
    });
  }

  async #look(): Promise<boolean> {
    let fit = await this.#evaluate(this.#current);
    const other = fit === fitness.ready ? undefined : await this.#chooseOther();
    const otherFit = other === undefined ? fitness.silent : await this.#evaluate(other);
    if (other !== undefined && otherFit > fit) {
      leave(this.#current);
      [this.#current, fit] = [other, otherFit];
    } else if (other !== undefined) leave(other);
    if (fit > fitness.silent) await this.#learn();
    return fit > fitness.silent;
  }

  async #chooseOther(): Promise<MemberRoute | undefined> {
    const byServer = new Map([...this.#learnt, ...this.#given].map((one) => [one.server, one]));
    byServer.delete(this.#current.endpoint.server);
    const [first, ...rest] = byServer.values();
    // `chooseEndpoint` rejects only when the command is ending, so the error is ignored.
    return (
      first && chooseEndpoint([first, ...rest], this.#clock, this.#signal).then(openWay, () => undefined)
    );
  }

  async #evaluate({ connection }: MemberRoute): Promise<number> {
    using deadline = createDeadline(this.#clock, timeoutMs, "checking a member's readiness", this.#signal);
    try {
      const answer = await connection.send({ method: 'GET', path: '/readyz', headers: {} }, deadline.signal);
      await answer.toArray();
      return answer.statusCode === 200 ? fitness.ready : fitness.unready;
    } catch {
      return fitness.silent;
    }
  }

  async #learn(): Promise<void> {
    if (this.#clock.monotonicMs() - this.#learntMs < learnEveryMs) return;
    this.#learntMs = this.#clock.monotonicMs();
    const { endpoint } = this.#current;
    const { serverName: _own, ...login } = endpoint;
    const request = {
      method: 'GET',
      path: resourcePath(members, {}),
      query: { resourceVersion: '0' },
    } as const;
    try {
      const { items } = await requestOnce<{ items: Member[] }>(endpoint, request, timeoutMs, this.#signal);
      this.#learnt = items
        .filter(({ status }) => status?.id !== undefined)
        .map((member) => ({ ...login, server: `https://${clientAddressOf(member)}` }));
    } catch {
      // A tenant may not list members, and uses only those in the kubeconfig.
    }
  }
}

function openWay(endpoint: ApiEndpoint): MemberRoute {
  // No connection limit: a watch holds its connection, so other requests could wait forever.
  return { endpoint, connection: openApiConnection(endpoint, Infinity), left: new AbortController() };
}

function leave({ connection, left }: MemberRoute): void {
  left.abort(new Error('the member stopped responding'));
  connection.close();
}
