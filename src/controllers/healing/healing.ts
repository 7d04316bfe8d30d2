import { findShutdown } from '../../api/cluster/shutdown.ts';
import { healingSettings } from '../../api/defaults.ts';
import type { FenceDevice } from '../../api/generated/fence-device.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { isMemberOffline } from '../../api/healing/is-member-offline.ts';
import { clusterName } from '../../api/names.ts';
import { keyOf } from '../../api/resource.ts';
import { compareText } from '../../base/compare-text.ts';
import { wantsHealing } from '../../reconcilers/healing/healable.ts';
import { isBeingHealed } from '../../reconcilers/healing/lease.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import { mergeKeys, ownKeys, relatedKeys } from '../../runtime/key-stream.ts';
import { hasSpecChanged } from '../../runtime/what-changed.ts';
import type { Controller, ControllerTools } from '../controller.ts';
import { createKeyedController } from '../keyed-controller.ts';
import { enqueueOnChange } from '../views/wakers.ts';
import type { ClusterView } from '../views/cluster-view.ts';
import type { FenceAgents } from './fence-agents.ts';
import { Healer, type HealerDeps } from './healer.ts';
import { createPowerFencer } from './power-fencer.ts';
import { gatherHealingInputs } from '../views/failure-view.ts';
import { checksStandbys } from '../views/recovery-view.ts';

// Polled, because neither missing heartbeats nor the expiry of a lease cause an event.
const awayRecheckMs = 1_000;
// The periodic resync picks up changes to profiles and images, which affect whether an instance is healable.
const resyncMs = 60_000;
const quietMs = 50;

/** Reconciles one member at a time, so that each pass counts the healings that earlier passes have started. */
export function createHealingController(
  clusterView: ClusterView,
  agents: FenceAgents,
  tools: ControllerTools & { readonly clusterApi: ClusterApi },
): Controller {
  const { clusters, instances, members, snapshots } = clusterView.informers;
  const { clock } = tools;
  const over = new AbortController();
  const view = viewWorld(clusterView, tools);
  const powerCuts = createPowerFencer({ ...tools, devicesOf: view.devicesOf, ...agents }, over.signal);
  const healer = new Healer({ ...tools, ...view, powerCuts });
  const memberOf = (object: { status?: { member?: string | undefined } | undefined } | undefined) =>
    object?.status?.member === undefined ? [] : [object.status.member];
  const keys = mergeKeys(
    ownKeys(members),
    enqueueOnChange(clusters, members, clock, { when: hasSpecChanged }),
    relatedKeys(instances, ({ after }) => (isConcerned(after) ? memberOf(after) : []), { quietMs, clock }),
    relatedKeys(snapshots, ({ before, after }) => memberOf(after ?? before), { quietMs, clock }),
  );
  return createKeyedController(tools, {
    name: 'healing',
    workers: 1,
    keys,
    close: (signal) => over.abort(signal.reason),
    async handle(key, signal) {
      const member = members.get(key);
      if (member === undefined) return undefined;
      await healer.look(member, signal);
      if (view.settings().thresholdMs === 0) return undefined;
      return { recheckMs: isMemberOffline(member) ? awayRecheckMs : resyncMs };
    },
  });
}

function isConcerned(instance: Instance | undefined): instance is Instance {
  const isTold = instance?.status?.conditions?.some(({ type }) => type === 'Healable') ?? false;
  return isTold || (instance !== undefined && wantsHealing(instance));
}

function viewWorld(
  clusterView: ClusterView,
  { clock }: ControllerTools,
): Omit<HealerDeps, keyof ControllerTools | 'powerCuts'> {
  const { informers, indexes, assumed, database, findPlace, ledger } = clusterView;
  const { bootOf, planRecovery } = gatherHealingInputs(clusterView, clock);
  const { clusters, instances, members } = informers;
  const settings = () => healingSettings(clusters.get(clusterName));
  return {
    assumed,
    findPlace,
    settings,
    isShuttingDown: () => findShutdown(clusters.get(clusterName)) !== undefined,
    listMembers: () => members.list(),
    silentMsOf: (member) => database.silenceOf(member).ms,
    instancesOn: (member) =>
      [...ledger.keysOn(member)]
        .map((key) => instances.get(key))
        .filter(isConcerned)
        .filter(({ status }) => status?.member === member),
    devicesOf: (member): readonly FenceDevice[] =>
      indexes.fenceDevicesByMember.of(member).toSorted((a, b) => compareText(keyOf(a), keyOf(b))),
    listBeingHealed: () => instances.list().filter((one) => isBeingHealed(one, clock.now())),
    listHealed: () => instances.list().filter(({ status }) => status?.healed !== undefined),
    bootOf,
    evaluateHealable: (instance) => planRecovery(instance).healable,
    checksStandbys: () => checksStandbys(clusterView),
  };
}
