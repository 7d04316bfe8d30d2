import { lookup } from 'node:dns/promises';
import { isIP } from 'node:net';
import type { Clock } from '../../base/clock.ts';
import { refuseIfIsolated } from '../../base/isolation.ts';
import { parseAddress } from '../client/address.ts';

/** Resolves the DNS names among `host:port` addresses. A name that does not resolve maps to an empty list. */
export type NameResolver = (addresses: readonly string[]) => Promise<ReadonlyMap<string, readonly string[]>>;

// How long a lookup is cached, so that DNS changes are noticed without a query on every poll.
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

/** Returns an error message if the address has a DNS name that does not resolve, otherwise undefined. */
export async function findDnsResolutionProblem(
  resolveNames: NameResolver,
  address: string,
): Promise<string | undefined> {
  const unknown = [...(await resolveNames([address]))].find(([, ips]) => ips.length === 0);
  return unknown === undefined ? undefined : `the name ${unknown[0]} does not resolve`;
}

async function ask(host: string): Promise<readonly string[]> {
  try {
    refuseIfIsolated(`resolve ${host}`);
    return (await lookup(host, { all: true })).map(({ address }) => address);
  } catch {
    return []; // The caller reports the name as unresolvable.
  }
}
