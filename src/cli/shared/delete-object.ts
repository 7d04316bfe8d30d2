// How a command deletes what its user has named: the check before it, the wait, and what is printed.
import { findCondition, type ObjectWithConditions } from '../../api/conditions.ts';
import type { ObjectName, Resource } from '../../api/resource.ts';
import { formatTruncatedList } from '../../base/format-truncated-list.ts';
import { sanitizeLine } from '../../base/sanitize-line.ts';
import { UsageError } from '../../base/usage-error.ts';
import { findBlockingUsers, type BlockingUsers } from '../../workflows/find-blocking-users.ts';
import { waitUntilGone, type DeletionLimits } from '../../runtime/wait-until-gone.ts';
import type { ClusterConnection } from './cluster-connection.ts';

type Connection = Pick<ClusterConnection, 'clusterApi' | 'signal'>;

export interface DeletionOptions {
  /** Printed once the object is gone. */
  readonly done?: string;
  /** Words the refusal of an object that is in use. */
  readonly refuse?: (blocking: BlockingUsers, object: ObjectName) => string;
  /** Deletes an object that is in use, which then stays until its users are gone. */
  readonly isForced?: boolean | undefined;
  readonly purge?: boolean | undefined;
  /** False with `--no-wait`. */
  readonly wait?: boolean | undefined;
}

// Both end well within the time limit of a command.
const limits: DeletionLimits = { workingMs: 30_000, blockedMs: 5_000 };

/** Deletes the objects unless one of them is in use, and waits. For one that stays, prints what it waits for. */
export async function deleteObjects<T extends ObjectWithConditions>(
  connection: Connection,
  resource: Resource<T>,
  objects: readonly T[],
  { done, isForced, purge, refuse, wait }: DeletionOptions = {},
): Promise<void> {
  const { clusterApi, signal } = connection;
  for (const object of isForced === true ? [] : objects) {
    const blocking = await findBlockingUsers(connection, resource, object, isStaying);
    if (blocking === undefined) continue;
    throw new UsageError(
      refuse?.(blocking, object.metadata) ??
        `${resource.kind} "${object.metadata.name}" is used by ${blocking.names}; change or delete its users first`,
    );
  }
  for (const { metadata } of objects) {
    const { uid } = metadata;
    await clusterApi.delete(resource, metadata, uid === undefined ? { purge } : { uid, purge }, signal);
  }
  if (wait === false) return;
  await Promise.all(
    objects.map(async (object) => {
      const cause = await waitUntilGone(connection, resource, object, limits);
      const line = cause && `The deletion of ${resource.kind} ${object.metadata.name} is pending: ${cause}`;
      if (line !== undefined) console.error(sanitizeLine(line));
      else if (done !== undefined) console.error(done);
    }),
  );
}

/** A user that is being deleted will soon be gone, unless its own deletion is blocked. */
function isStaying({ metadata, status }: ObjectWithConditions): boolean {
  return (
    metadata.deletionTimestamp === undefined || findCondition(status, 'InUse')?.reason === 'DeletionBlocked'
  );
}

/** Returns the names of the users of one kind, or undefined if there are none. */
export function nameUsersOfKind({ users }: BlockingUsers, kind: string): string | undefined {
  const names = users.filter((user) => user.kind === kind).map(({ metadata }) => metadata.name);
  return names.length === 0 ? undefined : formatTruncatedList(names);
}
