import type { Instance } from '../../api/generated/instance.ts';
import type { NetworkForward } from '../../api/generated/network-forward.ts';
import { findActiveMove } from '../../api/instance/claim.ts';
import { isServing } from '../../api/instance/is-ready.ts';
import { shouldRun } from '../../api/instance/should-run.ts';
import { defaultNamespace } from '../../api/names.ts';
import { mustStayStopped } from '../../api/placement/evacuation.ts';
import { targetsInstance } from '../../api/policy/forwards.ts';
import type { MaintenanceDeps } from './plan.ts';

// How long after its move a forward's target may stay unready before the evacuation stops waiting for it.
const readyMs = 120_000;

/**
 * The targets of a forward move one at a time. Returns a message that names the target for which this one must wait: it is
 * moving, or does not serve yet. `begun` holds the instances whose moves the caches do not show yet.
 */
export function findMovingForwardTarget(
  instance: Instance,
  begun: ReadonlySet<Instance>,
  { forwardsIn, instancesIn, nowMs }: MaintenanceDeps,
): string | undefined {
  const { name, namespace = defaultNamespace } = instance.metadata;
  for (const forward of forwardsIn(namespace).filter((one) => hasTarget(one, name))) {
    const peer = instancesIn(namespace).find(
      (other) =>
        other.metadata.name !== name &&
        (begun.has(other) || isInTransit(other, nowMs())) &&
        isPeer(forward, other),
    );
    if (peer !== undefined)
      return `waiting for ${peer.metadata.name} to serve forward ${forward.metadata.name} again`;
  }
  return undefined;
}

function hasTarget({ status }: NetworkForward, name: string): boolean {
  return status?.targets?.some(({ instance }) => instance === name) === true;
}

function isPeer(forward: NetworkForward, { metadata: { name, labels = {} } }: Instance): boolean {
  return hasTarget(forward, name) || targetsInstance(forward, name, labels);
}

/**
 * Whether a controller is moving the instance. A user's move does not count, because a tenant could block an evacuation
 * by repeating it.
 */
function isInTransit(instance: Instance, nowMs: number): boolean {
  if (!shouldRun(instance) || mustStayStopped(instance)) return false;
  const move = findActiveMove(instance);
  if (move !== undefined) return move.reason !== 'Requested';
  const { endedAt = '', reason } = instance.status?.lastMove ?? {};
  return reason !== 'Requested' && Math.abs(nowMs - Date.parse(endedAt)) < readyMs && !isServing(instance);
}
