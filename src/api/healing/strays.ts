import { isWitness } from '../cluster/witness.ts';
import { findCondition, type ConditionText } from '../conditions.ts';
import type { Member, MemberStatusStray, MemberStatusStrayVolume } from '../generated/member.ts';
import { assumeNoStraysAnnotation, discardStraysAnnotation } from '../names.ts';

export type Stray = MemberStatusStray | (MemberStatusStrayVolume & { readonly manifest?: undefined });

/** Returns the member's strays: the instances, and then the volumes, on its host that the cluster has not placed there. */
export function straysOf({ status }: Pick<Member, 'status'>): readonly Stray[] {
  return [...(status?.strays ?? []), ...(status?.strayVolumes ?? [])];
}

/** Returns the ids of the strays that a user has asked to discard. */
export function listStrayIdsToDiscard(member: Member | undefined): readonly string[] {
  return member?.metadata.annotations?.[discardStraysAnnotation]?.split(',') ?? [];
}

export const straysCondition = 'Strays';

/** The condition of every Member after a recovery or restore, until its host has listed its instances. */
export const straysNotReportedCondition: ConditionText = {
  status: 'Unknown',
  reason: 'NotReported',
  message: 'This host has not listed all its instances since the database was recovered',
};

/** Whether the member's host may be running instances that are neither in the database nor in its list of strays. */
export function mayHaveUnreportedStrays({ metadata, spec, status }: Member): boolean {
  return (
    findCondition(status, straysCondition)?.status === 'Unknown' &&
    !isWitness({ spec }) &&
    metadata.deletionTimestamp === undefined &&
    metadata.annotations?.[assumeNoStraysAnnotation] !== 'true'
  );
}
