import { isDeepStrictEqual } from 'node:util';
import { isApiError } from '../../api/api-error.ts';
import { findCondition, type ConditionText } from '../../api/conditions.ts';
import { isOutdated, reportCondition } from '../../api/report-condition.ts';
import type { HealingSettings } from '../../api/defaults.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { FenceDevice } from '../../api/generated/fence-device.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { Member } from '../../api/generated/member.ts';
import { instances, members } from '../../api/generated/resources.ts';
import { isMemberOffline } from '../../api/healing/is-member-offline.ts';
import { isConfirmedPoweredOff } from '../../api/healing/outage.ts';
import { findRunLease, healableCondition } from '../../api/healing/run-lease.ts';
import { keyOf } from '../../api/resource.ts';
import type { Draft } from '../../reconcilers/draft.ts';
import { isDeleting } from '../../reconcilers/finalizers.ts';
import { needsRunLease } from '../../reconcilers/healing/healable.ts';
import { decideLease, evaluateTakeover, chooseFencingRequirement } from '../../reconcilers/healing/lease.ts';
import {
  adviseFencing,
  evaluateMemberHealing,
  type MemberHealingStatus,
} from '../../reconcilers/healing/member-healing.ts';
import { orderRoundRobin } from '../../reconcilers/healing/round-robin.ts';
import {
  findHealingTarget,
  reassignForHealing,
  type HealingTarget,
} from '../../reconcilers/healing/rescue.ts';
import type { FindPlacement } from '../../reconcilers/placement/place.ts';
import { sortPendingInstances } from '../../reconcilers/placement/waiting-order.ts';
import { healingCheckMs, measureUnseenMs } from '../../reconcilers/recovery/standby-check.ts';
import { commitDraft } from '../commit-draft.ts';
import type { ControllerTools } from '../controller.ts';
import type { ClusterView } from '../views/cluster-view.ts';
import type { PowerFencer } from './power-fencer.ts';
import { bootsBefore, isWithinBootDelay, type GetBootSettings } from '../../api/instance/boot-sequence.ts';
import { isSameMessage } from '../../api/shown-text.ts';

/** These reads may be stale, so each write to an instance is conditional on its version. */
export interface HealerDeps extends Pick<ControllerTools, 'clock' | 'clusterApi' | 'events'> {
  readonly settings: () => HealingSettings;
  readonly isShuttingDown?: () => boolean;
  readonly listMembers: () => readonly Member[];
  readonly silentMsOf: (member: string) => number;
  readonly instancesOn: (member: string) => readonly Instance[];
  readonly devicesOf: (member: string) => readonly FenceDevice[];
  readonly evaluateHealable: (instance: Instance) => ConditionText | undefined;
  /** Whether members answer `status.standby.check`. */
  readonly checksStandbys: () => boolean;
  readonly listBeingHealed: () => readonly Instance[];
  /** Returns the instances that have ever been healed. */
  readonly listHealed: () => readonly Instance[];
  readonly bootOf: GetBootSettings;
  readonly findPlace: FindPlacement;
  readonly assumed: Pick<ClusterView['assumed'], 'assume' | 'forget'>;
  readonly powerCuts: PowerFencer;
}

interface Case {
  readonly instance: Instance;
  readonly healable: ConditionText | undefined;
  /** Undefined if the instance is not healable. */
  readonly takeover: ReturnType<typeof evaluateTakeover> | undefined;
}

/** How long an unanswered check of one standby copy holds up the healing of other instances. */
const answerMs = 5_000;

/** Grants and revokes run leases, and reassigns instances whose leases have expired. One per term; passes must not overlap. */
export class Healer {
  readonly #deps: HealerDeps;
  /** When this leader first saw each lease revocation, by member. A new leader knows none, and waits the full time again. */
  readonly #seenMs = new Map<string, ReadonlyMap<string, number>>();
  /** For each member in the state `Fencing`, the time since which another member has been waiting for it. */
  readonly #fencingSinceMs = new Map<string, number>();
  /** For each member that is offline, the instances whose standby copies this leader has asked about. */
  readonly #checked = new Map<string, Set<string>>();
  /** Each Member whose fencing this leader has just begun, as it was written, and the version that this replaces in the cache. */
  readonly #begun = new Map<string, { readonly replaced: string | undefined; readonly written: Member }>();

  constructor(deps: HealerDeps) {
    this.#deps = deps;
  }

  async look(member: Member, signal: AbortSignal): Promise<void> {
    const { listMembers, powerCuts, settings, silentMsOf } = this.#deps;
    const { name } = member.metadata;
    const cases = this.#listCases(member);
    const healing = evaluateMemberHealing(member, {
      settings: settings(),
      silentMs: silentMsOf(name),
      hasHealables: cases.some(({ takeover }) => takeover !== undefined),
      areLeasesOver: cases.every(({ takeover }) => takeover !== 'MayRun'),
      fencingMsOf: (other) => this.#measureFencingMs(other),
      listOthers: () =>
        listMembers()
          .filter(({ metadata }) => metadata.name !== name)
          .map((other) => this.#withOwnWrite(other)),
    });
    const state = healing?.state;
    if (!isMemberOffline(member)) {
      this.#fencingSinceMs.delete(name);
      this.#checked.delete(name);
      this.#begun.delete(name);
    }
    // A new state is stored before it is acted on.
    if (state !== member.status?.healing?.state) return this.#report(member, healing, signal);
    for (const one of cases) await this.#reconcileLease(one, state, signal);
    if (healing === undefined || (state !== 'Fencing' && state !== 'Fenced'))
      return this.#report(member, healing, signal);

    const { problem, ...proof } = isOff(member) ? {} : powerCuts.ensure(member);
    const notes = [healing.message, problem, ...(await this.#heal(member, cases, signal))];
    const message = notes.filter((note) => note !== undefined).join('; ');
    return this.#report(member, { ...healing, ...proof, message }, signal);
  }

  /** Members that fail together are due together, before the cache shows that the first one has taken its turn. */
  #withOwnWrite(cached: Member): Member {
    const begun = this.#begun.get(cached.metadata.name);
    return begun !== undefined && begun.replaced === cached.metadata.resourceVersion ? begun.written : cached;
  }

  #measureFencingMs(member: string): number {
    const nowMs = this.#deps.clock.monotonicMs();
    const sinceMs = this.#fencingSinceMs.get(member) ?? nowMs;
    this.#fencingSinceMs.set(member, sinceMs);
    return nowMs - sinceMs;
  }

  #listCases(member: Member): readonly Case[] {
    const { clock, devicesOf, instancesOn, evaluateHealable, settings } = this.#deps;
    const { name } = member.metadata;
    const trusts = chooseFencingRequirement(settings().requireFencing, devicesOf(name));
    const seenMs = new Map<string, number>();
    const cases = sortPendingInstances(instancesOn(name))
      .filter(({ metadata }) => !isDeleting(metadata))
      .map((instance): Case => {
        const healable = evaluateHealable(instance);
        if (!needsRunLease(healable)) return { instance, healable, takeover: undefined };
        const lease = findRunLease(instance);
        if (lease?.revocation === undefined) return { instance, healable, takeover: 'MayRun' };
        const sinceMs = this.#seenMs.get(name)?.get(lease.revocation) ?? clock.monotonicMs();
        seenMs.set(lease.revocation, sinceMs);
        const revokedMs = clock.monotonicMs() - sinceMs;
        return {
          instance,
          healable,
          takeover: evaluateTakeover(lease, { revokedMs, trusts, isOff: isOff(member) }),
        };
      });
    if (seenMs.size === 0) this.#seenMs.delete(name);
    else this.#seenMs.set(name, seenMs);
    return cases;
  }

  async #reconcileLease(
    { instance, healable }: Case,
    state: MemberHealingStatus['state'] | undefined,
    signal: AbortSignal,
  ): Promise<void> {
    const lease = needsRunLease(healable) ? decideLease(instance, state) : undefined;
    const told = findCondition(instance.status, healableCondition);
    const isTold = isSameMessage(told?.message, healable?.message) && !isOutdated(instance.metadata, told);
    if (isTold && isDeepStrictEqual(lease, instance.status?.runLease)) return;
    await this.#change(instance, signal, ({ status }) => {
      status.runLease = lease;
      if (healable !== undefined)
        reportCondition(instance.metadata, status, healableCondition, healable, this.#deps.clock.now());
      else status.conditions = status.conditions?.filter(({ type }) => type !== healableCondition);
    });
  }

  /** Heals the instances that are due. Returns why others stay on the member, with one example instance per reason. */
  async #heal(member: Member, cases: readonly Case[], signal: AbortSignal): Promise<readonly string[]> {
    const { listBeingHealed, findPlace, settings } = this.#deps;
    if (this.#deps.isShuttingDown?.() === true)
      return ['its instances are healed after the shutdown of the cluster'];
    const notes = new Map<string, string>();
    const isDue = cases.some(({ takeover }) => takeover === 'Stopped');
    const underWay = isDue ? listBeingHealed() : [];
    const waitsForOther = this.#orderByBoot(cases, underWay, isDue);
    let capacity = settings().maxInstances - underWay.length;
    let isAwaitingAnswer = false;
    for (const { instance, healable, takeover } of orderRoundRobin(cases, underWay)) {
      const key = keyOf(instance);
      if (takeover === 'Unproven')
        notes.set(takeover, `cannot verify that ${key} has stopped: ${adviseFencing(member)}`);
      if (takeover !== 'Stopped') continue;
      if (waitsForOther(instance)) {
        notes.set('Boot', `${key} is waiting for instances with a higher boot priority`);
        continue;
      }
      if (capacity <= 0)
        return [...notes.values(), 'more instances are waiting because of healing.maxInstances'];
      const place = findHealingTarget(instance, healable, findPlace);
      if (place.kind === 'none') {
        notes.set(place.kind, `no member can take ${key}: ${place.message}`);
        continue;
      }
      const waitedMs = await this.#confirmCopy(instance, place, signal);
      if (waitedMs !== undefined && waitedMs > answerMs) {
        notes.set(
          'Check',
          `member ${place.member} has not confirmed that it has the standby copy of ${key}; check its pools and the log of its musterd`,
        );
        continue;
      }
      capacity -= 1;
      // Later instances wait for the answer too, or they could take the capacity of this one.
      isAwaitingAnswer ||= waitedMs !== undefined;
      if (!isAwaitingAnswer) await this.#handOver(instance, place, signal);
    }
    return [...notes.values()];
  }

  /** Has the member look for the standby copy, because a healing gives up the original. Returns how long it has waited, or undefined once confirmed. */
  async #confirmCopy(
    instance: Instance,
    { disk }: HealingTarget,
    signal: AbortSignal,
  ): Promise<number | undefined> {
    const { member = '', standby } = instance.status ?? {};
    if (disk !== 'Standby' || standby === undefined || !this.#deps.checksStandbys()) return undefined;
    const nowMs = this.#deps.clock.now();
    if (standby.check !== undefined) return Math.abs(nowMs - Date.parse(standby.check));
    // The time of a new copy is by its member's clock, so only the answer to a check counts.
    const checked = this.#checked.get(member) ?? new Set();
    if (checked.has(keyOf(instance)) && measureUnseenMs(standby.copy, nowMs) <= healingCheckMs)
      return undefined;
    const isAsked = await this.#change(instance, signal, ({ status }) => {
      status.standby = { ...standby, check: formatTimestamp(nowMs) };
    });
    if (isAsked) this.#checked.set(member, checked.add(keyOf(instance)));
    return 0;
  }

  /** Returns whether an instance has to wait for one of a higher boot priority that is due, starting or within its delay. */
  #orderByBoot(
    cases: readonly Case[],
    underWay: readonly Instance[],
    isDue: boolean,
  ): (instance: Instance) => boolean {
    const { bootOf, clock, findPlace, listHealed } = this.#deps;
    const delaying = isDue ? listHealed().filter((one) => isWithinBootDelay(one, bootOf, clock.now())) : [];
    const due = cases.filter(({ takeover }) => takeover === 'Stopped');
    return (instance) =>
      [...underWay, ...delaying].some((other) => bootsBefore(other, instance, bootOf)) ||
      due.some(
        (other) =>
          bootsBefore(other.instance, instance, bootOf) &&
          findHealingTarget(other.instance, other.healable, findPlace).kind !== 'none',
      );
  }

  async #handOver(instance: Instance, rescue: HealingTarget, signal: AbortSignal): Promise<void> {
    const { assumed, clock, events } = this.#deps;
    let isWritten = false;
    let message = '';
    assumed.assume(keyOf(instance), rescue.member);
    try {
      isWritten = await this.#change(instance, signal, (draft) => {
        message = reassignForHealing(draft, rescue, clock.now());
      });
    } finally {
      if (!isWritten) assumed.forget(keyOf(instance));
    }
    if (isWritten) events.record(instance, 'Warning', 'Healed', message);
  }

  /** Returns false if the instance has changed meanwhile, so that one that keeps changing does not block the others. */
  async #change(
    stored: Instance,
    signal: AbortSignal,
    edit: (draft: Draft<Instance>) => void,
  ): Promise<boolean> {
    const draft = { ...stored, status: structuredClone(stored.status ?? {}) };
    edit(draft);
    try {
      await commitDraft(this.#deps.clusterApi, { resource: instances, stored, draft }, signal);
      return true;
    } catch (error) {
      if (isApiError(error, 'Conflict', 'NotFound')) return false;
      throw error;
    }
  }

  async #report(
    stored: Member,
    healing: MemberHealingStatus | undefined,
    signal: AbortSignal,
  ): Promise<void> {
    const { clusterApi, events } = this.#deps;
    const before = stored.status?.healing;
    if (isDeepStrictEqual(before, healing)) return;
    const draft = { ...stored, status: { ...stored.status, healing } };
    await commitDraft(clusterApi, { resource: members, stored, draft }, signal);
    if (healing?.state === 'Fencing')
      this.#begun.set(stored.metadata.name, { replaced: stored.metadata.resourceVersion, written: draft });
    if (before === undefined || healing === undefined || before.message === healing.message) return;
    events.record(stored, healing.state === 'Watched' ? 'Normal' : 'Warning', healing.state, healing.message);
  }
}

function isOff(member: Member): boolean {
  return isConfirmedPoweredOff(member) || member.status?.healing?.switchedOffBy !== undefined;
}
