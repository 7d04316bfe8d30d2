import type { Member } from '../generated/member.ts';

const wildcard = /^(0\.0\.0\.0|\[::\]):/;

/** Returns the `host:port` at which clients reach a member: its first client address, or else its member address. */
export function clientAddressOf(member: Pick<Member, 'spec' | 'status'>): string {
  const own = member.spec.clientAddresses?.find((address) => !wildcard.test(address));
  return own ?? memberAddressOf(member);
}

/** Returns the `host:port` at which other members currently reach it, which differs from the spec until a move completes. */
export function memberAddressOf({ spec, status }: Pick<Member, 'spec' | 'status'>): string {
  return status?.address ?? spec.address;
}
