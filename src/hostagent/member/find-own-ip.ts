import { lookup } from 'node:dns/promises';
import type { Member } from '../../api/generated/member.ts';
import { canonicalIp } from '../../base/canonical-ip.ts';
import { orAborted } from '../../base/or-aborted.ts';
import { withoutPort } from '../../base/without-port.ts';

/** Where the other members reach it, for programs that take no names. */
export async function findOwnIp({ spec, status }: Member, signal: AbortSignal): Promise<string> {
  const found = await orAborted(lookup(withoutPort(status?.address ?? spec.address)), signal);
  return canonicalIp(found.address);
}
