import type { NetworkPort } from '../../api/generated/network-port.ts';
import { isCreatedOn } from '../../api/is-created-on.ts';
import { isJoinedBridge } from '../../api/network/network.ts';
import { mayTearDown } from '../../api/pending-deletion.ts';
import { keyOf } from '../../api/resource.ts';
import { mergeKeys, ownKeys, relatedKeys } from '../../runtime/key-stream.ts';
import { bothSides } from '../../runtime/what-changed.ts';
import type { HostAgentDeps } from '../host-agent-deps.ts';
import type { AgentInformers } from '../informers.ts';
import { buildDirectory } from '../network/build-directory.ts';
import { buildNetworkSpec } from '../network/build-network-spec.ts';
import { queueOf } from './loop.ts';

const quietMs = 50;
const resyncMs = 60_000;

/**
 * Keeps the DNS names of a network current. This is separate from the network's reconcile, so that a change on another
 * member costs only one file write and no command.
 */
export function createDirectoryLoop(deps: HostAgentDeps, { networks, ports }: AgentInformers) {
  const { clock, host, memberName } = deps;
  // Names must not be removed only because the cache is still empty.
  const cache = { isFilled: false };
  void ports.synced.then(() => (cache.isFilled = true));
  const queue = queueOf(deps, 'network directories', 1, async (name, signal) => {
    const network = networks.get(name);
    if (network === undefined || !isJoinedBridge(network) || !isCreatedOn(network, memberName))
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
      .filter(isJoinedBridge)
      .filter(
        ({ metadata, status }) => metadata.name === spec.network || status?.peers?.includes(spec.network),
      )
      .map(keyOf);
  const keys = mergeKeys(
    ownKeys(networks),
    relatedKeys(ports, (change) => bothSides(change).flatMap(listServing), { quietMs, clock }),
  );
  return { queue, keys };
}
