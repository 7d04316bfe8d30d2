import { networkSettings } from '../../api/defaults.ts';
import type { NetworkPort } from '../../api/generated/network-port.ts';
import type { Network } from '../../api/generated/network.ts';
import { isCreatedOnMember } from '../../api/is-created-on-member.ts';
import { defaultNamespace } from '../../api/names.ts';
import { isOverlayBridge, addressesOfPort } from '../../api/network/network.ts';
import { mayTearDown } from '../../api/pending-deletion.ts';
import { keyOf } from '../../api/resource.ts';
import { mergeKeys, ownKeys, relatedKeys } from '../../runtime/key-stream.ts';
import { oldAndNewObjects } from '../../runtime/what-changed.ts';
import type { HostAgentDeps } from '../agents/host-agent-deps.ts';
import type { AgentInformers } from '../shared/informers.ts';
import { buildNetworkSpec } from '../network/build-network-spec.ts';
import type { DnsNamesAndRoutes } from '../network/driver.ts';
import { queueOf } from './loop.ts';

const quietMs = 50;
const resyncMs = 60_000;

/**
 * Keeps the DNS names of a network current. This is separate from the network's reconcile, so that a change on another
 * member costs only one file write and no command.
 */
export function createDnsNamesLoop(deps: HostAgentDeps, { networks, ports }: AgentInformers) {
  const { clock, host, memberName } = deps;
  // Names must not be removed only because the cache is still empty.
  const cache = { isFilled: false };
  void ports.synced.then(() => (cache.isFilled = true));
  const queue = queueOf(deps, 'network directories', 1, async (name, signal) => {
    const network = networks.get(name);
    if (network === undefined || !isOverlayBridge(network) || !isCreatedOnMember(network, memberName))
      return undefined;
    if (mayTearDown(network)) return undefined;
    if (!cache.isFilled) return { recheckMs: 1_000 };
    const peers = (network.status?.peers ?? []).flatMap((peer) => networks.get(peer) ?? []);
    const directory = buildDirectory(network, peers, ports.list(), memberName);
    await host.networks.bridge.putDirectory?.(buildNetworkSpec(network, memberName), directory, signal);
    return { recheckMs: resyncMs };
  });
  // A network also serves the names of its peers.
  const listServing = ({ spec }: NetworkPort): readonly string[] =>
    networks
      .list()
      .filter(isOverlayBridge)
      .filter(
        ({ metadata, status }) => metadata.name === spec.network || status?.peers?.includes(spec.network),
      )
      .map(keyOf);
  const keys = mergeKeys(
    ownKeys(networks),
    relatedKeys(ports, (change) => oldAndNewObjects(change).flatMap(listServing), { quietMs, clock }),
  );
  return { queue, keys };
}

/**
 * Returns the DNS names and remote routes of a network that spans members. The names of the networks in `peers`
 * are included.
 */
function buildDirectory(
  network: Network,
  peers: readonly Network[],
  ports: readonly NetworkPort[],
  memberName: string,
): DnsNamesAndRoutes {
  const domains = new Map(
    [network, ...peers].flatMap((one) => {
      const { domain, mode } = networkSettings(one).dns;
      return mode === 'none' ? [] : [[one.metadata.name, domain] as const];
    }),
  );
  const names = ports.flatMap((port) => {
    const { metadata, spec } = port;
    const domain = domains.get(spec.network);
    if (domain === undefined) return [];
    return [spec.instance, ...(spec.dnsAliases ?? [])].flatMap((own) => {
      const name = `${own}.${metadata.namespace ?? defaultNamespace}.${domain}`;
      return addressesOfPort(port).map((address) => ({ name, address }));
    });
  });
  const routes = ports
    .filter(({ spec }) => spec.network === network.metadata.name && spec.member !== memberName)
    .flatMap(({ spec, status = {} }) =>
      (status.routes ?? []).map((subnet) => ({
        subnet,
        hwaddr: status.hwaddr ?? spec.hwaddr,
        ipv4Address: status.ipv4Address,
      })),
    );
  return { names, routes };
}
