import { valueAt } from '../base/json-object.ts';
import { customResourceDefinitions } from './builtin.ts';
import { healthyCondition } from './cluster/git.ts';
import { reachableCondition } from './cluster/member-state.ts';
import { clockCondition, degradedCondition, type ObjectWithConditions } from './conditions.ts';
import { failoverCondition } from './link/failover.ts';
import { musterApiVersion, type Condition, type KubernetesObject } from './meta.ts';
import { listConditions, summarizeStatus } from './status-summary.ts';

/** Why an object has not reached its desired state. */
export interface HealthProblem {
  readonly reason: 'Failed' | 'Progressing';
  readonly message: string;
}

/** These warn about an object that is as its spec says. No commit could clear them, so they must not delay one. */
const advisories = [degradedCondition, clockCondition, reachableCondition, 'DiskPressure', 'Strays'];

/** What the spec of a kind can ask for beyond `Ready`. Each is absent or true unless the request is unmet. */
const requested: Readonly<Record<string, readonly string[]>> = {
  Cluster: ['ACMECertificateIssued'],
  ClusterLink: [failoverCondition],
  GitRepository: [healthyCondition],
  Image: ['Replicated'],
  Member: ['Joined'],
  Network: ['Peered'],
  Profile: ['Resolved'],
  Snapshot: ['VolumesRequested'],
};

/**
 * Returns undefined if the object has reached its desired state. A user's own kind is judged by `observedGeneration` and
 * the conditions `Ready`, `Reconciling` and `Stalled`, where it has them.
 */
export function judgeHealth(object: KubernetesObject, nowMs: number): HealthProblem | undefined {
  if (object.metadata.deletionTimestamp !== undefined) return progressing('it is being deleted');
  if (!isObserved(object)) return progressing('its controller has not reported on this spec yet');
  const kind = object.apiVersion === musterApiVersion ? object.kind : '';
  const conditions = listConditions(object).filter((one) => !isAdvisory(object, kind, one));
  const { tone, word, reason } = summarizeStatus(withConditions(object, conditions), nowMs);
  const message = [reason, word].find((text) => text !== undefined && text !== '') ?? 'it is not ready';
  if (tone === 'bad' || tone === 'warn') return { reason: 'Failed', message };
  if (tone === 'busy') return progressing(message);
  const refusal = conditions.find((one) => isRefusal(object, one));
  if (refusal !== undefined) return { reason: 'Failed', message: refusal.message };
  const pending = conditions.find(({ type, status }) => type === 'Reconciling' && status === 'True');
  if (pending !== undefined) return progressing(pending.message);
  const unmet = conditions.find(({ type, status }) => requested[kind]?.includes(type) && status !== 'True');
  return unmet && progressing(unmet.message);
}

function progressing(message: string): HealthProblem {
  return { reason: 'Progressing', message };
}

function isObserved(object: KubernetesObject): boolean {
  const conditions = valueAt(object, ['status', 'conditions']);
  const ready: unknown = (Array.isArray(conditions) ? conditions : []).find(
    (one: unknown) => valueAt(one, ['type']) === 'Ready',
  );
  // A link has no status until its controller has seen it.
  if (object.apiVersion === musterApiVersion && object.kind === 'ClusterLink' && ready === undefined)
    return false;
  const observed =
    valueAt(object, ['status', 'observedGeneration']) ?? valueAt(ready, ['observedGeneration']);
  return typeof observed !== 'number' || observed === (object.metadata.generation ?? observed);
}

/** Whether the condition says that the spec is not carried out, although `Ready` is true or absent. */
function isRefusal({ apiVersion, kind }: KubernetesObject, { type, reason, status }: Condition): boolean {
  if (apiVersion === customResourceDefinitions.apiVersion)
    return type === 'NamesAccepted' && status === 'False';
  // Such an instance keeps running with its previous pool, values or configuration.
  const isInstance = apiVersion === musterApiVersion && kind === 'Instance';
  return isInstance && type === 'Prepared' && status === 'True' && reason !== 'Prepared';
}

function isAdvisory(object: KubernetesObject, kind: string, { type, reason, status }: Condition): boolean {
  if (kind !== '' && advisories.includes(type)) return true;
  if (kind === 'Network' && reason === 'NoPeers') return true;
  if (type !== 'Reconciling' && (type !== 'Ready' || status !== 'False')) return false;
  // A volume is created for its first instance, which a dependent repository may bring. Regular runs are no change.
  if (kind === 'StorageVolume') return reason === 'Unused';
  return (
    kind === 'Replicator' && reason === 'Running' && valueAt(object, ['status', 'copiedAt']) !== undefined
  );
}

function withConditions(object: ObjectWithConditions, conditions: Condition[]): ObjectWithConditions {
  const status = { ...object.status, conditions, strays: undefined, strayVolumes: undefined };
  return { ...object, status };
}
