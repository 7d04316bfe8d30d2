import { planPath, plans, type Plan, type PlanChange } from '../../src/api/plan.ts';
import { request } from './request.ts';
import { nameFieldManager } from './write.ts';

/** An `Apply` is planned the way the page sends it: as a forced server-side apply. */
export function requestPlan(changes: readonly PlanChange[]): Promise<Plan> {
  const spec = { changes, serverSide: { fieldManager: nameFieldManager(), force: true } };
  return request(planPath, {
    method: 'POST',
    body: { apiVersion: plans.apiVersion, kind: plans.kind, spec },
  });
}
