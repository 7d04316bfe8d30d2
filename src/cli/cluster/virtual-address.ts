import { isIP } from 'node:net';
import { clusters } from '../../api/generated/resources.ts';
import { clusterName } from '../../api/names.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { UsageError } from '../../base/usage-error.ts';

interface VirtualAddressFlags {
  readonly interface?: string;
  readonly port?: string;
  readonly routerId?: string;
}

export async function setVirtualAddress(
  connection: ClusterConnection,
  address: string,
  flags: VirtualAddressFlags,
): Promise<void> {
  if (isIP(address) === 0) throw new UsageError(`"${address}" is not an IPv4 or IPv6 address`);
  await change(connection, {
    address,
    // An omitted flag resets its field to the default.
    interface: flags.interface ?? null,
    port: flags.port === undefined ? null : readNumber('--port', flags.port, 65_535),
    routerID: flags.routerId === undefined ? null : readNumber('--router-id', flags.routerId, 255),
  });
  console.error(`Members that can hold ${address} report its state in their VirtualAddress condition.`);
}

export async function unsetVirtualAddress(connection: ClusterConnection): Promise<void> {
  await change(connection, null);
}

export async function printVirtualAddress({ clusterApi, signal }: ClusterConnection): Promise<void> {
  const cluster = await clusterApi.get(clusters, { name: clusterName }, signal);
  console.log(cluster?.spec?.virtualAddress?.address ?? '');
}

async function change(
  { clusterApi, signal }: ClusterConnection,
  virtualAddress: object | null,
): Promise<void> {
  await clusterApi.mergePatch(clusters, { name: clusterName }, { spec: { virtualAddress } }, {}, signal);
}

function readNumber(flag: string, text: string, max: number): number {
  const value = Number(text);
  if (Number.isInteger(value) && value >= 1 && value <= max) return value;
  throw new UsageError(`${flag} must be a number from 1 to ${max}, not "${text}"`);
}
