import { findCondition, isTrue, type ObjectWithConditions } from '../../api/conditions.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import type { KubernetesObject, ObjectMeta } from '../../api/meta.ts';
import type { OperationRequest } from '../../api/operation.ts';
import type { Resource } from '../../api/resource.ts';
import type { Call } from '../call.ts';
import { createOperation, followOperation } from '../instances/follow.ts';
import { changeObject } from '../objects.ts';
import { LxdError } from '../reply.ts';
import { waitUntil } from '../../runtime/wait-for.ts';
import { findBlockingUsers, type BlockingUsers } from '../../workflows/find-blocking-users.ts';
import { waitUntilGone } from '../../runtime/wait-until-gone.ts';

/** Builds an object in the project's namespace, or a cluster-scoped one. */
export function buildObject<T extends KubernetesObject>(
  { namespace }: Call,
  { apiVersion, kind, namespaced }: Resource<T>,
  metadata: ObjectMeta,
  rest: Omit<T, keyof KubernetesObject>,
): T {
  return { apiVersion, kind, metadata: { ...(namespaced && { namespace }), ...metadata }, ...rest } as T; // `rest` has the other fields of T
}

export function createObject<T extends KubernetesObject>(
  ...order: Parameters<typeof buildObject<T>>
): Promise<T> {
  const [{ clusterApi, signal }, resource] = order;
  return clusterApi.create(resource, buildObject(...order), signal);
}

export function deleteObject<T extends KubernetesObject>(
  call: Call,
  resource: Resource<T>,
  { metadata }: T,
): Promise<void> {
  return call.clusterApi.delete(resource, metadata, { uid: metadata.uid ?? '' }, call.signal);
}

/** Deletes an object after a failure, even if the client has disconnected. Ignores errors, so that the first one is reported. */
export async function deleteAfterFailure<T extends KubernetesObject>(
  call: Call,
  resource: Resource<T>,
  object: T,
): Promise<void> {
  await deleteObject({ ...call, signal: call.lasting }, resource, object).catch(() => undefined);
}

/** Returns when the name is free again. Fails with what the deletion waits for, if that lasts. */
export async function removeAndWait<T extends ObjectWithConditions>(
  call: Call,
  resource: Resource<T>,
  object: T,
): Promise<void> {
  await deleteObject(call, resource, object);
  await requireGone(call, resource, object);
}

/** Waits for an object that has been deleted. */
export async function requireGone<T extends ObjectWithConditions>(
  call: Call,
  resource: Resource<T>,
  object: T,
): Promise<void> {
  const cause = await waitUntilGone(call, resource, object, { workingMs: 120_000, blockedMs: 15_000 });
  if (cause !== undefined)
    throw new LxdError(500, `The deletion of ${resource.kind} ${object.metadata.name} is pending: ${cause}`);
}

/** Refuses an object that is in use, as LXD does. The API would accept its deletion, and carry it out later. */
export async function requireUnused<T extends ObjectWithConditions>(
  call: Call,
  resource: Resource<T>,
  object: T,
  refuse: (blocking: BlockingUsers) => string,
): Promise<void> {
  const blocking = await findBlockingUsers(call, resource, object);
  if (blocking !== undefined) throw new LxdError(400, refuse(blocking));
}

/** Waits until the current spec is in effect, and fails if the object stalls. */
export function waitUntilApplied<T extends ObjectWithConditions>(
  call: Call,
  resource: Resource<T>,
  object: T,
  timeoutMs?: number,
): Promise<T> {
  return waitUntil(
    call,
    resource,
    object,
    ({ metadata: { name, generation }, status }) => {
      const ready = findCondition(status, 'Ready');
      const text = `${resource.kind} ${name} is not ready: ${ready?.message || 'waiting for the cluster'}`;
      if (ready === undefined || (ready.observedGeneration ?? generation) !== generation) return text;
      if (isTrue(status, 'Stalled')) throw new LxdError(500, text);
      return ready.status === 'True' || text;
    },
    { stallMs: timeoutMs },
  );
}

export async function runOperation(
  call: Call,
  target: Instance | StorageVolume,
  request: OperationRequest,
): Promise<void> {
  await followOperation(call, await createOperation(call, target, request));
}

/** Changes an object and waits with `settle`. If that fails, reverts the change, because LXD does not store a failed one. */
export async function changeOrRevert<T extends ObjectWithConditions & { readonly spec?: object | undefined }>(
  call: Call,
  resource: Resource<T>,
  given: T,
  {
    change,
    settle,
  }: { readonly change: (stored: T) => Promise<T> | T; readonly settle: (changed: T) => Promise<unknown> },
): Promise<void> {
  let before = given;
  const changed = await changeObject(call, resource, given, (stored) => change((before = stored)));
  await settle(changed).catch(async (error: unknown) => {
    await changeObject({ ...call, signal: call.lasting }, resource, changed, (stored) =>
      stored.metadata.generation === changed.metadata.generation
        ? {
            ...stored,
            metadata: { ...stored.metadata, annotations: before.metadata.annotations },
            spec: before.spec,
          }
        : stored,
    );
    throw error;
  });
}

/** Returns the object as a new one, without its identity and status. */
export function copyAsNewObject<T extends KubernetesObject>(name: string, object: T, namespace?: string): T {
  const { labels, annotations } = object.metadata;
  return { ...object, metadata: { name, namespace, labels, annotations }, status: undefined };
}
