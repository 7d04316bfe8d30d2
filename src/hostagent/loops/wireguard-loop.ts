import { hostSettingConditions, withSettingProblems } from '../../api/cluster/settings-applied.ts';
import type { Cluster } from '../../api/generated/cluster.ts';
import type { Network } from '../../api/generated/network.ts';
import { members as resource } from '../../api/generated/resources.ts';
import { clusterName } from '../../api/names.ts';
import { findWireGuardPort } from '../../api/network/encryption.ts';
import { describeError } from '../../base/describe-error.ts';
import { mergeKeys, relatedKeys, type KeyStream } from '../../runtime/key-stream.ts';
import { createChangePredicate, hasSpecChanged } from '../../runtime/what-changed.ts';
import type { WorkQueue } from '../../runtime/work-queue.ts';
import { commitStatus } from '../shared/agent-tools.ts';
import type { HostAgentDeps } from '../agents/host-agent-deps.ts';
import type { AgentInformers } from '../shared/informers.ts';
import { renderWireGuard } from '../network/wireguard/render-wireguard.ts';
import { queueOf } from './loop.ts';

export interface WireGuardLoop {
  readonly queue: WorkQueue;
  readonly keys: KeyStream;
  /** Returns why this member's encrypted tunnels do not work. */
  readonly findProblem: () => string | undefined;
}

// The WireGuard interface is polled, because wireguard-go may exit.
const recheckMs = 5_000;
// Only some passes look for unencrypted tunnels, because listing the interfaces of thousands of instances is slow.
const sweepingPasses = 20;

export const hasEncryptionChanged = createChangePredicate((cluster: Cluster) => [
  findWireGuardPort(cluster),
  cluster.status?.wireGuardPeers,
]);
const isOtherMtu = createChangePredicate(({ spec, status }: Network) => [
  spec.bridge,
  status?.wireGuardPort,
  status?.nodes,
]);

/** Keeps this member's WireGuard interface, and reports its public key. */
export function createWireGuardLoop(
  deps: HostAgentDeps,
  { clusters, members, networks }: AgentInformers,
  wakeNetworks: () => void,
): WireGuardLoop {
  const { host, memberName } = deps;
  let problem: string | undefined;
  /** The number of passes since encryption was turned on. A network that was being set up then may still add a tunnel. */
  let passes = 0;
  const queue = queueOf(deps, 'WireGuard', 1, async (_key, signal) => {
    const cluster = clusters.get(clusterName);
    const member = members.get(memberName);
    const device = host.wireGuard;
    // A member that has lost its objects must not fall back to clear text, nor lose its key.
    if (cluster === undefined || member === undefined || device === undefined) return undefined;
    const isOn = findWireGuardPort(cluster) !== undefined && deps.isInWitnessMode?.() !== true;
    const spec = renderWireGuard(cluster, networks.list(), memberName);
    const before = problem;
    passes = isOn ? passes + 1 : 0;
    try {
      if (isOn && passes <= sweepingPasses && (await device.removeClearTunnels(spec?.address, signal)))
        wakeNetworks();
      if (!isOn) await device.remove(signal);
      else if (spec !== undefined) await device.ensure(spec, signal);
      problem = undefined;
    } catch (error) {
      signal.throwIfAborted();
      problem = describeError(error);
    }
    if (problem !== before) wakeNetworks();
    const wireGuardKey = isOn ? await device.readPublicKey() : undefined;
    const stored = members.get(memberName) ?? member;
    const problems = problem === undefined ? [] : [{ reason: 'WireGuardFailed', message: problem }];
    const { status } = withSettingProblems(
      stored,
      hostSettingConditions.wireGuardPort,
      problems,
      deps.clock.now(),
    );
    await commitStatus(deps, resource, stored, { ...status, wireGuardKey }, signal);
    return isOn || problem !== undefined ? { recheckMs } : undefined;
  });
  queue.add(memberName);
  const keys = mergeKeys(
    relatedKeys(clusters, (change) => (hasEncryptionChanged(change) ? [memberName] : [])),
    relatedKeys(networks, (change) => (isOtherMtu(change) ? [memberName] : [])),
    relatedKeys(members, (change) => (hasSpecChanged(change) ? [memberName] : [])),
  );
  return { queue, keys, findProblem: () => problem };
}
