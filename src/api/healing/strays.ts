import { findCondition, type ConditionText } from '../conditions.ts';
import type { Member, MemberStatusStray, MemberStatusStrayVolume } from '../generated/member.ts';
import { assumeNoStraysAnnotation, discardAnnotation } from '../names.ts';

export type Stray = MemberStatusStray | (MemberStatusStrayVolume & { readonly manifest?: undefined });

/** Its instances, then its volumes. */
export function straysOf({ status }: Pick<Member, 'status'>): readonly Stray[] {
  return [...(status?.strays ?? []), ...(status?.strayVolumes ?? [])];
}

/** The ids of the strays that somebody wants removed. */
export function listDiscards(member: Member | undefined): readonly string[] {
  return member?.metadata.annotations?.[discardAnnotation]?.split(',') ?? [];
}

export const straysCondition = 'Strays';

/** Of every Member after a recovery or restore, until its host has listed what it has. */
export const straysNotReported: ConditionText = {
  status: 'Unknown',
  reason: 'NotReported',
  message: 'This host has not listed all its instances since the database was recovered',
};

/** Whether its host may run instances that neither the database nor its list of strays has. */
export function mayHideStrays({ metadata, status }: Member): boolean {
  return (
    findCondition(status, straysCondition)?.status === 'Unknown' &&
    metadata.deletionTimestamp === undefined &&
    metadata.annotations?.[assumeNoStraysAnnotation] !== 'true'
  );
}
