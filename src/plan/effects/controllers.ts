import { setImmediate as letOthersWork } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { isKeptExpired } from '../../api/declared/expired.ts';
import type { Instance, InstanceStatus } from '../../api/generated/instance.ts';
import type { PlacementGroup } from '../../api/generated/placement-group.ts';
import { clusters, images, instances, members } from '../../api/generated/resources.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import type { Move } from '../../api/placement/move.ts';
import { keyOf } from '../../api/resource.ts';
import type { StoreView } from '../../apiserver/admission/store-view.ts';
import { compilePlacementExpression } from '../../apiserver/cel/placement-expression.ts';
import type { Clock } from '../../base/clock.ts';
import { copyJson } from '../../base/copy-json.ts';
import { buildControllerInformers } from '../../controllers/informers.ts';
import { buildInstanceDeps, type InstanceDeps } from '../../controllers/instance.ts';
import { createDatabaseView } from '../../controllers/views/database-view.ts';
import { gatherMaintenanceInputs } from '../../controllers/views/maintenance-view.ts';
import { createClusterView, type ClusterView } from '../../controllers/views/cluster-view.ts';
import type { Draft } from '../../reconcilers/draft.ts';
import { isDeleting } from '../../reconcilers/finalizers.ts';
import { findDesiredMember } from '../../reconcilers/instance/desired-member.ts';
import { moveStep } from '../../reconcilers/instance/move.ts';
import { instancePlacementStep } from '../../reconcilers/instance/placement.ts';
import { findReferenceProblem } from '../../reconcilers/instance/resolved.ts';
import { planMember } from '../../reconcilers/maintenance/plan-member.ts';
import { PassReservations, type InstancePlanEntry } from '../../reconcilers/maintenance/plan.ts';
import { planRebalance } from '../../reconcilers/maintenance/rebalance.ts';
import { startMove } from '../../reconcilers/move/begin.ts';
import { findTarget } from '../../reconcilers/move/obstacles.ts';
import { sortPendingInstances } from '../../reconcilers/placement/waiting-order.ts';
import { planGroupRepair } from '../../reconcilers/placementgroup/plan-repair.ts';
import type { Scenario } from '../scenario.ts';
import { StoredInformer } from '../stored-informer.ts';
import { forecastHealingChanges } from './protection.ts';
import { forecastUnmetMustSurvive } from './survival.ts';
import { assumeImported } from './assume-ready.ts';
import { findHostProblem, findNicProblem, readHostInstanceView } from './host-instance-view.ts';
import { findInputProblem, readSecretAndConfigMapValues } from './input-effects.ts';
import { isRunning, buildRestartEffect } from './instance-effects.ts';

const instancesPerTurn = 100;
const neverAborted = new AbortController().signal;

/** Runs the steps of the controllers that place and move instances, on the cluster as it is after the writes. */
export class ControllerForecast implements Disposable {
  readonly #scenario: Scenario;
  readonly #clock: Clock;
  readonly #view: StoreView;
  readonly #instances: StoredInformer<Instance>;
  readonly #clusterView: ClusterView;

  constructor(scenario: Scenario, clock: Clock) {
    this.#scenario = scenario;
    this.#clock = clock;
    this.#view = scenario.viewAfter();
    this.#instances = new StoredInformer(instances, withoutDeleted(this.#view));
    const imageCache = new StoredInformer(images, this.#view);
    for (const image of imageCache.list()) imageCache.replace(assumeImported(image));
    const informers = {
      ...buildControllerInformers((resource) => new StoredInformer(resource, this.#view)),
      instances: this.#instances,
      images: imageCache,
    };
    // Placement and moves read whether a member is online from its status, not from heartbeats.
    const database = createDatabaseView({ database: { lastHeard: () => new Map() }, clock, memberName: '' });
    this.#clusterView = createClusterView(informers, database, compilePlacementExpression);
  }

  [Symbol.dispose](): void {
    this.#clusterView.close();
  }

  /** Records an effect for each of these instances that is placed and refers to something missing or unsuitable. */
  checkReferences(changed: readonly Instance[]): void {
    for (const instance of changed) {
      const problem = instance.status?.member && findReferenceProblem(instance, this.#depsFor(instance));
      if (problem) this.#scenario.note(instance, { type: 'Blocked', message: problem.message });
    }
  }

  /** Records the effects of evacuations, restores of members, rebalancing, and the moves that specs ask for. */
  async followMoves(): Promise<void> {
    const maintenance = gatherMaintenanceInputs(this.#clusterView, this.#clock);
    const round = new PassReservations(maintenance);
    const ofMembers = this.#scenario
      .listTransitions(members)
      .flatMap(({ before, after }) =>
        after === undefined || isDeepStrictEqual(before?.spec, after.spec)
          ? []
          : [{ cause: after, entries: planMember(after, maintenance, round, Infinity) }],
      );
    const ofCluster = this.#scenario
      .listTransitions(clusters)
      .flatMap(({ before, after }) =>
        after?.spec?.rebalancing?.enabled !== true ||
        isDeepStrictEqual(before?.spec?.rebalancing, after.spec.rebalancing)
          ? []
          : [{ cause: after, entries: planRebalance(maintenance, round) }],
      );
    for (const { cause, entries } of [...ofMembers, ...ofCluster])
      for (const entry of entries) this.#noteEntry(entry, cause);
    await this.#followRequestedMoves();
  }

  /** Records the moves that repair these groups. */
  followRepairs(groups: readonly PlacementGroup[]): void {
    const maintenance = gatherMaintenanceInputs(this.#clusterView, this.#clock);
    const round = new PassReservations(maintenance);
    for (const group of groups)
      for (const entry of planGroupRepair(group, maintenance, round)?.entries ?? [])
        this.#noteEntry(entry, group);
  }

  /** Places the new instances, after those that were waiting already. */
  async placeWaiting(): Promise<void> {
    const waiting = sortPendingInstances(this.#clusterView.listUnplaced());
    for (const [index, instance] of waiting.entries()) {
      if (index % instancesPerTurn === instancesPerTurn - 1) await letOthersWork();
      await this.#place(instance);
    }
  }

  followHealing(): void {
    forecastHealingChanges(this.#scenario, this.#clusterView, this.#clock);
  }

  followSurvival(): Promise<void> {
    return forecastUnmetMustSurvive(this.#scenario, this.#clusterView, this.#instances, this.#clock);
  }

  async #place(instance: Instance): Promise<void> {
    const scenario = this.#scenario;
    const deps = this.#depsFor(instance);
    const isWritten = scenario.isWritten(instances, instance.metadata);
    if (isKeptExpired(instance)) return;
    const problem = findReferenceProblem(instance, deps);
    if (problem !== undefined) {
      if (isWritten) scenario.note(instance, { type: 'Blocked', message: problem.message });
      return;
    }
    // A renamed instance stays on the member of the disk that it takes over.
    if (instance.spec.renamedFrom !== undefined) return;
    const draft = toDraft(instance);
    const outcome = await instancePlacementStep.run(
      draft,
      { ...deps, findUnfinished: () => undefined },
      neverAborted,
    );
    const to = draft.status.member;
    if (to === undefined) {
      if (isWritten && outcome.reason !== 'SnapshotNotReady')
        scenario.note(instance, { type: 'DoesNotFit', message: outcome.message ?? '' });
      return;
    }
    this.#instances.replace(draft);
    const existed = scenario.before.get(instances, instance.metadata)?.metadata.uid === instance.metadata.uid;
    if (existed) scenario.note(instance, { type: 'Start', to, message: `it now fits on ${to}` });
    else scenario.note(instance, { type: 'Create', to, message: `created on ${to}` });
    const host = readHostInstanceView(draft, this.#view);
    const hostProblem =
      findHostProblem(host) ??
      findNicProblem(host) ??
      findInputProblem(readSecretAndConfigMapValues(host, this.#view));
    if (hostProblem !== undefined) scenario.note(instance, hostProblem);
  }

  /** One move can free the capacity that another waits for, so this repeats until no more begin. */
  async #followRequestedMoves(): Promise<void> {
    const isDue = (one: Instance): boolean =>
      findDesiredMember(one) !== undefined && one.status?.move === undefined;
    for (let waiting = this.#instances.list().filter(isDue); waiting.length > 0;) {
      const stuck: Instance[] = [];
      for (const instance of waiting) {
        const draft = toDraft(instance);
        await moveStep.run(draft, this.#depsFor(instance), neverAborted);
        if (draft.status.move !== undefined) {
          this.#noteFailedMove(instance, draft.status.move);
          this.#noteMove(draft, draft.status.move);
        } else if (findDesiredMember(draft) !== undefined) stuck.push(draft);
      }
      const isOver = stuck.length === waiting.length;
      if (isOver) this.#noteStuck(stuck);
      waiting = isOver ? [] : stuck;
    }
  }

  #isConcerned({ metadata }: Instance): boolean {
    return this.#scenario.isWritten(instances, metadata) || this.#scenario.isRequested(instances, metadata);
  }

  /** Any change of the spec retries a failed move, whether or not the change removes the cause of the failure. */
  #noteFailedMove(instance: Instance, { to }: Move): void {
    const earlier = this.#scenario.before.get(instances, instance.metadata);
    const { lastMove } = instance.status ?? {};
    if (lastMove?.result !== 'Failed' || lastMove.to !== to || !this.#isConcerned(instance)) return;
    if (earlier === undefined || findDesiredMember(earlier) !== findDesiredMember(instance)) return;
    const message = `its last move to ${to} has failed, and the next may fail too: ${lastMove.message ?? ''}`;
    this.#scenario.note(instance, { type: 'DoesNotFit', message });
  }

  #noteStuck(stuck: readonly Instance[]): void {
    for (const instance of stuck.filter((one) => this.#isConcerned(one))) {
      const target = findTarget(toDraft(instance), this.#depsFor(instance));
      const why = typeof target === 'object' ? target.message : instance.status?.lastMove?.message;
      const message = `it cannot move to ${findDesiredMember(instance) ?? ''} now: ${why ?? 'its last move failed'}`;
      this.#scenario.note(instance, { type: 'DoesNotFit', message });
    }
  }

  #noteEntry(
    { instance, action, to, message = '', stage, change }: InstancePlanEntry,
    cause: KubernetesObject,
  ): void {
    if (stage === 'done' || action === 'Stay') return;
    if (action === 'Start') this.#scenario.note(instance, { type: 'Start', message: 'started' }, cause);
    else if (action !== 'Move') {
      if (isRunning(instance))
        this.#scenario.note(instance, { type: 'Stop', message: `stopped: ${message}` }, cause);
    } else if (to !== undefined && stage !== 'underWay') {
      const draft = toDraft(instance);
      // For a move that waits for its turn, it is not known yet whether it will be live.
      startMove(draft, change?.move ?? { to, reason: 'Evacuation', cold: true }, this.#depsFor(instance));
      this.#noteMove(draft, draft.status.move ?? { to, reason: 'Evacuation' }, cause);
    }
  }

  #noteMove(instance: Draft<Instance>, { to, live, reason }: Move, cause?: KubernetesObject): void {
    const { member: from = '', move: _begun, ...rest } = instance.status;
    const message = `it moves${live === true ? ' live' : ''} from ${from} to ${to}`;
    this.#scenario.note(instance, { type: 'Move', from, to, message }, cause);
    if (live !== true && isRunning(instance))
      this.#scenario.note(instance, buildRestartEffect('the move'), cause);
    const status: InstanceStatus = {
      ...rest,
      member: to,
      clusterGroup: instance.spec.placement?.clusterGroup,
    };
    if (reason === 'Evacuation') status.evacuation ??= { from };
    this.#instances.replace({ ...instance, status });
  }

  #depsFor(instance: Instance): InstanceDeps {
    const stored = this.#instances.get(keyOf(instance)) ?? instance;
    return { ...buildInstanceDeps(stored, this.#clusterView, this.#clock), isForecast: true };
  }
}

function toDraft(instance: Instance): Draft<Instance> {
  return { ...instance, status: copyJson(instance.status ?? {}) };
}

/** An instance that is being deleted frees its capacity. */
function withoutDeleted(view: StoreView): StoreView {
  return {
    get(resource, place) {
      const object = view.get(resource, place);
      return object !== undefined && isDeleting(object.metadata) ? undefined : object;
    },
    list: (resource, namespace) =>
      view.list(resource, namespace).filter(({ metadata }) => !isDeleting(metadata)),
  };
}
