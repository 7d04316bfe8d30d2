import { ignoreReasons } from '../api/api-error.ts';
import { findCondition, type ObjectWithConditions } from '../api/conditions.ts';
import type { Instance } from '../api/generated/instance.ts';
import type { Profile } from '../api/generated/profile.ts';
import { instances, profiles } from '../api/generated/resources.ts';
import { expandSpec } from '../api/instance/expand-spec.ts';
import type { KubernetesObject } from '../api/meta.ts';
import { listReferringKinds } from '../api/references/find-references.ts';
import { isBlocking, listHeld } from '../api/references/list-held.ts';
import { keyOf, type Resource } from '../api/resource.ts';
import { formatTruncatedList } from '../base/format-truncated-list.ts';
import type { Waiter } from '../runtime/watch-until.ts';

export interface BlockingUsers {
  /** Those that the caller may list, instances first. Empty if only the object's condition InUse reports users. */
  readonly users: readonly KubernetesObject[];
  /** Their kinds and names, for a message. */
  readonly names: string;
}

/**
 * Returns what the deletion of the object would wait for, or undefined. A command asks first, because the API accepts such a
 * deletion, which cannot be withdrawn. Reads the specs, because the condition InUse lags.
 */
export async function findBlockingUsers<T extends ObjectWithConditions>(
  { clusterApi, signal }: Waiter,
  { kind }: Resource<T>,
  { metadata: { name, namespace }, status }: T,
  counts: (user: KubernetesObject) => boolean = () => true,
): Promise<BlockingUsers | undefined> {
  const lists = await Promise.all(
    listReferringKinds(kind, isBlocking).map((from) =>
      clusterApi
        .list(from, from.namespaced && namespace !== undefined ? { namespace } : {}, signal)
        .catch(ignoreReasons('Forbidden')),
    ),
  );
  const all = lists.flatMap((list) => list?.items ?? []);
  const known = all.filter((one): one is Profile => one.kind === profiles.kind);
  const expand = (one: Instance): Instance => ({ ...one, spec: expandSpec(one, known) ?? one.spec });
  const users = all.filter(counts).filter((one) =>
    listHeld(one.kind === instances.kind ? expand(one as Instance) : one) // its kind was checked
      .some((held) => held.kind === kind && held.name === name && held.namespace === namespace),
  );
  if (users.length > 0) {
    const names = users.map(
      (one) => `${one.kind} ${namespace === undefined ? keyOf(one) : one.metadata.name}`,
    );
    return { users, names: formatTruncatedList(names) };
  }
  const isUsedUnseen = lists.includes(undefined) && findCondition(status, 'InUse')?.status === 'True';
  return isUsedUnseen ? { users, names: 'objects that you may not list' } : undefined;
}
