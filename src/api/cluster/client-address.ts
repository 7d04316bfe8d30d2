import type { Member } from '../generated/member.ts';

const wildcard = /^(0\.0\.0\.0|\[::\]):/;

/** Where clients reach a member, `host:port`: its own address for them, else the one for the other members. */
export function clientAddressOf(member: Pick<Member, 'spec' | 'status'>): string {
  const own = member.spec.clientAddresses?.find((address) => !wildcard.test(address));
  return own ?? memberAddressOf(member);
}

/** Where the other members reach it now, `host:port`: it may not have come to where it is wanted. */
export function memberAddressOf({ spec, status }: Pick<Member, 'spec' | 'status'>): string {
  return status?.address ?? spec.address;
}
