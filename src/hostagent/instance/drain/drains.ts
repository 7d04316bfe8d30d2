import { findCondition } from '../../../api/conditions.ts';
import type { Instance } from '../../../api/generated/instance.ts';
import type { NetworkForward } from '../../../api/generated/network-forward.ts';
import type { Network } from '../../../api/generated/network.ts';
import { isStopForced } from '../../../api/instance/force-stop.ts';
import { isForwardActive } from '../../../api/policy/forwards.ts';
import { keyOf } from '../../../api/resource.ts';
import type { Informer } from '../../../runtime/informer.ts';
import type { AgentTools } from '../../shared/agent-tools.ts';
import type { InstanceDriver, InstanceObservation } from '../driver.ts';
import { findGraceMs, findNewConnectionSource, isForwardToInstance } from './plan-drain.ts';
import { hostNameOf } from '../../shared/instance-names.ts';

/** Why an instance may not stop yet, and when to check again. */
export interface DrainWait {
  readonly reason: 'Draining';
  readonly message: string;
  readonly ms: number;
}

interface DrainsDeps extends Pick<AgentTools, 'clock' | 'events'> {
  readonly driver: Pick<InstanceDriver, 'readTcpSockets'>;
  readonly forwards: Informer<NetworkForward>;
  readonly networks: Informer<Network>;
}

interface Drain {
  /** The keys of the forwards that have led to the instance since the drain began. */
  readonly forwards: Set<string>;
  readonly sinceMs: number;
  /** When the last member had acknowledged, or the deadline passed. */
  withdrawnAtMs?: number;
}

const acknowledgeMs = 10_000;
const acknowledgeRecheckMs = 200;
const connectionsRecheckMs = 500;

/** Delays the stop of an instance until no forward sends it new connections, and its open ones have ended. */
export class ConnectionDrainer {
  readonly #deps: DrainsDeps;
  readonly #drains = new Map<string, Drain>();
  #isCacheFilled = false;

  constructor(deps: DrainsDeps) {
    this.#deps = deps;
    void deps.forwards.synced.then(() => (this.#isCacheFilled = true));
  }

  /** Whether the instance may need draining. Reads only caches, and also its status, because the caches start out empty. */
  concerns(stored: Instance): boolean {
    if (isStopForced(stored)) return false;
    if (this.#drains.has(hostNameOf(stored))) return true;
    return (
      findCondition(stored.status, 'Running')?.reason === 'Draining' || this.#listLeading(stored).length > 0
    );
  }

  /**
   * Returns undefined if the instance may stop. Otherwise the caller must report it as not ready, to remove it
   * from forwards.
   */
  async wait(stored: Instance, observed: InstanceObservation | undefined): Promise<DrainWait | undefined> {
    if (!isServing(observed) || !this.concerns(stored)) return undefined;
    const drain = this.#follow(stored, observed);
    const forwards = [...drain.forwards].flatMap((key) => this.#deps.forwards.get(key) ?? []);
    return (
      (drain.withdrawnAtMs === undefined ? this.#awaitMembers(stored, drain, forwards) : undefined) ??
      this.#awaitConnections(stored, observed.name, drain, forwards)
    );
  }

  /**
   * Call this when the instance has stopped, or keeps running after all. A reboot from inside keeps the
   * deadlines: a tenant could otherwise delay an evacuation indefinitely.
   */
  forget(hostName: string, observed?: InstanceObservation): void {
    if (observed?.state !== 'Changing') this.#drains.delete(hostName);
  }

  #listLeading({ metadata }: Instance): readonly NetworkForward[] {
    const { forwards, networks } = this.#deps;
    return forwards.list().filter((forward) => {
      if (forward.metadata.namespace !== metadata.namespace || !isForwardToInstance(forward, metadata.name))
        return false;
      const network = networks.get(forward.spec.network);
      return network !== undefined && isForwardActive(forward, network);
    });
  }

  #follow(stored: Instance, { name }: InstanceObservation): Drain {
    const drain = this.#drains.get(name) ?? { forwards: new Set(), sinceMs: this.#deps.clock.monotonicMs() };
    for (const forward of this.#listLeading(stored)) drain.forwards.add(keyOf(forward));
    this.#drains.set(name, drain);
    return drain;
  }

  #awaitMembers(stored: Instance, drain: Drain, forwards: readonly NetworkForward[]): DrainWait | undefined {
    const nowMs = this.#deps.clock.monotonicMs();
    const sender = this.#isCacheFilled
      ? findNewConnectionSource(forwards, stored.metadata.name)
      : 'its forwards';
    if (sender !== undefined && nowMs - drain.sinceMs < acknowledgeMs)
      return {
        reason: 'Draining',
        message: 'waiting for every member to remove it from its forwards',
        ms: acknowledgeRecheckMs,
      };
    if (sender !== undefined) {
      const message = `its removal from ${sender} was not acknowledged within ${acknowledgeMs / 1_000} s; new connections may fail`;
      this.#deps.events.record(stored, 'Warning', 'DrainTimedOut', message);
    }
    drain.withdrawnAtMs = nowMs;
    return undefined;
  }

  async #awaitConnections(
    stored: Instance,
    hostName: string,
    drain: Drain,
    forwards: readonly NetworkForward[],
  ): Promise<DrainWait | undefined> {
    const { clock, driver, events } = this.#deps;
    const graceMs = findGraceMs(forwards, await driver.readTcpSockets(hostName));
    if (graceMs === 0) return undefined;
    const leftMs = (drain.withdrawnAtMs ?? 0) + graceMs - clock.monotonicMs();
    if (leftMs > 0) {
      const message = `waiting up to ${graceMs / 1_000} s for open connections to end`;
      return { reason: 'Draining', message, ms: Math.min(leftMs, connectionsRecheckMs) };
    }
    events.record(
      stored,
      'Normal',
      'DrainExpired',
      `the grace period of ${graceMs / 1_000} s for open connections has ended`,
    );
    return undefined;
  }
}

function isServing(observed: InstanceObservation | undefined): observed is InstanceObservation {
  return (
    observed?.state === 'Running' &&
    observed.stopRequestedAtMs === undefined &&
    !observed.isFrozen &&
    observed.hasCrashed !== true
  );
}
