import { lookup } from 'node:dns/promises';
import type { Member } from '../../api/generated/member.ts';
import { canonicalIp } from '../../base/net/canonical-ip.ts';
import { withoutPort } from '../../base/net/without-port.ts';
import { raceWithAbort } from '../../base/race-with-abort.ts';

/** Returns the IP address at which the other members reach this one, for programs that do not accept host names. */
export async function findOwnIp({ spec, status }: Member, signal: AbortSignal): Promise<string> {
  const found = await raceWithAbort(lookup(withoutPort(status?.address ?? spec.address)), signal);
  return canonicalIp(found.address);
}
