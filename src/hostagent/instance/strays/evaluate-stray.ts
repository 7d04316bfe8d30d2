import type { Instance } from '../../../api/generated/instance.ts';
import type { MemberStatusStray } from '../../../api/generated/member.ts';
import type { StorageVolume } from '../../../api/generated/storage-volume.ts';

export interface StrayFacts {
  /** Absent if no record on this host has the instance's UID. */
  readonly uid: string | undefined;
  /** The API has confirmed the instance's deletion. */
  readonly isDeleted: boolean;
  /** A user has discarded the instance by name. */
  readonly isDiscarded: boolean;
}

export interface StrayVerdict {
  /** `keep`: leave it as it is. `stop`: stop it and keep its data. `remove`: delete it completely. */
  readonly fate: 'keep' | 'remove' | 'stop';
  readonly reason: MemberStatusStray['reason'];
}

/**
 * Decides the fate of a local instance that the API has not placed here. Being unknown to the API is no reason to delete it,
 * because the database may have been recovered from a stale copy. Only a deletion seen in the API, or a user's discard, is.
 */
export function evaluateStray(
  { uid, isDeleted, isDiscarded }: StrayFacts,
  current: Instance | StorageVolume | undefined,
): StrayVerdict {
  const isSame = current !== undefined && current.metadata.uid === uid;
  // An instance that is not placed anywhere yet may keep running, because this is its only copy.
  const isElsewhere = isSame && current.status?.member !== undefined;
  const reason = isElsewhere ? 'PlacedElsewhere' : current === undefined || isSame ? 'Unknown' : 'Replaced';
  if (isDiscarded || (isDeleted && !isSame)) return { fate: 'remove', reason };
  return { fate: isElsewhere ? 'stop' : 'keep', reason };
}
