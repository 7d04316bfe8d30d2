import type { Cluster } from '../../api/generated/cluster.ts';
import type { Network } from '../../api/generated/network.ts';
import { describeDeniedDnsmasq } from '../../api/instance/host-access.ts';
import type { Draft } from '../draft.ts';
import { blocked, type Step } from '../step.ts';

export interface DnsmasqGrantDeps {
  readonly getCluster: () => Cluster | undefined;
}

/** Makes a network unready while its `raw.dnsmasq` lacks a grant. The members run it without those lines meanwhile. */
export function withDnsmasqGrantCheck<Deps>(
  step: Step<Draft<Network>, Deps>,
): Step<Draft<Network>, Deps & DnsmasqGrantDeps> {
  return {
    ...step,
    run(draft, deps, signal) {
      const denied = describeDeniedDnsmasq(deps.getCluster(), draft);
      return denied === undefined ? step.run(draft, deps, signal) : blocked('NotAllowed', denied, true);
    },
  };
}
