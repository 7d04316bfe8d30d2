import { isDeepStrictEqual } from 'node:util';
import type { NetworkStatusMember } from '../../api/generated/network.ts';
import { isCreatedOnMember } from '../../api/is-created-on-member.ts';
import { describeError } from '../../base/describe-error.ts';
import type { WorkResult } from '../../runtime/work-queue.ts';
import type { BgpSpeaker } from './bgp-speaker.ts';
import type { AnnouncementInputs } from './list-announcements.ts';
import { listPeers, planSpeaker, type SpeakerPlan } from './plan-speaker.ts';

type Sessions = NonNullable<NetworkStatusMember['bgpPeers']>;

export interface BgpAgentDeps {
  readonly speaker: Pick<BgpSpeaker, 'keep' | 'remove'>;
  readonly readWorld: () => AnnouncementInputs;
  readonly readPasswords: (signal: AbortSignal) => Promise<Readonly<Record<string, string>>>;
  /** Called when `sessionsOf` changes for that network. */
  readonly onChange: (network: string) => void;
}

const lookMs = 5_000;

/** Reconciles this member's BGP speaker with the networks, and tracks the state of its sessions. */
export class BgpAgent {
  readonly #deps: BgpAgentDeps;
  #sessions: ReadonlyMap<string, Sessions> = new Map();
  #passwords: Readonly<Record<string, string>> | undefined;
  #isKnownAbsent = false;

  constructor(deps: BgpAgentDeps) {
    this.#deps = deps;
  }

  sessionsOf(network: string): Sessions | undefined {
    return this.#sessions.get(network);
  }

  async reconcile(signal: AbortSignal): Promise<WorkResult | undefined> {
    const world = this.#deps.readWorld();
    const peersOf = (network: AnnouncementInputs['networks'][number]) => listPeers(network, world.memberName);
    const speaking = world.networks.filter(
      (one) => peersOf(one).length > 0 && isCreatedOnMember(one, world.memberName),
    );
    const needsPasswords = speaking.flatMap(peersOf).some(({ passwordKey }) => passwordKey !== undefined);
    const plan = planSpeaker(speaking, world, needsPasswords ? await this.#readPasswords(signal) : {});
    try {
      const established = await this.#apply(plan, signal);
      this.#report(plan, (address) => ({ state: established.has(address) ? 'Established' : 'Connecting' }));
    } catch (error) {
      signal.throwIfAborted();
      this.#report(plan, () => ({ state: 'Failed', message: describeError(error) }));
      throw error;
    }
    return speaking.length === 0 ? undefined : { recheckMs: lookMs };
  }

  async #apply({ spec }: SpeakerPlan, signal: AbortSignal): Promise<ReadonlySet<string>> {
    if (spec !== undefined) {
      this.#isKnownAbsent = false;
      return this.#deps.speaker.keep(spec, signal);
    }
    if (!this.#isKnownAbsent) await this.#deps.speaker.remove(signal);
    this.#isKnownAbsent = true;
    return new Set();
  }

  /** Falls back to the last passwords read, so that an API outage does not end any session. */
  async #readPasswords(signal: AbortSignal): Promise<Readonly<Record<string, string>>> {
    try {
      this.#passwords = await this.#deps.readPasswords(signal);
    } catch (error) {
      if (this.#passwords === undefined) throw error;
    }
    return this.#passwords;
  }

  #report({ peersOf }: SpeakerPlan, evaluate: (address: string) => Omit<Sessions[number], 'address'>): void {
    const before = this.#sessions;
    this.#sessions = new Map(
      [...peersOf].map(([network, peers]) => [
        network,
        peers.map(({ address, refusal }) => ({
          address,
          ...(refusal === undefined ? evaluate(address) : ({ state: 'Failed', message: refusal } as const)),
        })),
      ]),
    );
    for (const network of new Set([...before.keys(), ...peersOf.keys()]))
      if (!isDeepStrictEqual(before.get(network), this.#sessions.get(network))) this.#deps.onChange(network);
  }
}
