import type { Instance } from '../api/generated/instance.ts';
import { clusters, images, instances, members, profiles } from '../api/generated/resources.ts';
import { mentions } from '../apiserver/builtin-controllers/ownership-index.ts';
import type { KindRegistry } from '../apiserver/registry/kind-registry.ts';
import { prefixOf } from '../apiserver/registry/storage-key.ts';
import { decodeStoredJson } from '../apiserver/schema/decode-json.ts';
import type { Clock } from '../base/clock.ts';
import { isDeleting } from '../reconcilers/finalizers.ts';
import { findDesiredMember } from '../reconcilers/instance/desired-member.ts';
import { assumeReady } from './effects/assume-ready.ts';
import { ControllerForecast } from './effects/controllers.ts';
import { followDeletions } from './effects/deletions.ts';
import { followHosts } from './effects/hosts.ts';
import { followSets, type SendAsController } from './effects/replicas.ts';
import { followRequests } from './effects/requests.ts';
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
  await followHosts(scenario, candidates.filter(isLasting), inPlace);
  signal.throwIfAborted();
  using controllers = new ControllerForecast(scenario, clock);
  controllers.checkReferences(listWritten(scenario));
  await controllers.followMoves();
  await controllers.placeWaiting();
}

/**
 * Records only restarts and erasures. This runs for single writes, so it skips placement, and reads other instances only where
 * the write can restart them.
 */
export async function forecastDisruptions(
  scenario: Scenario,
  { clock, registry }: Pick<ForecastDeps, 'clock' | 'registry'>,
): Promise<void> {
  followDeletions(scenario, registry);
  followRequests(scenario);
  assumeReady(scenario);
  const inPlace = await followSets(scenario, undefined);
  const written = listWritten(scenario);
  await followHosts(scenario, [...written, ...listFollowers(scenario)], inPlace);
  const mayMove =
    written.some((instance) => findDesiredMember(instance) !== undefined) ||
    scenario.listTransitions(members).length + scenario.listTransitions(clusters).length > 0;
  if (!mayMove) return;
  using controllers = new ControllerForecast(scenario, clock);
  await controllers.followMoves();
}

function listWritten(scenario: Scenario): readonly Instance[] {
  return scenario.listTransitions(instances).flatMap(({ after }) => after ?? []);
}

/** The instances that a change of an Image or a Profile can rebuild or move to another pool. */
function listFollowers(scenario: Scenario): readonly Instance[] {
  return [...scenario.listTransitions(images), ...scenario.listTransitions(profiles)]
    .flatMap(({ after }) => after?.metadata.namespace ?? [])
    .flatMap((namespace) => scenario.store.range(`${prefixOf(instances)}${namespace}/`).entries)
    .filter((entry) => ['"rebuild', '"Rebuild"', '"moveToPool"'].some((text) => mentions(entry, text)))
    .map(({ value }) => decodeStoredJson(value) as Instance) // validated when written
    .filter(isLasting);
}

function isLasting({ metadata }: Instance): boolean {
  return !isDeleting(metadata);
}
