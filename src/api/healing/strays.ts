import type { Member, MemberStatusStray, MemberStatusStrayVolume } from '../generated/member.ts';
import { discardAnnotation } from '../names.ts';

export type Stray = MemberStatusStray | (MemberStatusStrayVolume & { readonly manifest?: undefined });

/** Its instances, then its volumes. */
export function straysOf({ status }: Pick<Member, 'status'>): readonly Stray[] {
  return [...(status?.strays ?? []), ...(status?.strayVolumes ?? [])];
}

/** The ids of the strays that somebody wants removed. */
export function listDiscards(member: Member | undefined): readonly string[] {
  return member?.metadata.annotations?.[discardAnnotation]?.split(',') ?? [];
}
