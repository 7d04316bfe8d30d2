import { ignoreReasons } from '../api/api-error.ts';
import type { ObjectWithConditions } from '../api/conditions.ts';
import { members } from '../api/generated/resources.ts';
import { isMemberOffline } from '../api/healing/is-member-offline.ts';
import { describeDeletionWait } from '../api/pending-deletion.ts';
import type { Resource } from '../api/resource.ts';
import { systemClock } from '../base/clock.ts';
import { valueAt } from '../base/json-object.ts';
import { watchUntil, type Waiter } from './watch-until.ts';

export interface DeletionLimits {
  /** While the cluster removes the object. */
  readonly workingMs: number;
  /** While the deletion waits for something that may never happen, such as the end of a user. */
  readonly blockedMs: number;
}

/** Follows an object that has been deleted. Returns undefined once it is gone, or what it still waits for at the limit. */
export async function waitUntilGone<T extends ObjectWithConditions>(
  waiter: Waiter,
  resource: Resource<T>,
  { metadata }: T,
  { workingMs, blockedMs }: DeletionLimits,
): Promise<string | undefined> {
  const { clock = systemClock } = waiter;
  const startMs = clock.monotonicMs();
  let isOffline: boolean | undefined;
  const { text } = await watchUntil(
    waiter,
    resource,
    metadata,
    async (seen): Promise<{ text?: string } | undefined> => {
      if (seen === undefined || seen.metadata.uid !== metadata.uid) return {};
      const waitedMs = clock.monotonicMs() - startMs;
      if (waitedMs < blockedMs) return undefined;
      isOffline ??= await isOnOfflineMember(waiter, seen);
      const wait = describeDeletionWait(seen, isOffline);
      return wait.isBlocked || waitedMs >= workingMs ? wait : undefined;
    },
  );
  return text;
}

async function isOnOfflineMember(
  { clusterApi, signal }: Waiter,
  object: ObjectWithConditions,
): Promise<boolean> {
  const name = valueAt(object, ['status', 'member']);
  if (typeof name !== 'string') return false;
  const member = await clusterApi.get(members, { name }, signal).catch(ignoreReasons('Forbidden'));
  return member !== undefined && isMemberOffline(member);
}
