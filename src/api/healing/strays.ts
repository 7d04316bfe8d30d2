import type { Member } from '../generated/member.ts';
import { discardAnnotation } from '../names.ts';

/** Of instances and volumes alike. */
export function listStrayIds({ status }: Pick<Member, 'status'>): readonly string[] {
  return [...(status?.strays ?? []).map(({ id }) => id), ...(status?.strayVolumes ?? [])];
}

/** The ids of the strays that somebody wants removed. */
export function listDiscards(member: Member | undefined): readonly string[] {
  return member?.metadata.annotations?.[discardAnnotation]?.split(',') ?? [];
}
