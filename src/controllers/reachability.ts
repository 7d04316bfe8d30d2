import { memberAddressOf } from '../api/cluster/client-address.ts';
import { reachableCondition } from '../api/cluster/member-state.ts';
import { findCondition, isTrue, type ConditionText } from '../api/conditions.ts';
import type { Member } from '../api/generated/member.ts';
import {
  isUnproven,
  judgeProbes,
  reachable,
  type ProbeResult,
  type ReachableDeps,
} from '../reconcilers/member/reachable.ts';
import { ownKeys } from '../runtime/key-stream.ts';
import type { WorkResult } from '../runtime/work-queue.ts';
import type { Controller, ControllerTools } from './controller.ts';
import { createKeyedController } from './keyed-controller.ts';
import type { ClusterView } from './views/cluster-view.ts';
import { memberSilenceThresholdMs, type DepartureView } from './views/database-view.ts';

/** Opens new connections between members. The daemon provides it. */
export interface MemberProbe {
  /** Returns why this member cannot connect to the target, or undefined if it can. */
  connect(target: string, signal: AbortSignal): Promise<string | undefined>;
  /** Has another member connect to the target. One of 0.5.0 abstains, unless the target is this member. */
  ask(helper: string, target: string, signal: AbortSignal): Promise<ProbeResult | 'abstained' | 'unanswered'>;
}

interface ReachabilityDeps {
  readonly probe: MemberProbe;
  readonly departures: Pick<DepartureView, 'names'>;
  readonly memberName: string;
}

interface ProbeRecord {
  readonly uid: string | undefined;
  dueMs: number;
  failures: number;
  verdict?: ConditionText;
  /** The address that the verdict names. */
  address?: string;
  running?: Promise<void> | undefined;
}

// Each probe is a TLS handshake, so a larger cluster gets a longer interval. That of the leader itself also needs a request.
const interval = { minMs: 30_000, perMemberMs: 2_000, leaderFactor: 3 };
const retryMs = 2_500;
/** A member that has stopped falls silent before this many probes have failed. */
const failuresForVerdict = 3;
const helpersMax = 2;

/** Finds the members that send heartbeats, but accept no connections. The results stay in memory: see `reachableConditionStep`. */
export class ReachabilityMonitor implements ReachableDeps {
  readonly controller: Controller;
  readonly #view: ClusterView;
  readonly #deps: ReachabilityDeps;
  readonly #tools: ControllerTools;
  readonly #records = new Map<string, ProbeRecord>();

  constructor(view: ClusterView, deps: ReachabilityDeps, tools: ControllerTools) {
    this.#view = view;
    this.#deps = deps;
    this.#tools = tools;
    this.controller = createKeyedController(tools, {
      name: 'reachability',
      workers: 4,
      keys: ownKeys(view.informers.members),
      handle: (name, signal) => this.#reconcile(name, signal),
    });
  }

  readonly reachabilityOf = (name: string): ConditionText | undefined => this.#records.get(name)?.verdict;

  readonly probeNow = async (member: Member, signal: AbortSignal): Promise<boolean> => {
    const record = this.#recordOf(member);
    if (!this.#isHeard(member.metadata.name)) {
      record.failures = 0;
      // A host that has rebooted may have another firewall.
      if (record.verdict === reachable) record.dueMs = 0;
      return false;
    }
    if (this.#tools.clock.monotonicMs() >= record.dueMs)
      await (record.running ??= this.#probe(member, record, signal).finally(() => {
        record.running = undefined;
      }));
    return true;
  };

  /** Whether the last probe has failed, even if that is not confirmed. */
  isFailing(name: string): boolean {
    return (this.#records.get(name)?.failures ?? 0) > 0;
  }

  async #reconcile(name: string, signal: AbortSignal): Promise<WorkResult | undefined> {
    const member = this.#view.informers.members.get(name);
    if (member === undefined) this.#records.delete(name);
    // The member's return changes its Member.
    if (member === undefined || !isTrue(member.status, 'Online')) return undefined;
    await this.probeNow(member, signal);
    return { recheckMs: Math.max(retryMs, this.#recordOf(member).dueMs - this.#tools.clock.monotonicMs()) };
  }

  async #probe(member: Member, record: ProbeRecord, signal: AbortSignal): Promise<void> {
    const { name } = member.metadata;
    const { memberName, probe } = this.#deps;
    const own = name === memberName ? [] : [{ from: memberName, problem: await probe.connect(name, signal) }];
    const isConfirming = record.failures + 1 >= failuresForVerdict;
    const needsHelp = own.length === 0 || (own[0]?.problem !== undefined && isConfirming);
    const { results, isCutOff } = needsHelp
      ? await this.#askOthers(name, signal)
      : { results: [], isCutOff: false };
    signal.throwIfAborted();
    const earlier = record.verdict ?? findCondition(member.status, reachableCondition);
    const isSuspect = earlier?.reason === 'Unreachable';
    if (isSuspect && own.length + results.length === 0) {
      // Nobody has tried, so there is no sign that it has recovered.
      record.dueMs = this.#tools.clock.monotonicMs() + 2 * retryMs;
      return;
    }
    // Two hosts with the same closed port must not excuse each other, so only a member that was reached can be in doubt.
    const isInDoubt = isCutOff && !isSuspect && !isUnproven(member);
    const verdict = judgeProbes(memberAddressOf(member), [...own, ...results], isInDoubt);
    const hasFailed = verdict !== reachable;
    record.failures = hasFailed && this.#isHeard(name) ? record.failures + 1 : 0;
    // The text of an error may vary, and each change of the message is a write.
    const isNews = verdict.reason !== record.verdict?.reason || record.address !== memberAddressOf(member);
    if (!hasFailed || (record.failures >= failuresForVerdict && isNews))
      Object.assign(record, { verdict, address: memberAddressOf(member) });
    const waitMs = record.failures < failuresForVerdict ? retryMs : 2 * retryMs;
    record.dueMs = this.#tools.clock.monotonicMs() + (hasFailed ? waitMs : this.#intervalMs(name));
  }

  /** Asks until one member can connect, beginning with those that this one has reached. */
  async #askOthers(
    target: string,
    signal: AbortSignal,
  ): Promise<{ readonly results: readonly ProbeResult[]; readonly isCutOff: boolean }> {
    const { memberName, probe } = this.#deps;
    const helpers = this.#view.informers.members
      .list()
      .map(({ metadata }) => metadata.name)
      .filter((name) => name !== target && name !== memberName && this.#isHeard(name))
      .toSorted((a, b) => Number(this.isFailing(a)) - Number(this.isFailing(b)))
      .slice(0, helpersMax);
    const results: ProbeResult[] = [];
    let isCutOff = helpers.length > 0;
    for (const helper of helpers) {
      const answer = await probe.ask(helper, target, signal);
      isCutOff &&= answer === 'unanswered';
      if (typeof answer === 'string') continue;
      results.push(answer);
      if (answer.problem === undefined) break;
    }
    return { results, isCutOff };
  }

  #isHeard(name: string): boolean {
    const { isHeard, ms } = this.#view.database.silenceOf(name);
    return isHeard && ms <= memberSilenceThresholdMs && !this.#deps.departures.names.has(name);
  }

  #intervalMs(name: string): number {
    const ms = Math.max(interval.minMs, interval.perMemberMs * (this.#view.database.nodes()?.length ?? 0));
    return name === this.#deps.memberName ? ms * interval.leaderFactor : ms;
  }

  #recordOf({ metadata: { name, uid }, status }: Member): ProbeRecord {
    const known = this.#records.get(name);
    if (known !== undefined && known.uid === uid) return known;
    const { clock, random } = this.#tools;
    // A new leader has more urgent work than to repeat what its predecessor has found.
    const delayMs = isTrue(status, reachableCondition) ? random() * this.#intervalMs(name) : 0;
    const record = { uid, failures: 0, dueMs: clock.monotonicMs() + delayMs };
    this.#records.set(name, record);
    return record;
  }
}
