import type { Instance } from '../api/generated/instance.ts';
import { clusters, instances, members } from '../api/generated/resources.ts';
import type { KindRegistry } from '../apiserver/registry/kind-registry.ts';
import type { Clock } from '../base/clock.ts';
import { isDeleting } from '../reconcilers/finalizers.ts';
import { findDesiredMember } from '../reconcilers/instance/desired-member.ts';
import { assumeReady } from './effects/assume-ready.ts';
import { ControllerForecast } from './effects/controllers.ts';
import { forecastCascadingDeletions } from './effects/deletions.ts';
import { forecastExpiry } from './effects/expiry.ts';
import { listDependentInstances } from './effects/followers.ts';
import { forecastNamespaceNameReuse } from './effects/former-namespaces.ts';
import { forecastForwardEffects } from './effects/forwards.ts';
import { forecastHostAgentActions } from './effects/hosts.ts';
import { forecastGroupViolations } from './effects/placement-groups.ts';
import { forecastProtectionLoss, mayWeakenHealing } from './effects/protection.ts';
import type { SendAsController } from './effects/refused-replicas.ts';
import { forecastLiftedLimits, forecastRemovals } from './effects/removals.ts';
import { forecastInstanceSetRollouts } from './effects/replicas.ts';
import { forecastActionRequests } from './effects/requests.ts';
import { forecastBlockedStarts } from './effects/starts.ts';
import { forecastSubvolumeLoss } from './effects/subvolumes.ts';
import { forecastTrashEvictions } from './effects/trash.ts';
import type { Scenario } from './scenario.ts';

interface ForecastDeps {
  readonly send: SendAsController;
  readonly registry: KindRegistry;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

/** Records every effect of the scenario's writes. Each stage sees what the earlier ones have written. */
export async function forecastAll(
  scenario: Scenario,
  { send, registry, clock, signal }: ForecastDeps,
): Promise<void> {
  forecastCascadingDeletions(scenario, registry);
  forecastActionRequests(scenario);
  assumeReady(scenario);
  const inPlace = await forecastInstanceSetRollouts(scenario, send);
  forecastRemovals(scenario);
  const written = scenario
    .listTransitions()
    .flatMap(({ before, after }) => (after ?? before)?.metadata ?? []);
  const namespaces = new Set(written.map(({ namespace }) => namespace));
  const view = scenario.viewAfter();
  const candidates = namespaces.has(undefined)
    ? view.list(instances)
    : [...namespaces].flatMap((namespace) => view.list(instances, namespace));
  const outages = await forecastHostAgentActions(scenario, candidates.filter(isLasting), inPlace);
  signal.throwIfAborted();
  forecastRisks(scenario, clock);
  using controllers = new ControllerForecast(scenario, clock);
  controllers.checkReferences(listWritten(scenario));
  await controllers.followMoves();
  await controllers.placeWaiting();
  controllers.followRepairs(forecastGroupViolations(scenario));
  forecastTrashEvictions(scenario);
  await controllers.followSurvival();
  forecastBlockedStarts(scenario);
  forecastForwardEffects(scenario, outages);
}

/**
 * Records only outages, erasures and risks. This runs for single writes, so it skips placement, and reads other instances only where
 * the write can disrupt them.
 */
export async function forecastDisruptions(
  scenario: Scenario,
  { clock, registry }: Pick<ForecastDeps, 'clock' | 'registry'>,
  send?: SendAsController,
): Promise<void> {
  forecastCascadingDeletions(scenario, registry);
  forecastActionRequests(scenario);
  assumeReady(scenario);
  const inPlace = await forecastInstanceSetRollouts(scenario, send);
  const written = listWritten(scenario);
  const outages = await forecastHostAgentActions(
    scenario,
    [...written, ...listDependentInstances(scenario)],
    inPlace,
  );
  forecastRisks(scenario, clock);
  const mayMove =
    written.some((instance) => findDesiredMember(instance) !== undefined) ||
    scenario.listTransitions(members).length + scenario.listTransitions(clusters).length > 0;
  if (mayMove) {
    using controllers = new ControllerForecast(scenario, clock);
    await controllers.followMoves();
    controllers.followRepairs(forecastGroupViolations(scenario));
  } else forecastGroups(scenario, clock);
  forecastBlockedStarts(scenario);
  forecastForwardEffects(scenario, outages);
}

/** Records only violations of placement groups, and their repairs. */
export function forecastGroups(scenario: Scenario, clock: Clock): void {
  const repaired = forecastGroupViolations(scenario);
  if (repaired.length === 0) return;
  using controllers = new ControllerForecast(scenario, clock);
  controllers.followRepairs(repaired);
}

/** Records only what puts data at risk. */
export function forecastRisks(scenario: Scenario, clock: Clock): void {
  forecastExpiry(scenario);
  forecastProtectionLoss(scenario);
  forecastLiftedLimits(scenario);
  forecastSubvolumeLoss(scenario);
  forecastNamespaceNameReuse(scenario);
  if (!mayWeakenHealing(scenario)) return;
  using controllers = new ControllerForecast(scenario, clock);
  controllers.followHealing();
}

function listWritten(scenario: Scenario): readonly Instance[] {
  return scenario.listTransitions(instances).flatMap(({ after }) => after ?? []);
}

function isLasting({ metadata }: Instance): boolean {
  return !isDeleting(metadata);
}
