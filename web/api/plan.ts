import { isApiError } from '../../src/api/api-error.ts';
import { effectTypes, planPath, plans, type Plan } from '../../src/api/plan.ts';
import { withRequestedErasures, type Effects } from '../model/effects.ts';
import { toPlanChange, type Write } from '../model/writes.ts';
import { request, sleep } from './request.ts';
import { nameFieldManager } from './write.ts';

/** Below the API's limit for one plan. */
const maxChanges = 1_000;
const maxAttempts = 30;
const retryMs = 1_000;

export async function requestPlan(writes: readonly Write[]): Promise<Effects> {
  const parts: Plan[] = [];
  for (let at = 0; at < writes.length; at += maxChanges)
    parts.push(await requestPart(writes.slice(at, at + maxChanges)));
  const whole = {
    objects: parts.flatMap(({ objects }) => objects),
    hidden: parts.reduce((sum, { hidden }) => sum + hidden, 0),
    types: new Set(parts.flatMap(({ counts }) => effectTypes.filter((type) => (counts[type] ?? 0) > 0))),
  };
  return withRequestedErasures(whole, writes);
}

/** An `Apply` is planned the way the page sends it: as a forced server-side apply. */
async function requestPart(writes: readonly Write[]): Promise<Plan> {
  const spec = {
    changes: writes.map(toPlanChange),
    serverSide: { fieldManager: nameFieldManager(), force: true },
  };
  const body = { apiVersion: plans.apiVersion, kind: plans.kind, spec };
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await request(planPath, { method: 'POST', body });
    } catch (error) {
      // A member computes only a few plans at a time.
      if (!isApiError(error, 'TooManyRequests') || attempt === maxAttempts) throw error;
      await sleep(retryMs);
    }
  }
}
