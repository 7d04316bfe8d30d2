import { isIP } from 'node:net';
import { join } from 'node:path';
import { isJsonObject } from '../../../../base/json-object.ts';
import type { NicSpec } from '../../../device/driver.ts';
import { listDirectory } from '../../../exec/list-directory.ts';
import { readText } from '../../../exec/read-text.ts';
import { leasesFile, parseLeases } from '../../../network/bridge/dnsmasq-config.ts';
import { networkInterfaceName } from '../../../shared/network-names.ts';
import type { InstanceAddress } from '../../driver.ts';

const maxLines = 256;

/** A guest chooses its own interface names, so NICs that Muster attached are reported under their device names instead. */
export function parseGuestAddresses(lines: string, nics: readonly NicSpec[]): readonly InstanceAddress[] {
  return [...new Set(lines.split('\n'))].flatMap((line) => {
    const [, hwaddr, inside = '', address = ''] = /^(\S+) ([!-~]{1,15}) ([\da-f.:]+)$/.exec(line) ?? [];
    if (isIP(address) === 0 || /^(fe80:|169\.254\.)/.test(address)) return [];
    const name = nics.find((nic) => nic.hwaddr === hwaddr)?.name ?? inside;
    return [
      {
        interface: name,
        family: isIP(address) === 4 ? 'inet' : 'inet6',
        address,
        ...(inside !== name && { guestInterface: inside }),
      } as const,
    ];
  });
}

/** Converts qemu-guest-agent's interface list to the line format of Muster's agent. */
export function toAddressLines(answer: unknown): string | undefined {
  if (!Array.isArray(answer)) return undefined;
  const records = (list: unknown) => (Array.isArray(list) ? list.filter(isJsonObject) : []);
  const word = (text: unknown, max: number): string =>
    typeof text === 'string' ? text.slice(0, max).replaceAll(/[^!-~]/g, '_') : '-';
  const lines = records(answer).flatMap((one) =>
    records(one['ip-addresses'])
      .map((entry) => word(entry['ip-address'], 46))
      .filter((address) => !/^(127\.|::1$)/.test(address))
      .map((address) => `${word(one['hardware-address'], 17)} ${word(one['name'], 15)} ${address}`),
  );
  return lines.slice(0, maxLines).join('\n');
}

/** Returns the lines of the DHCP lease files for these NICs. A line changes each time the guest requests its lease. */
export async function readLeaseLines(
  networksDirectory: string,
  nics: readonly NicSpec[],
): Promise<readonly string[]> {
  const found: string[] = [];
  for (const network of await listDirectory(networksDirectory)) {
    const own = nics.filter(({ bridge }) => bridge === networkInterfaceName(network));
    if (own.length === 0) continue;
    const lines = (await readText(join(networksDirectory, network, leasesFile))).split('\n');
    found.push(...lines.filter((line) => own.some(({ hwaddr }) => line.split(' ')[1] === hwaddr)));
  }
  return found;
}

export function parseLeasedAddresses(
  lines: readonly string[],
  nics: readonly NicSpec[],
): readonly InstanceAddress[] {
  const leases = parseLeases(lines.join('\n'));
  return nics.flatMap(({ hwaddr, name }) => {
    const address = leases.get(hwaddr);
    return address === undefined ? [] : [{ interface: name, family: 'inet', address } as const];
  });
}
