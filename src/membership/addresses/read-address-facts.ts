import { networkInterfaces } from 'node:os';
import type { AddressFacts } from '../../api/cluster/member-address.ts';
import type { NameResolver } from './resolve-names.ts';

/** Returns what this host knows about a member's address and those of the others. */
export async function readAddressFacts(
  resolveNames: NameResolver,
  address: string,
  others: AddressFacts['others'],
): Promise<AddressFacts> {
  const resolved = await resolveNames([address, ...others.map((other) => other.address)]);
  return { others, resolved, subnets: listLocalSubnets() };
}

export function listLocalSubnets(): readonly string[] {
  return Object.values(networkInterfaces()).flatMap((all = []) => all.flatMap(({ cidr }) => cidr ?? []));
}
