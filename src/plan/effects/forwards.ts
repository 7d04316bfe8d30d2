import { wantsFrozen } from '../../api/defaults.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { NetworkForward } from '../../api/generated/network-forward.ts';
import { instances, networkForwards, networks, profiles } from '../../api/generated/resources.ts';
import { expandWithExistingProfiles } from '../../api/instance/expand-instance.ts';
import { defaultNamespace } from '../../api/names.ts';
import { targetsInstance, findTargetAddress } from '../../api/policy/forwards.ts';
import { keyOf } from '../../api/resource.ts';
import type { StoreView } from '../../apiserver/admission/store-view.ts';
import { shouldBeRunning } from '../../hostagent/instance/plan-with-restarts.ts';
import { isDeleting } from '../../reconcilers/finalizers.ts';
import { findForwardRejection } from '../../reconcilers/policy/acceptance.ts';
import type { Scenario } from '../scenario.ts';
import type { NicOutages } from './hosts.ts';
import type { NicOutage } from './nic-outages.ts';

/** Records the forwards that are refused or lose their last target. Runs last, because it reads the effects on instances. */
export function forecastForwardEffects(scenario: Scenario, outages: NicOutages): void {
  const view = scenario.viewAfter();
  const hasOtherNetworks = scenario.listTransitions(networks).length > 0;
  for (const forward of listConcerned(scenario, view)) {
    const isWritten = scenario.isWritten(networkForwards, forward.metadata);
    if ((isWritten || hasOtherNetworks) && noteRefusal(scenario, view, forward)) continue;
    const targets = listTargets(scenario, forward).map(({ instance: name }) => ({
      ...forward.metadata,
      name,
    }));
    const affected = targets.find(
      (name) =>
        scenario.isWritten(instances, name) ||
        scenario.effectsOf(instances, name).some(({ type }) => type === 'Delete' || type === 'Stop'),
    );
    if (targets.length === 0 || (affected === undefined && !isWritten)) continue;
    if (keepsTarget(scenario, view, forward, outages)) continue;
    const message = 'loses its last target, and refuses connections';
    const cause = affected && scenario.before.get(instances, affected);
    scenario.note(forward, { type: 'Stop', network: forward.spec.network, message }, cause);
  }
}

function listTargets({ before }: Scenario, { metadata }: NetworkForward) {
  return before.get(networkForwards, metadata)?.status?.targets ?? [];
}

/** Returns whether the forward is refused afterwards. */
function noteRefusal(scenario: Scenario, view: StoreView, forward: NetworkForward): boolean {
  const message = describeRefusal(forward, view);
  if (message === undefined) return false;
  const earlier = scenario.before.get(networkForwards, forward.metadata);
  if (earlier !== undefined && describeRefusal(earlier, scenario.before) !== undefined) return true;
  const { network } = forward.spec;
  const isWritten = scenario.isWritten(networkForwards, forward.metadata);
  const cause = isWritten ? undefined : view.get(networks, { name: network });
  scenario.note(forward, { type: 'Blocked', message }, cause);
  if (listTargets(scenario, forward).length > 0)
    scenario.note(forward, { type: 'Stop', network, message: 'stops forwarding' }, cause);
  return true;
}

function listConcerned(scenario: Scenario, view: StoreView): readonly NetworkForward[] {
  const written = scenario
    .listTransitions()
    .flatMap(({ before, after }) => (after ?? before)?.metadata ?? []);
  const namespaces = new Set([...written, ...scenario.listAffected()].map(({ namespace }) => namespace));
  const found = namespaces.has(undefined)
    ? view.list(networkForwards)
    : [...namespaces].flatMap((namespace) => view.list(networkForwards, namespace));
  return found.filter(({ metadata }) => !isDeleting(metadata));
}

/** Omits conflicts with other forwards and with the members' addresses. */
function describeRefusal(forward: NetworkForward, view: StoreView): string | undefined {
  return findForwardRejection(forward, {
    listNetworks: () => view.list(networks),
    listWithSameAddress: () => [],
    listClusterAddresses: () => [],
    getZonePort: () => 0,
  })?.message;
}

function keepsTarget(
  scenario: Scenario,
  view: StoreView,
  forward: NetworkForward,
  outages: NicOutages,
): boolean {
  const { namespace = defaultNamespace } = forward.metadata;
  const { network } = forward.spec;
  const family = forward.spec.listenAddress.includes(':') ? 'inet6' : 'inet';
  const isCutOff = (outage: NicOutage): boolean =>
    outage.network === network && outage.lostFamilies.includes(family);
  const serves = (instance: Instance | undefined, known: readonly string[] = []): boolean => {
    if (instance === undefined || !runsAfterwards(scenario, instance)) return false;
    if (outages.get(keyOf(instance))?.some(isCutOff) === true) return false;
    const { name, labels = {} } = instance.metadata;
    const seen = (instance.status?.addresses ?? []).map(({ address }) => address);
    const nic = { instance: name, namespace, labels, addresses: [...known, ...seen] };
    return targetsInstance(forward, name, labels) || findTargetAddress(forward, nic) !== undefined;
  };
  const isOnNetwork = (instance: Instance): boolean =>
    expandWithExistingProfiles(instance, (name) => view.get(profiles, { namespace, name }))
      .devices.values()
      .some(({ nic }) => nic?.network === network);
  // The present targets are checked first, so that most writes need not read the whole namespace.
  const stays = listTargets(scenario, forward).some(({ instance: name, address }) => {
    const instance = view.get(instances, { namespace, name });
    // Only a full plan creates the successor of a replica that a rollout replaces, so it may be missing here.
    if (instance === undefined)
      return scenario.effectsOf(instances, { namespace, name }).some(({ type }) => type === 'Restart');
    return serves(instance, [address]);
  });
  return stays || view.list(instances, namespace).some((one) => serves(one) && isOnNetwork(one));
}

function runsAfterwards(scenario: Scenario, instance: Instance): boolean {
  if (isDeleting(instance.metadata) || wantsFrozen(instance.spec) || !shouldBeRunning({ stored: instance }))
    return false;
  return !scenario
    .effectsOf(instances, instance.metadata)
    .some(({ type, network }) => type === 'Stop' && network === undefined);
}
