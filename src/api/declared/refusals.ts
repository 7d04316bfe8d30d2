import { isApiError, type StatusCause } from '../api-error.ts';

/** A header of the requests of `muster`, LXD's API and the web page. The server refuses what a sync of Muster's would undo. */
export const commandHeader = 'muster-command';
export const commandHeaders = { [commandHeader]: 'true' } as const;

/** A header of Muster's own deletions: a key under `tombstones` in `src/api/declared/writes.yaml`, a space, and the URI-encoded successor. */
export const tombstoneHeader = 'muster-tombstone';

/** The reason of a cause when a command is refused, because a manifest would undo it. */
export const declaredElsewhereCause = 'DeclaredElsewhere';
/** The reason of a cause when a manifest would create an object again that Muster has deleted. */
export const notRecreatedCause = 'NotRecreated';
/** The reason of a cause when a standby namespace gets the object from its primary. */
export const awaitsReplicaCause = 'AwaitsReplica';

export function findCause(error: unknown, ...reasons: readonly string[]): StatusCause | undefined {
  const causes = isApiError(error, 'Forbidden') ? error.status.details?.causes : undefined;
  return causes?.find(({ reason }) => reasons.includes(reason));
}

/** Returns why a sync leaves the object out, if the error says that it should. That is no failure of the sync. */
export function findSkipCause(error: unknown): StatusCause | undefined {
  return findCause(error, notRecreatedCause, awaitsReplicaCause);
}
