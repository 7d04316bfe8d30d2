import { findCondition } from '../../api/conditions.ts';
import type { Network, NetworkStatusOvn } from '../../api/generated/network.ts';
import { instances, networkPorts, networks, profiles } from '../../api/generated/resources.ts';
import { deviceId } from '../../api/instance/device-names.ts';
import type { NetworkState } from '../../api/network/network-state.ts';
import { addressesOfPort, spansMembers } from '../../api/network/network.ts';
import { keyInNamespaceOf, keyOf } from '../../api/resource.ts';
import { describeError } from '../../base/describe-error.ts';
import { formatTable } from '../../base/format-table.ts';
import { requestOnce } from '../../runtime/request.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { expandSpec } from '../../api/instance/expand-spec.ts';
import { getNetwork } from './networks.ts';

const answerMs = 5_000;

export async function printNetwork(connection: ClusterConnection, name: string): Promise<void> {
  const network = await getNetwork(connection, name);
  const { ipv4Address, ipv6Address, members = [], nodes = [], ovn } = network.status ?? {};
  const states = await readStates(connection, network);
  const rows = members.map((part) => {
    const node = nodes.find((one) => one.name === part.name);
    const { received, sent } = states.get(part.name)?.counters[name] ?? {};
    const traffic = [received, sent].map((one) =>
      one === undefined ? '' : `${(one.bytes / 1e6).toFixed(1)}MB`,
    );
    return [
      part.name,
      part.state,
      node?.ipv4Address ?? '',
      node?.tunnelAddress ?? '',
      ...traffic,
      part.message ?? '',
    ];
  });
  const facts = [network.spec.type, network.spec.bridge?.mode, ipv4Address, ipv6Address];
  console.log(`${name}: ${facts.filter((fact) => fact !== undefined).join(', ')}`);
  for (const line of [...describeRouter(ovn), ...describeConditions(network), '']) console.log(line);
  console.log(formatTable(['MEMBER', 'STATE', 'ADDRESS', 'TUNNEL', 'RECEIVED', 'SENT', 'MESSAGE'], rows));
}

function describeRouter(ovn: NetworkStatusOvn | undefined): readonly string[] {
  if (ovn === undefined) return [];
  const { gateways = [], ipv4Address, ipv6Address, uplink } = ovn;
  const addresses = [ipv4Address, ipv6Address].filter((address) => address !== undefined);
  return [`Uplink: ${[uplink, ...addresses].join(', ')}`, `Gateways: ${gateways.join(', ') || 'none'}`];
}

function describeConditions({ spec, status }: Network): readonly string[] {
  const [ready, peered] = ['Ready', 'Peered'].map((type) => findCondition(status, type));
  return [
    ...(ready?.status === 'False' ? [`Not ready: ${ready.message}`] : []),
    ...(spec.peers === undefined || peered === undefined ? [] : [`Peers: ${peered.message}`]),
  ];
}

export async function listLeases(connection: ClusterConnection, name: string): Promise<void> {
  const network = await getNetwork(connection, name);
  const rows = await (spansMembers(network) ? listPorts : listSeats)(connection, network);
  console.log(formatTable(['INSTANCE', 'DEVICE', 'MAC', 'ADDRESSES', 'MEMBER'], rows.toSorted()));
}

async function listPorts(
  { clusterApi, signal }: ClusterConnection,
  { metadata }: Network,
): Promise<string[][]> {
  const { items } = await clusterApi.list(
    networkPorts,
    { fieldSelector: `spec.network=${metadata.name}` },
    signal,
  );
  return items.map((port) => {
    const { device, hwaddr, instance, member } = port.spec;
    return [keyInNamespaceOf(port, instance), device, hwaddr, addressesOfPort(port).join(' '), member];
  });
}

/** Queries every member, because on a per-member bridge each member knows only its own NICs. */
async function listSeats(connection: ClusterConnection, network: Network): Promise<string[][]> {
  const { clusterApi, signal } = connection;
  const [states, all, shared] = await Promise.all([
    readStates(connection, network),
    clusterApi.list(instances, {}, signal),
    clusterApi.list(profiles, {}, signal),
  ]);
  const profilesIn = Map.groupBy(shared.items, ({ metadata }) => metadata.namespace);
  const nics = new Map(
    all.items.flatMap((instance) => {
      const { namespace, uid = '' } = instance.metadata;
      const { devices = {} } = expandSpec(instance, profilesIn.get(namespace) ?? []) ?? instance.spec;
      return Object.keys(devices).map(
        (device) => [deviceId(uid, device), [keyOf(instance), device]] as const,
      );
    }),
  );
  return [...states].flatMap(([member, { leases }]) =>
    leases.map(({ addresses, hwaddr, port }) => [
      ...(nics.get(port) ?? ['', port]),
      hwaddr,
      addresses.join(' '),
      member,
    ]),
  );
}

/** Returns the states by member. A member that does not answer is reported and skipped. */
async function readStates({ endpoint, signal }: ClusterConnection, { metadata, spec, status }: Network) {
  const path = `/apis/${networks.apiVersion}/${networks.plural}/${metadata.name}/state`;
  const states = new Map<string, NetworkState>();
  const ask = async ({ name: member }: { readonly name: string }): Promise<void> => {
    try {
      states.set(
        member,
        await requestOnce(endpoint, { method: 'GET', path, query: { member } }, answerMs, signal),
      );
    } catch (error) {
      console.error(`No state from ${member}: ${describeError(error)}`);
    }
  };
  if (spec.type === 'bridge') await Promise.all((status?.members ?? []).map(ask));
  return states;
}
