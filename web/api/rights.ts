import type { Rule } from '../../src/api/access/permissions.ts';
import { allows, describeLack, type Right } from '../model/rules.ts';
import { asked } from './asked.ts';
import { session, silentSinceMs } from './session.ts';

const everyMs = 30_000;

function rulesIn(namespace: string): readonly Rule[] | undefined {
  const apiVersion = 'authorization.k8s.io/v1';
  const kind = 'SelfSubjectRulesReview';
  return asked<{ status: { resourceRules: readonly Rule[] } }>(
    `/apis/${apiVersion}/selfsubjectrulesreviews`,
    everyMs,
    { method: 'POST', body: { apiVersion, kind, spec: { namespace } } },
  ).value?.status.resourceRules;
}

/** Whether the user has the permission. Undefined until the rules are loaded. */
export function may(right: Right): boolean | undefined {
  const everywhere = rulesIn('');
  if (everywhere === undefined) return undefined;
  if (allows(everywhere, right)) return true;
  if (!right.resource.namespaced || right.namespace === undefined) return false;
  const there = rulesIn(right.namespace);
  return there === undefined ? undefined : allows(there, right);
}

/** Returns why an action that needs this permission would fail now. */
export function findObstacle(right: Right): string | undefined {
  if (may(right) === false) return describeLack(right);
  if (silentSinceMs.value !== undefined) return 'The member is not responding.';
  const isWrite = right.subresource === undefined && !['get', 'list'].includes(right.verb);
  return isWrite && session.value?.hasQuorum === false
    ? 'The cluster is read-only because it has no quorum.'
    : undefined;
}
