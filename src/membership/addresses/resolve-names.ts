import { lookup } from 'node:dns/promises';
import { isIP } from 'node:net';
import type { Clock } from '../../base/clock.ts';
import { parseAddress } from '../client/address.ts';

/** The IP addresses of those hosts of `host:port` that are names; none where a name cannot be resolved. */
export type NameResolver = (addresses: readonly string[]) => Promise<ReadonlyMap<string, readonly string[]>>;

// A name that moves is followed, but not asked for with every look at the host.
const askEveryMs = 15_000;

export function createNameResolver({ monotonicMs }: Pick<Clock, 'monotonicMs'>): NameResolver {
  const known = new Map<string, { readonly askedMs: number; readonly ips: readonly string[] }>();
  return async (addresses) => {
    const hosts = addresses.map(parseAddress).flatMap((one) => (one.problem === undefined ? [one.host] : []));
    const answers = new Map<string, readonly string[]>();
    for (const host of hosts.filter((one) => isIP(one) === 0)) {
      const last = known.get(host);
      const isFresh = last !== undefined && monotonicMs() - last.askedMs < askEveryMs;
      const ips = isFresh ? last.ips : await ask(host);
      if (!isFresh) known.set(host, { askedMs: monotonicMs(), ips });
      answers.set(host, ips);
    }
    return answers;
  };
}

/** Why nobody can reach a member there; undefined for an IP address, and for a name that has one. */
export async function findUnknownName(
  resolveNames: NameResolver,
  address: string,
): Promise<string | undefined> {
  const unknown = [...(await resolveNames([address]))].find(([, ips]) => ips.length === 0);
  return unknown === undefined ? undefined : `the name ${unknown[0]} does not resolve`;
}

async function ask(host: string): Promise<readonly string[]> {
  try {
    return (await lookup(host, { all: true })).map(({ address }) => address);
  } catch {
    return []; // Told as "has no address", which is what it comes to.
  }
}
