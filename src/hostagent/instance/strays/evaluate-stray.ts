import type { Instance } from '../../../api/generated/instance.ts';
import type { MemberStatusStray } from '../../../api/generated/member.ts';

export interface StrayFacts {
  /** Absent if no record on this host has it. */
  readonly uid: string | undefined;
  /** The API has confirmed its deletion. */
  readonly isDeleted: boolean;
  /** A user has discarded it by name. */
  readonly isDiscarded: boolean;
}

export interface StrayVerdict {
  /** `keep`: leave it as it is. `stop`: stop it and keep its data. `remove`: delete it completely. */
  readonly fate: 'keep' | 'remove' | 'stop';
  readonly reason: MemberStatusStray['reason'];
}

/**
 * What becomes of an instance on this host that the API has not placed here. That the API does not know it is no reason
 * to delete it: the database may have been recovered from a copy that lagged. Only a deletion that the API has told us of
 * is one, or the word of a person.
 */
export function evaluateStray(
  { uid, isDeleted, isDiscarded }: StrayFacts,
  current: Instance | undefined,
): StrayVerdict {
  const isSame = current !== undefined && current.metadata.uid === uid;
  // Placed nowhere yet, it may go on: it is the only one.
  const isElsewhere = isSame && current.status?.member !== undefined;
  const reason = isElsewhere ? 'PlacedElsewhere' : current === undefined || isSame ? 'Unknown' : 'Replaced';
  if (isDiscarded || (isDeleted && !isSame)) return { fate: 'remove', reason };
  return { fate: isElsewhere ? 'stop' : 'keep', reason };
}
