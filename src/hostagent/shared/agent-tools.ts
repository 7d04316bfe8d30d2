import assert from 'node:assert/strict';
import type { Condition, KubernetesObject } from '../../api/meta.ts';
import type { ConditionText } from '../../api/conditions.ts';
import type { MemberReport } from '../../api/member-report.ts';
import { agentComponent } from '../../api/names.ts';
import { reportCondition } from '../../api/report-condition.ts';
import type { Resource } from '../../api/resource.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import type { Random } from '../../runtime/backoff.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import { commit } from '../../runtime/commit.ts';
import type { EventRecorder } from '../../runtime/record-event.ts';
import type { WorkResult } from '../../runtime/work-queue.ts';

/** The dependencies that all agents share. */
export interface AgentTools {
  readonly memberName: string;
  readonly clusterApi: ClusterApi;
  /** Absent where the agent runs without other members. */
  readonly sendReport?: (report: MemberReport, signal: AbortSignal) => Promise<boolean>;
  /** Whether this member must run nothing. Absent where the agent runs without other members. */
  readonly isInWitnessMode?: () => boolean;
  readonly events: Pick<EventRecorder, 'record'>;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

/** Makes this host match one object. The key may name an object that is gone. */
export type Reconcile = (key: string, signal: AbortSignal) => Promise<WorkResult | undefined>;

/** An object whose status has conditions. */
export interface Reconcilable extends KubernetesObject {
  status?: { conditions?: Condition[] | undefined } | undefined;
}

/** Writes the changes in the draft, and returns the updated object. */
export async function commitDraft<T extends Reconcilable>(
  { clusterApi }: Pick<AgentTools, 'clusterApi'>,
  resource: Resource<T>,
  stored: T,
  draft: T,
  signal: AbortSignal,
): Promise<T> {
  return commit(clusterApi, { resource, stored, draft, fieldManager: agentComponent }, signal);
}

/** Changes only these fields of the status. */
export async function commitStatus<T extends Reconcilable>(
  tools: Pick<AgentTools, 'clusterApi'>,
  resource: Resource<T>,
  stored: T,
  changes: Partial<NonNullable<T['status']>>,
  signal: AbortSignal,
): Promise<T> {
  return commitDraft(
    tools,
    resource,
    stored,
    { ...stored, status: { ...stored.status, ...changes } },
    signal,
  );
}

/** Sets one of the agent's conditions in the draft. */
export function setAgentCondition(
  draft: Reconcilable,
  status: NonNullable<Reconcilable['status']>,
  type: string,
  conditionText: ConditionText,
  nowMs: number,
): void {
  reportCondition(draft.metadata, status, type, conditionText, nowMs);
}

/** Every object that the API returns has a UID. */
export function uidOf({ metadata: { uid } }: Pick<KubernetesObject, 'metadata'>): string {
  assert(uid !== undefined, 'an object without a uid');
  return uid;
}
