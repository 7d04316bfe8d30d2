import type { LookupAddress } from 'node:dns';
import { readFile } from 'node:fs/promises';
import { isIP } from 'node:net';
import { resolveName } from '../../base/net/resolve-name.ts';

// The limit of addresses per address family. No more could be tried within the connect timeout.
const maxPerFamily = 4;

/** Resolves a name that another cluster sent, from /etc/hosts or else from DNS. Search domains are not used. */
export async function lookUpName(name: string, signal: AbortSignal): Promise<readonly LookupAddress[]> {
  const listed = findInHosts(await readFile('/etc/hosts', 'utf8').catch(() => ''), name);
  if (listed.length > 0) return listed.map((address) => ({ address, family: isIP(address) }));
  const found = await resolveName(name, signal);
  return [4, 6].flatMap((wanted) => found.filter(({ family }) => family === wanted).slice(0, maxPerFamily));
}

export function findInHosts(hosts: string, name: string): readonly string[] {
  return hosts.split('\n').flatMap((line) => {
    const [address = '', ...names] = line.replace(/#.*/, '').trim().toLowerCase().split(/\s+/);
    return names.includes(name.toLowerCase()) && isIP(address) !== 0 ? [address] : [];
  });
}
