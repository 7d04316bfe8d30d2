import { stat } from 'node:fs/promises';
import { isIPv4 } from 'node:net';
import { join } from 'node:path';
import { replaceFile } from '../../../base/replace-file.ts';
import { listDirectory } from '../../exec/list-directory.ts';
import { readText } from '../../exec/read-text.ts';
import { hostsDirectory, leasesFile, parseLeases } from './dnsmasq-config.ts';

/**
 * Writes each NIC's leased IPv4 address into its host file. The first release let dnsmasq choose addresses and
 * recorded them only in the lease file; a NIC whose host file has no address would be given a new one.
 */
export async function migrateLeases(networksDirectory: string): Promise<void> {
  for (const name of await listDirectory(networksDirectory)) {
    const directory = join(networksDirectory, name);
    if (await isDirectory(directory)) await migrateNetwork(directory);
  }
}

async function isDirectory(path: string): Promise<boolean> {
  return (await stat(path)).isDirectory();
}

async function migrateNetwork(directory: string): Promise<void> {
  const leases = parseLeases(await readText(join(directory, leasesFile)));
  if (leases.size === 0) return;
  const hosts = new Map<string, readonly string[]>();
  for (const id of await listDirectory(join(directory, hostsDirectory))) {
    const path = join(directory, hostsDirectory, id);
    if (!/(\.new|~)$/.test(id)) hosts.set(path, (await readText(path)).trim().split(','));
  }
  // A reservation wins over another NIC's lease of the same address.
  const taken = new Set([...hosts.values()].flat());
  for (const [path, [hwaddr = '', ...rest]] of hosts) {
    const address = leases.get(hwaddr.toLowerCase());
    if (address === undefined || taken.has(address) || rest.some((part) => isIPv4(part))) continue;
    taken.add(address);
    // A dnsmasq that is still running ignores only temporary files that end in "~".
    await replaceFile(path, `${[hwaddr, address, ...rest].join(',')}\n`, 0o644, `${path}~`);
  }
}
