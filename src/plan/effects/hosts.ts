import { setImmediate as letOthersWork } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { namespaces } from '../../api/builtin.ts';
import type { Instance } from '../../api/generated/instance.ts';
import * as kinds from '../../api/generated/resources.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import type { Effect } from '../../api/plan.ts';
import { keyOf } from '../../api/resource.ts';
import type { StoreView } from '../../apiserver/admission/store-view.ts';
import type { ResolvedInputs } from '../../hostagent/instance/inputs/resolve-inputs.ts';
import { isDeleting } from '../../reconcilers/finalizers.ts';
import type { Scenario } from '../scenario.ts';
import { forecastDetaches } from './detaches.ts';
import { compareInputs, listNewInputProblems, readSecretAndConfigMapValues } from './input-effects.ts';
import { readHostInstanceView, type HostInstanceView } from './host-instance-view.ts';
import { forecastInstanceChange, listNicOutages } from './instance-effects.ts';
import type { NicOutage } from './nic-outages.ts';

/** The InstanceSet that changes each instance in place, by the key of the instance. It also restarts them where that is needed. */
export type InPlaceUpdates = ReadonlyMap<string, KubernetesObject>;

/** The outages of each instance's NICs, by the key of the instance. */
export type NicOutages = ReadonlyMap<string, readonly NicOutage[]>;

const instancesPerTurn = 200;

/** Records what the host agents would do to these instances, which are given in their state after the writes. */
export async function forecastHostAgentActions(
  scenario: Scenario,
  candidates: readonly Instance[],
  inPlace: InPlaceUpdates,
): Promise<NicOutages> {
  const outages = new Map<string, readonly NicOutage[]>();
  const view = scenario.viewAfter();
  for (const [index, instance] of candidates.entries()) {
    if (index % instancesPerTurn === instancesPerTurn - 1) await letOthersWork();
    outages.set(keyOf(instance), followHost(scenario, view, instance, inPlace.get(keyOf(instance))));
  }
  return outages;
}

function followHost(
  scenario: Scenario,
  view: StoreView,
  instance: Instance,
  set: KubernetesObject | undefined,
): readonly NicOutage[] {
  const earlier = scenario.before.get(kinds.instances, instance.metadata);
  if (earlier?.status?.member === undefined || earlier.metadata.uid !== instance.metadata.uid) return [];
  const settings = new Array<KubernetesObject>();
  const sources = new Array<KubernetesObject>();
  const after = readHostInstanceView(instance, trackWritten(scenario, view, settings));
  const inputs = readSecretAndConfigMapValues(after, trackWritten(scenario, view, sources));
  const isWritten = scenario.isWritten(kinds.instances, instance.metadata);
  if (!isWritten && settings.length + sources.length === 0) return [];
  const before = readHostInstanceView(earlier, scenario.before);
  const listEffects = (resolved: ResolvedInputs): readonly Effect[] => [
    ...compareInputs(readSecretAndConfigMapValues(after, scenario.before), resolved, after),
    ...listNewInputProblems(readSecretAndConfigMapValues(before, scenario.before), resolved),
  ];
  const leadsTo = (effect: Effect, source?: KubernetesObject): boolean =>
    listEffects(readSecretAndConfigMapValues(after, viewWithOnly(source, scenario.before, view))).some(
      (one) => isDeepStrictEqual(one, effect),
    );
  for (const effect of listEffects(inputs)) {
    // The cause is the changed object that alone would have this effect. There is none if the instance's own spec has
    // the effect.
    const source = leadsTo(effect) ? undefined : (sources.find((one) => leadsTo(effect, one)) ?? sources[0]);
    noteEffect(scenario, instance, effect, source);
  }
  const cause = set ?? (isWritten ? undefined : pickCause(settings));
  const effects = forecastInstanceChange(before, after).map((one) =>
    set === undefined ? one : asRolledOut(one),
  );
  for (const effect of effects) noteEffect(scenario, instance, effect, cause);
  forecastDetaches(scenario, before, after, cause);
  noteAwaitedNetworks(scenario, after);
  // A guest that boots again requests its addresses again.
  return effects.some(({ type }) => type === 'Restart') ? [] : noteOutages(scenario, before, after, cause);
}

function noteOutages(
  scenario: Scenario,
  before: HostInstanceView,
  after: HostInstanceView,
  cause: KubernetesObject | undefined,
): readonly NicOutage[] {
  const outages = listNicOutages(before, after);
  const [first] = outages;
  if (first === undefined) return [];
  const { network: name } = first;
  const network = scenario.isWritten(kinds.networks, { name })
    ? scenario.before.get(kinds.networks, { name })
    : undefined;
  const message = outages.map((one) => one.message).join('; ');
  scenario.note(after.instance, { type: 'Stop', network: name, message }, network ?? cause);
  return outages;
}

/** A deleted network keeps serving its instances. */
function noteAwaitedNetworks(scenario: Scenario, { nics }: HostInstanceView): void {
  const message =
    'instances use it, so it is deleted only after the last has left; no new instance can use it';
  for (const { network } of nics.values()) {
    if (network === undefined || !isDeleting(network.metadata)) continue;
    if (scenario.isWritten(kinds.networks, network.metadata))
      scenario.note(network, { type: 'Blocked', message });
  }
}

/** Returns the view before the writes, with only one object as it is after them. */
function viewWithOnly(written: KubernetesObject | undefined, before: StoreView, after: StoreView): StoreView {
  return {
    list: before.list,
    get: (resource, place) =>
      (resource.kind === written?.kind && place.name === written.metadata.name ? after : before).get(
        resource,
        place,
      ),
  };
}

/** Wraps the view, and adds each object that is read through it to `written` if the scenario has written that object. */
function trackWritten(scenario: Scenario, view: StoreView, written: KubernetesObject[]): StoreView {
  return {
    list: view.list,
    get(resource, { name, namespace }) {
      const place = namespace === undefined ? { name } : { name, namespace };
      const object = view.get(resource, place);
      const named = scenario.isWritten(resource, place)
        ? (object ?? scenario.before.get(resource, place))
        : undefined;
      if (named !== undefined) written.push(named);
      return object;
    },
  };
}

/**
 * Picks the changed object that most likely caused an effect. Every instance reads the Cluster, its Member and its
 * Namespace, so those are the least likely causes.
 */
function pickCause(written: readonly KubernetesObject[]): KubernetesObject | undefined {
  const general = [kinds.clusters.kind, kinds.members.kind, namespaces.kind];
  return written.find(({ kind }) => !general.includes(kind)) ?? written[0];
}

function asRolledOut(effect: Effect): Effect {
  return effect.type === 'NeedsRestart' ? { type: 'Restart', message: 'restarted for the rollout' } : effect;
}

function noteEffect(scenario: Scenario, ...[instance, effect, cause]: Parameters<Scenario['note']>): void {
  if (effect.type === 'Erase') scenario.noteErasure(instance, effect.message, cause);
  else scenario.note(instance, effect, cause);
}
