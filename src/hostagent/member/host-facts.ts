import { availableParallelism, machine, release, totalmem } from 'node:os';
import type { MemberStatus } from '../../api/generated/member.ts';
import { listGpus, listUsbDevices } from '../device/hardware.ts';
import type { CommandRunner } from '../exec/command.ts';
import type { Link } from '../network/list-links.ts';

export type HostFacts = Pick<
  MemberStatus,
  'addresses' | 'architecture' | 'capacity' | 'hardware' | 'kernel' | 'virtualMachines'
>;

export async function readHostFacts(commands: CommandRunner, signal: AbortSignal): Promise<HostFacts> {
  // Only with its details does `ip` tell the alias, by which bridges of our own networks are known.
  const links = await commands.run({ program: 'ip', args: ['-json', '-details', 'addr', 'show'] }, signal);
  return {
    architecture: machine(),
    kernel: release(),
    hardware: await listHardware(),
    capacity: { cpus: availableParallelism(), memoryBytes: totalmem() },
    addresses: [...parseHostAddresses(links)],
  };
}

/** For placement. A card is found once for each of its nodes. */
async function listHardware(): Promise<HostFacts['hardware']> {
  const cards = new Map((await listGpus('/')).map((card) => [card.pci, card]));
  const found = [
    ...[...cards.values()].map((card) => ({ ...card, type: 'gpu' as const })),
    ...(await listUsbDevices('/')).map((device) => ({ ...device, type: 'usb' as const })),
  ];
  return found.length === 0 ? undefined : found.map(({ nodes: _nodes, ...marks }) => marks);
}

/** Reads `ip -j addr`: what others can reach. Bridges of our own networks have the same address on every member. */
export function parseHostAddresses(text: string): readonly string[] {
  const links = JSON.parse(text) as readonly Partial<Link>[]; // iproute2's own form
  const outside = links.filter(
    ({ ifname, ifalias }) => ifname !== 'lo' && ifalias?.startsWith('muster:') !== true,
  );
  const addresses = outside.flatMap(({ addr_info: entries = [] }) =>
    entries.flatMap(({ local, scope }) => (local !== undefined && scope === 'global' ? [local] : [])),
  );
  return [...new Set(addresses)].toSorted();
}
