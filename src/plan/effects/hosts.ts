import { setImmediate as letOthersWork } from 'node:timers/promises';
import { namespaces } from '../../api/builtin.ts';
import type { Instance } from '../../api/generated/instance.ts';
import * as kinds from '../../api/generated/resources.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import type { Effect } from '../../api/plan.ts';
import { keyOf } from '../../api/resource.ts';
import type { StoreView } from '../../apiserver/admission/store-view.ts';
import type { Scenario } from '../scenario.ts';
import { compareInputs, listNewProblem, readInputs } from './input-effects.ts';
import { readOnHost } from './host-view.ts';
import { compareOnHost } from './instance-effects.ts';

/** The InstanceSet that changes each instance in place, by the key of the instance. It also restarts them where that is needed. */
export type InPlaceUpdates = ReadonlyMap<string, KubernetesObject>;

const instancesPerTurn = 200;

/** Records what the host agents would do to these instances, which are given in their state after the writes. */
export async function followHosts(
  scenario: Scenario,
  candidates: readonly Instance[],
  inPlace: InPlaceUpdates,
): Promise<void> {
  const view = scenario.viewAfter();
  for (const [index, instance] of candidates.entries()) {
    if (index % instancesPerTurn === instancesPerTurn - 1) await letOthersWork();
    followHost(scenario, view, instance, inPlace.get(keyOf(instance)));
  }
}

function followHost(
  scenario: Scenario,
  view: StoreView,
  instance: Instance,
  set: KubernetesObject | undefined,
): void {
  const earlier = scenario.before.get(kinds.instances, instance.metadata);
  if (earlier?.status?.member === undefined || earlier.metadata.uid !== instance.metadata.uid) return;
  const [settings, sources] = [new Array<KubernetesObject>(), new Array<KubernetesObject>()];
  const after = readOnHost(instance, trackWritten(scenario, view, settings));
  const inputs = readInputs(after, trackWritten(scenario, view, sources));
  const isWritten = scenario.isWritten(kinds.instances, instance.metadata);
  if (!isWritten && settings.length + sources.length === 0) return;
  const before = readOnHost(earlier, scenario.before);
  const ofInputs = [
    ...compareInputs(readInputs(after, scenario.before), inputs, after),
    ...listNewProblem(readInputs(before, scenario.before), inputs),
  ];
  for (const effect of ofInputs) scenario.note(instance, effect, sources[0]);
  const cause = set ?? (isWritten ? undefined : pickCause(settings));
  for (const effect of compareOnHost(before, after))
    scenario.note(instance, set === undefined ? effect : asRolledOut(effect), cause);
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

/** Every instance reads the Cluster, its Member and its Namespace, so they are the least likely causes. */
function pickCause(written: readonly KubernetesObject[]): KubernetesObject | undefined {
  const general = [kinds.clusters.kind, kinds.members.kind, namespaces.kind];
  return written.find(({ kind }) => !general.includes(kind)) ?? written[0];
}

function asRolledOut(effect: Effect): Effect {
  return effect.type === 'NeedsRestart' ? { type: 'Restart', message: 'restarted for the rollout' } : effect;
}
