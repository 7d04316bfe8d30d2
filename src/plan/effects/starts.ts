import { instances, instanceSets } from '../../api/generated/resources.ts';
import { shouldRun } from '../../api/instance/should-run.ts';
import { findStartBlocker } from '../../api/instance/start-blocker.ts';
import type { Scenario } from '../scenario.ts';
import { findHostProblem, readHostInstanceView } from './host-instance-view.ts';
import { readSecretAndConfigMapValues } from './input-effects.ts';

const starting = new Set(['Create', 'Restart', 'Start']);

/** Records why an instance that the writes start or restart would stay down. */
export function forecastBlockedStarts(scenario: Scenario): void {
  const view = scenario.viewAfter();
  for (const { effects, kind, name, namespace } of scenario.listAffected()) {
    if (kind !== instances.kind || !effects.some(({ type }) => starting.has(type))) continue;
    const instance = view.get(instances, { name, namespace });
    if (instance === undefined || effects.some(({ type }) => type === 'Blocked')) continue;
    const host = readHostInstanceView(instance, view);
    const refusal = instance.status?.member === undefined ? undefined : findHostProblem(host);
    const blocker = findStartBlocker(instance, {
      isProtectedFromStart: host.expanded.security.protectedFromStart === true,
      problem:
        refusal === undefined
          ? readSecretAndConfigMapValues(host, view).problem
          : { ...refusal, reason: refusal.type },
      hasDependency: (one) =>
        (view.get(instances, { name: one, namespace }) ??
          view.get(instanceSets, { name: one, namespace })) !== undefined,
    });
    if (blocker !== undefined && shouldRun(instance))
      scenario.note(instance, { type: 'Blocked', message: `it would not start: ${blocker.message}` });
  }
}
