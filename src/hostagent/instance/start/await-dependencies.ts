import type { Instance } from '../../../api/generated/instance.ts';
import { instances } from '../../../api/generated/resources.ts';
import { hasCompleted } from '../../../api/instance/dependencies.ts';
import { findOwningSet } from '../../../api/instance/instance-set.ts';
import { instanceSetLabel } from '../../../api/instance/set-marks.ts';
import { isServing } from '../../../api/instance/is-ready.ts';
import { defaultNamespace } from '../../../api/names.ts';
import type { DeviceProblem } from '../../device/driver.ts';
import type { PickTools } from '../instance-tools.ts';

/** Asks an instance's own member whether the instance runs. Returns false if the member does not respond within a few seconds. */
export type ConfirmRunning = (instance: Instance, signal: AbortSignal) => Promise<boolean>;

export type DependencyDeps = PickTools<'clusterApi'> & {
  readonly confirmRunning?: ConfirmRunning | undefined;
};

/** The number of replicas to query is limited, because each query may wait for a timeout. */
const maxAsked = 3;

/** Returns the first entry of `spec.boot.after` that the start has to wait for. */
export async function findAwaitedDependency(
  deps: DependencyDeps,
  { metadata: { namespace = defaultNamespace }, spec }: Instance,
  signal: AbortSignal,
): Promise<DeviceProblem | undefined> {
  for (const name of spec.boot?.after ?? []) {
    const found = await findCandidates(deps, namespace, name, signal);
    if (found.some(hasCompleted)) continue;
    const serving = found.filter(isServing).slice(0, maxAsked);
    if ((await Promise.all(serving.map((one) => confirmServing(deps, one, signal)))).includes(true)) continue;
    const why = found.length === 0 ? 'does not exist' : 'is not serving yet';
    return { reason: 'WaitingForDependency', message: `it starts after ${name}, which ${why}` };
  }
  return undefined;
}

async function findCandidates(
  { clusterApi }: DependencyDeps,
  namespace: string,
  name: string,
  signal: AbortSignal,
): Promise<readonly Instance[]> {
  const single = await clusterApi.get(instances, { namespace, name }, signal);
  if (single !== undefined) return [single];
  const { items } = await clusterApi.list(
    instances,
    { namespace, labelSelector: `${instanceSetLabel}=${name}` },
    signal,
  );
  return items.filter((one) => findOwningSet(one)?.name === name);
}

/**
 * After a power failure, the status of an instance is stale until its host is back. A member corrects the status before it
 * starts anything, so a status that is read after the member has confirmed the run is current.
 */
async function confirmServing(
  { clusterApi, confirmRunning }: DependencyDeps,
  instance: Instance,
  signal: AbortSignal,
): Promise<boolean> {
  if ((await confirmRunning?.(instance, signal)) === false) return false;
  const current = await clusterApi.get(instances, instance.metadata, signal);
  return current !== undefined && isServing(current);
}
