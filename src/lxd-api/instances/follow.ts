import { ignoreReasons } from '../../api/api-error.ts';
import { findCondition } from '../../api/conditions.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { Operation } from '../../api/generated/operation.ts';
import { instances, operations } from '../../api/generated/resources.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import {
  findPlacementFailure,
  type Progress,
  findSpecRejection,
} from '../../api/instance/instance-progress.ts';
import { buildOperation, isOperationUnavailable, type OperationRequest } from '../../api/operation.ts';
import { longestDiskWorkMs } from '../../api/storage/disk-work.ts';
import { hasFinished } from '../../operations/advance-operation.ts';
import { advanceLocally, buildLocalOperation, isLocalOperation } from '../../operations/run-locally.ts';
import { autoGrantsHostAccess } from './grants.ts';
import { waitFor, waitUntil } from '../../runtime/wait-for.ts';
import type { Call, StartOperationOptions } from '../call.ts';
import { pathOf } from '../collection.ts';
import type { Reply } from '../reply.ts';

/** A disk that is being written reports no progress. */
export const diskTimeoutMs = longestDiskWorkMs;

/** Enough for a pool or network that was just created, or for a few retries. Muster itself would keep trying. */
const problemTimeoutMs = 10_000;
const addressTimeoutMs = 3_000;
/** Enough for a grant that was just added to reach the controller and the member. */
const grantTimeoutMs = 1_500;

export function resourcesOf(call: Call, name: string): NonNullable<StartOperationOptions['resources']> {
  // The paths omit `?project=`, as in LXD 5.0, because clients take the name from the end of the path.
  return { containers: [pathOf(['containers', name])], instances: [pathOf([call.collection, name])] };
}

export function startInstanceOperation(
  call: Call,
  { metadata }: Instance,
  description: string,
  run: StartOperationOptions['run'],
): Reply {
  return call.startOperation({ description, resources: resourcesOf(call, metadata.name), run });
}

/** Waits until `evaluate` is done, and fails when the instance stalls. Returns undefined if it is deleted. */
export function followInstance(
  call: Call,
  instance: Instance,
  evaluate: (current: Instance) => Progress,
  timeoutMs?: number,
): Promise<Instance | undefined> {
  // `NotAllowed` is not final if the Cluster already has the grant, because the controller may not have seen it yet.
  const isAwaitingGrant = (current: Instance): boolean =>
    hasReason(current, 'NotAllowed', 'Resolved') && call.server.isGranted(current);
  const check = (current: Instance): string | true => {
    if (isAwaitingGrant(current)) return findSpecRejection(current) ?? '';
    const progress = evaluate(current);
    if (progress.kind === 'done') return true;
    if (progress.isMemberOffline)
      throw new Error(`Cluster member "${current.status?.member ?? ''}" is offline`);
    if (progress.isStalled && !isRefused(current))
      throw new Error(findPlacementFailure(current) ?? progress.message);
    return findPlacementFailure(current) ?? progress.message;
  };
  const waitLimit = (current: Instance): number | undefined => {
    if (isAwaitingGrant(current)) return problemTimeoutMs;
    if (isRefused(current))
      return autoGrantsHostAccess(call, call.namespace) ? problemTimeoutMs : grantTimeoutMs;
    return findPlacementFailure(current) !== undefined || hasReason(current, 'Failed')
      ? problemTimeoutMs
      : timeoutMs;
  };
  return waitFor(call, instances, instance, check, { stallMs: waitLimit });
}

function isRefused(instance: Instance): boolean {
  return hasReason(instance, 'NotAllowed');
}

function hasReason({ metadata, status }: Instance, wanted: string, type = 'Ready'): boolean {
  const { reason, observedGeneration } = findCondition(status, type) ?? {};
  return reason === wanted && observedGeneration === metadata.generation;
}

export function createOperation(
  call: Call,
  target: Instance | StorageVolume,
  request: OperationRequest,
  annotations?: Record<string, string>,
): Promise<Operation> {
  const { metadata, ...rest } = buildOperation(target, request);
  const wanted = { ...rest, metadata: { ...metadata, ...(annotations && { annotations }) } };
  return call.clusterApi.create(operations, wanted as Operation, call.signal); // the server generates its name
}

/** If the role or the feature level lacks the action, returns an Operation whose steps `followOperation` runs itself. */
export function createOrBuildOperation(...order: Parameters<typeof createOperation>): Promise<Operation> {
  const [, target, request, annotations] = order;
  return createOperation(...order).catch((error: unknown) => {
    if (!isOperationUnavailable(error, request)) throw error;
    return buildLocalOperation(target, request, annotations);
  });
}

/** Throws unless the Operation succeeds or `isEnough` returns true. */
export async function followOperation(
  call: Call,
  created: Operation,
  timeoutMs = diskTimeoutMs,
  isEnough: (current: Operation) => boolean = () => false,
): Promise<void> {
  const isLocal = isLocalOperation(created);
  const subject = isLocal ? 'it' : `Operation ${created.metadata.name}`;
  const check = (current: Operation): string | true => {
    if (hasFinished(current) || isEnough(current)) return true;
    const { reason = 'Running', message = '' } = findCondition(current.status, 'Ready') ?? {};
    if (current.status?.outcome === undefined && reason !== 'Running' && reason !== 'Changed')
      throw new Error(`${message}; ${subject} continues once that is fixed`);
    return current.status?.progress ?? 'waiting for a controller';
  };
  const last = isLocal
    ? await advanceLocally(call, created, (current) => (check(current) === true ? current : undefined))
    : await waitUntil(call, operations, created, check, { stallMs: timeoutMs });
  const { phase, message } = last.status?.outcome ?? {};
  if (hasFinished(last) && phase !== 'Succeeded') throw new Error(message);
}

/** For an Operation that only waits for addresses: cancels it unless they come at once. */
export async function endOperation(call: Call, operation: Operation): Promise<void> {
  await followOperation(call, operation, addressTimeoutMs).catch(() =>
    call.clusterApi.delete(operations, operation.metadata, {}, call.signal).catch(ignoreReasons('Forbidden')),
  );
}
