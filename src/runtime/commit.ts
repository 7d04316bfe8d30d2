import assert from 'node:assert/strict';
import { isDeepStrictEqual } from 'node:util';
import type { KubernetesObject } from '../api/meta.ts';
import type { ObjectName, Resource } from '../api/resource.ts';
import { isJsonObject } from '../base/json-object.ts';
import type { ClusterWriter } from './cluster-api.ts';

export interface Commit<T extends KubernetesObject> {
  readonly resource: Resource<T>;
  /** The object as last read. Its resourceVersion is the write's precondition. */
  readonly stored: T;
  /** The edited copy. */
  readonly draft: T;
  readonly fieldManager: string;
}

/**
 * Sends what changed as one patch, or nothing. One pass changes metadata and spec, or status, never both: they
 * are different requests, and a crash between two would leave a state that no step has decided.
 */
export async function commit<T extends KubernetesObject>(
  clusterApi: Pick<ClusterWriter, 'mergePatch'>,
  { resource, stored, draft, fieldManager }: Commit<T>,
  signal: AbortSignal,
): Promise<T> {
  const { status: statusBefore, ...restBefore } = withStatus(stored);
  const { status: statusAfter, ...restAfter } = withStatus(draft);
  const status = mergeDiff(statusBefore ?? {}, statusAfter ?? {});
  const rest = mergeDiff(restBefore, restAfter);
  if (status === undefined && rest === undefined) return stored;
  assert(
    status === undefined || rest === undefined,
    `${resource.kind} ${stored.metadata.name}: status and the rest changed in the same pass`,
  );
  const metadata = { resourceVersion: stored.metadata.resourceVersion };
  const name = nameOf(stored);
  if (status !== undefined) {
    const options = { subresource: 'status', fieldManager } as const;
    return clusterApi.mergePatch(resource, name, { metadata, status }, options, signal);
  }
  const patch = mergeMetadata(rest, metadata);
  return clusterApi.mergePatch(resource, name, patch, { fieldManager }, signal);
}

function withStatus(object: KubernetesObject): KubernetesObject & { readonly status?: unknown } {
  return object;
}

function nameOf({ metadata: { name, namespace } }: KubernetesObject): ObjectName {
  return namespace === undefined ? { name } : { name, namespace };
}

function mergeMetadata(patch: unknown, metadata: object): object {
  const { metadata: changed, ...others } = patch as { metadata?: object }; // a diff of two objects is an object
  return { ...others, metadata: { ...changed, ...metadata } };
}

/**
 * The JSON merge patch (RFC 7386) that turns `before` into `after`: objects by field, everything else whole,
 * `null` for what is gone. Undefined when there is nothing to change. `undefined` fields count as absent.
 */
export function mergeDiff(before: unknown, after: unknown): unknown {
  if (before === after) return undefined;
  if (!isJsonObject(before) || !isJsonObject(after)) {
    if (isSameList(before, after)) return undefined;
    return after === undefined ? null : after;
  }
  const changed: (readonly [string, unknown])[] = [];
  const compare = (name: string): void => {
    const change = mergeDiff(before[name], after[name]);
    if (change !== undefined) changed.push([name, change]);
  };
  for (const name in before) compare(name);
  for (const name in after) if (!Object.hasOwn(before, name)) compare(name);
  return changed.length === 0 ? undefined : Object.fromEntries(changed);
}

function isSameList(before: unknown, after: unknown): boolean {
  return (
    Array.isArray(before) &&
    Array.isArray(after) &&
    before.length === after.length &&
    before.every((item, index) => mergeDiff(item, after[index]) === undefined)
  );
}

/**
 * Whether two versions of an object have the same desired state. The resourceVersion cannot show that, because the cluster
 * itself writes status and finalizers between a read and a write.
 */
export function hasSameDesiredState(before: KubernetesObject, after: KubernetesObject): boolean {
  return isDeepStrictEqual(desiredStateOf(before), desiredStateOf(after));
}

export function desiredStateOf(object: KubernetesObject): object {
  const { metadata, ...rest } = object;
  const { name, namespace, labels, annotations, ownerReferences } = metadata;
  return { ...rest, status: undefined, metadata: { name, namespace, labels, annotations, ownerReferences } };
}
