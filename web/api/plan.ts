import { effectTypes, planPath, plans, type Plan } from '../../src/api/plan.ts';
import type { Effects } from '../model/effects.ts';
import { toPlanChange, type Write } from '../model/writes.ts';
import { request } from './request.ts';
import { nameFieldManager } from './write.ts';

/** Below the API's limit for one plan. */
const maxChanges = 1_000;

/** An `Apply` is planned the way the page sends it: as a forced server-side apply. */
export async function requestPlan(writes: readonly Write[]): Promise<Effects> {
  const parts: Plan[] = [];
  for (let at = 0; at < writes.length; at += maxChanges) {
    const changes = writes.slice(at, at + maxChanges).map(toPlanChange);
    const spec = { changes, serverSide: { fieldManager: nameFieldManager(), force: true } };
    parts.push(
      await request(planPath, {
        method: 'POST',
        body: { apiVersion: plans.apiVersion, kind: plans.kind, spec },
      }),
    );
  }
  return {
    objects: parts.flatMap(({ objects }) => objects),
    hidden: parts.reduce((sum, { hidden }) => sum + hidden, 0),
    types: new Set(parts.flatMap(({ counts }) => effectTypes.filter((type) => (counts[type] ?? 0) > 0))),
  };
}
