import { isOvn } from '../../api/network/ovn.ts';
import { awaitsMember } from '../../api/policy/draining.ts';
import type { NetworkForward } from '../../api/generated/network-forward.ts';
import { describeError } from '../../base/describe-error.ts';
import { acknowledgeForward } from '../../runtime/acknowledge-forward.ts';
import type { Informer } from '../../runtime/informer.ts';
import type { AgentTools } from '../agent-tools.ts';
import type { ReconcilePolicies } from './policy-reconciler.ts';

/** Once a network's rules are in force, acknowledges the targets that they no longer contain. For OVN, the leader does that. */
export function withAcknowledgements(
  { clusterApi, logger, memberName }: AgentTools,
  forwards: Informer<NetworkForward>,
  reconcile: ReconcilePolicies,
): ReconcilePolicies {
  return async (network, signal) => {
    // Read before the reconcile, so that the rules are planned from these versions or later ones.
    const pending = forwards
      .list()
      .filter(
        (forward) => forward.spec.network === network.metadata.name && awaitsMember(forward, memberName),
      );
    await reconcile(network, signal);
    if (isOvn(network)) return;
    // A lost acknowledgement only delays a stop until its deadline, so it must not put the network into an error state.
    await Promise.all(
      pending.map((forward) =>
        acknowledgeForward(clusterApi, forward, [memberName], signal).catch((error: unknown) => {
          signal.throwIfAborted();
          logger.warn(
            { forward: forward.metadata.name, cause: describeError(error) },
            'cannot acknowledge a forward',
          );
        }),
      ),
    );
  };
}
