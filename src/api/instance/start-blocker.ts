import { findCondition } from '../conditions.ts';
import type { Instance } from '../generated/instance.ts';

export interface StartBlocker {
  readonly reason: string;
  readonly message: string;
}

export interface StartFacts {
  /** With its profiles applied. */
  readonly isProtectedFromStart: boolean;
  /** What its settings, Secrets or ConfigMaps lack. */
  readonly problem: StartBlocker | undefined;
  /** Whether an entry of `spec.boot.after` names an instance or a set. */
  readonly hasDependency: (name: string) => boolean;
}

/** Returns why the instance would not start until a user acts. Its member and every preview ask here. */
export function findStartBlocker({ spec }: Instance, facts: StartFacts): StartBlocker | undefined {
  if (facts.isProtectedFromStart)
    return { reason: 'ProtectedFromStart', message: 'security.protectedFromStart prevents it from starting' };
  if (facts.problem !== undefined) return facts.problem;
  const missing = spec.boot?.after?.find((name) => !facts.hasDependency(name));
  return missing === undefined
    ? undefined
    : { reason: 'WaitingForDependency', message: `it starts after ${missing}, which does not exist` };
}

const inputReasons = ['ConfigMapNotFound', 'InvalidInput', 'KeyNotFound', 'SecretNotFound'];
/** These only say where the instance would like to be. */
const placementReasons = /^(ClusterGroup|Member|PlacementGroup)/;

/** Returns `StartFacts.problem` from the status, for a caller that reads no Secrets. */
export function readReportedProblem({ metadata, status }: Instance): StartBlocker | undefined {
  const resolved = findCondition(status, 'Resolved');
  const prepared = findCondition(status, 'Prepared');
  const found = [
    resolved?.status === 'False' && !placementReasons.test(resolved.reason) ? resolved : undefined,
    inputReasons.includes(prepared?.reason ?? '') ? prepared : undefined,
  ].find((one) => one !== undefined && one.observedGeneration === metadata.generation);
  if (found === undefined) return undefined;
  const { message, reason, type } = found;
  // The other messages repeat a tenant's paths and values, and a preview is about the whole cluster.
  return {
    reason,
    message: reason.endsWith('NotFound') ? message : `its condition ${type} reports ${reason}`,
  };
}
