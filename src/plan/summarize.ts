import { effectTypes, severityOfEffects, plans, type Plan } from '../api/plan.ts';
import type { WriteDeps } from '../apiserver/admission/admission-rule.ts';
import type { User } from '../apiserver/authn/user.ts';
import type { AffectedObject, Scenario } from './scenario.ts';

export interface PlanViewer extends Pick<WriteDeps, 'authorizer' | 'registry'> {
  readonly user: User;
}

const maxWarnings = 100;

export function summarizePlan(scenario: Scenario, reader: PlanViewer, warnings: readonly string[]): Plan {
  const affected = scenario.listAffected();
  const types = affected.flatMap(({ effects }) => effects.map(({ type }) => type));
  const byType = Map.groupBy(types, (type) => type);
  const visible = affected.filter((one) => isVisible(one, reader));
  return {
    apiVersion: plans.apiVersion,
    kind: plans.kind,
    level: severityOfEffects([...byType.keys()]),
    counts: Object.fromEntries(
      effectTypes.flatMap((type) => (byType.has(type) ? [[type, byType.get(type)?.length]] : [])),
    ),
    objects: visible.map(({ isRequested: _isRequested, effects, ...object }) => ({
      ...object,
      effects: effects.toSorted((a, b) => effectTypes.indexOf(a.type) - effectTypes.indexOf(b.type)),
    })),
    hidden: affected.length - visible.length,
    warnings: warnings.slice(0, maxWarnings),
  };
}

export function isVisible(
  { apiVersion, kind, name, namespace, isRequested }: AffectedObject,
  { authorizer, registry, user }: PlanViewer,
): boolean {
  if (isRequested === true) return true;
  const served = registry
    .list()
    .find((one) => one.apiVersion === apiVersion && one.served.kind === kind)?.served;
  if (served === undefined) return false;
  const attributes = {
    verb: 'get',
    group: served.group,
    resource: served.plural,
    name,
    ...(namespace && { namespace }),
  };
  return authorizer.decide(user, attributes).isAllowed;
}
