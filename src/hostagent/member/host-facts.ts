import { availableParallelism, hostname, machine, release, totalmem } from 'node:os';
import type { MemberStatus } from '../../api/generated/member.ts';
import { listGpus, listUsbDevices } from '../device/hardware.ts';
import type { CommandRunner } from '../exec/command.ts';
import type { Link } from '../system/list-links.ts';

export type HostFacts = Pick<
  MemberStatus,
  | 'addresses'
  | 'architecture'
  | 'capacity'
  | 'encryption'
  | 'hardware'
  | 'hasWireGuard'
  | 'hostname'
  | 'kernel'
  | 'virtualMachines'
>;

export async function readHostFacts(commands: CommandRunner, signal: AbortSignal): Promise<HostFacts> {
  // `ip` prints the alias, which identifies the bridges of managed networks, only with `-details`.
  const links = await commands.run({ program: 'ip', args: ['-json', '-details', 'addr', 'show'] }, signal);
  return {
    architecture: machine(),
    kernel: release(),
    hostname: hostname(),
    hardware: await listHardware(),
    capacity: { cpus: availableParallelism(), memoryBytes: totalmem() },
    addresses: [...parseHostAddresses(links)],
  };
}

/** Lists the hardware for placement. A GPU is found once per device node, so duplicates are removed. */
async function listHardware(): Promise<HostFacts['hardware']> {
  const cards = new Map((await listGpus('/')).map((card) => [card.pci, card]));
  const found = [
    ...[...cards.values()].map((card) => ({ ...card, type: 'gpu' as const })),
    ...(await listUsbDevices('/')).map((device) => ({ ...device, type: 'usb' as const })),
  ];
  return found.length === 0 ? undefined : found.map(({ nodes: _nodes, ...marks }) => marks);
}

/**
 * Returns the addresses of the interfaces in `ip -j addr` that are up. Managed bridges are omitted: their address is the same on
 * every member.
 */
export function parseHostAddresses(text: string): readonly string[] {
  const links = JSON.parse(text) as readonly Partial<Link>[]; // the format is defined by iproute2
  const outside = links.filter(
    ({ ifname, ifalias, flags }) =>
      ifname !== 'lo' && flags?.includes('UP') !== false && ifalias?.startsWith('muster:') !== true,
  );
  const addresses = outside.flatMap(({ addr_info: entries = [] }) =>
    entries.flatMap(({ local, scope }) => (local !== undefined && scope === 'global' ? [local] : [])),
  );
  return [...new Set(addresses)].toSorted();
}
