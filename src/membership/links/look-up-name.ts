import type { LookupAddress } from 'node:dns';
import { Resolver } from 'node:dns/promises';
import { readFile } from 'node:fs/promises';
import { isIP } from 'node:net';

/**
 * The addresses of a name that another cluster has told. Not by the system's resolver: that cannot be interrupted, and a few names
 * whose server hangs would hold every thread that this process has for names. So search domains do not count.
 */
export async function lookUpName(
  name: string,
  signal: AbortSignal,
): Promise<readonly [LookupAddress, ...LookupAddress[]]> {
  const listed = findInHosts(await readFile('/etc/hosts', 'utf8').catch(() => ''), name);
  const found = listed.length > 0 ? listed : await askServers(name, signal);
  const [first, ...others] = found.map((address) => ({ address, family: isIP(address) }));
  if (first === undefined) throw new Error(`the name ${name} has no address`);
  return [first, ...others];
}

export function findInHosts(hosts: string, name: string): readonly string[] {
  return hosts.split('\n').flatMap((line) => {
    const [address = '', ...names] = line.replace(/#.*/, '').trim().toLowerCase().split(/\s+/);
    return names.includes(name.toLowerCase()) && isIP(address) !== 0 ? [address] : [];
  });
}

// No more are tried within the time that a connection has.
const mostOfFamily = 4;

async function askServers(name: string, signal: AbortSignal): Promise<readonly string[]> {
  signal.throwIfAborted();
  const resolver = new Resolver();
  const cancel = (): void => resolver.cancel();
  signal.addEventListener('abort', cancel, { once: true });
  const answers = await Promise.allSettled([resolver.resolve4(name), resolver.resolve6(name)]);
  signal.removeEventListener('abort', cancel);
  return answers.flatMap((answer) =>
    answer.status === 'fulfilled' ? answer.value.slice(0, mostOfFamily) : [],
  );
}
