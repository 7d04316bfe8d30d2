import type { Instance } from '../api/generated/instance.ts';
import { clusters, instances, members } from '../api/generated/resources.ts';
import type { KindRegistry } from '../apiserver/registry/kind-registry.ts';
import type { Clock } from '../base/clock.ts';
import { isDeleting } from '../reconcilers/finalizers.ts';
import { findDesiredMember } from '../reconcilers/instance/desired-member.ts';
import { assumeReady } from './effects/assume-ready.ts';
import { ControllerForecast } from './effects/controllers.ts';
import { followDeletions } from './effects/deletions.ts';
import { listFollowers } from './effects/followers.ts';
import { followFormerNamespaces } from './effects/former-namespaces.ts';
import { followForwards } from './effects/forwards.ts';
import { followHosts } from './effects/hosts.ts';
import { followProtection, mayWeakenHealing } from './effects/protection.ts';
import type { SendAsController } from './effects/refused-replicas.ts';
import { followSets } from './effects/replicas.ts';
import { followRequests } from './effects/requests.ts';
import { followStarts } from './effects/starts.ts';
import { followSubvolumes } from './effects/subvolumes.ts';
import { followTrashDrops } from './effects/trash.ts';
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
  followDeletions(scenario, registry);
  followRequests(scenario);
  assumeReady(scenario);
  const inPlace = await followSets(scenario, send);
  const written = scenario
    .listTransitions()
    .flatMap(({ before, after }) => (after ?? before)?.metadata ?? []);
  const namespaces = new Set(written.map(({ namespace }) => namespace));
  const view = scenario.viewAfter();
  const candidates = namespaces.has(undefined)
    ? view.list(instances)
    : [...namespaces].flatMap((namespace) => view.list(instances, namespace));
  const outages = await followHosts(scenario, candidates.filter(isLasting), inPlace);
  signal.throwIfAborted();
  forecastRisks(scenario, clock);
  using controllers = new ControllerForecast(scenario, clock);
  controllers.checkReferences(listWritten(scenario));
  await controllers.followMoves();
  await controllers.placeWaiting();
  followTrashDrops(scenario);
  await controllers.followSurvival();
  followStarts(scenario);
  followForwards(scenario, outages);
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
  followDeletions(scenario, registry);
  followRequests(scenario);
  assumeReady(scenario);
  const inPlace = await followSets(scenario, send);
  const written = listWritten(scenario);
  const outages = await followHosts(scenario, [...written, ...listFollowers(scenario)], inPlace);
  forecastRisks(scenario, clock);
  const mayMove =
    written.some((instance) => findDesiredMember(instance) !== undefined) ||
    scenario.listTransitions(members).length + scenario.listTransitions(clusters).length > 0;
  if (mayMove) {
    using controllers = new ControllerForecast(scenario, clock);
    await controllers.followMoves();
  }
  followStarts(scenario);
  followForwards(scenario, outages);
}

/** Records only what puts data at risk. */
export function forecastRisks(scenario: Scenario, clock: Clock): void {
  followProtection(scenario);
  followSubvolumes(scenario);
  followFormerNamespaces(scenario);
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
