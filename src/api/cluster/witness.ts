import type { Member } from '../generated/member.ts';

/** Whether the member only votes in the database, and runs nothing. */
export function isWitness(member: Pick<Member, 'spec'> | undefined): boolean {
  return member?.spec.roles?.includes('witness') === true;
}

export function withoutWitnesses<T extends Pick<Member, 'spec'>>(members: readonly T[]): readonly T[] {
  return members.filter((member) => !isWitness(member));
}
