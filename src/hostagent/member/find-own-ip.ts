import { lookup } from 'node:dns/promises';
import type { Member } from '../../api/generated/member.ts';
import { canonicalIp } from '../../base/net/canonical-ip.ts';
import { withoutPort } from '../../base/net/without-port.ts';
import { orAborted } from '../../base/or-aborted.ts';

/** Where the other members reach it, for programs that take no names. */
export async function findOwnIp({ spec, status }: Member, signal: AbortSignal): Promise<string> {
  const found = await orAborted(lookup(withoutPort(status?.address ?? spec.address)), signal);
  return canonicalIp(found.address);
}
