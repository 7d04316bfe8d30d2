import type { Instance } from '../../api/generated/instance.ts';
import type { NetworkForward } from '../../api/generated/network-forward.ts';
import { isServing } from '../../api/instance/is-ready.ts';
import { defaultNamespace } from '../../api/names.ts';
import { findTargetAddress } from '../../api/policy/forwards.ts';
import { readyCondition } from '../../api/report-condition.ts';
import { compareText } from '../../base/compare-text.ts';
import type { Draft } from '../draft.ts';
import { formatTruncatedNames } from '../in-use.ts';
import { blocked, type Step } from '../step.ts';
import { planDraining, type DrainingDeps } from './plan-draining.ts';

export interface TargetsDeps extends DrainingDeps {
  /** Returns the addresses on the forward's network. Members do not rely on those that a guest reports. */
  readonly addressesOf: (instance: Instance) => readonly string[];
}

const maxTargets = 100;

/** Reports the instances that are a forward's current targets. */
export const forwardTargetsStep: Step<Draft<NetworkForward>, TargetsDeps> = {
  condition: readyCondition,
  run(draft, deps) {
    const { addressesOf, listInstances } = deps;
    const before = draft.status.targets ?? [];
    const found = listInstances().flatMap((one) => {
      const { name: instance, namespace = defaultNamespace, labels = {} } = one.metadata;
      const address = findTargetAddress(draft, { instance, namespace, labels, addresses: addressesOf(one) });
      const member = one.status?.member;
      return address !== undefined && member !== undefined && isServing(one)
        ? { instance, address, member }
        : [];
    });
    draft.status.targets = found.toSorted((a, b) => compareText(a.instance, b.instance)).slice(0, maxTargets);
    Object.assign(draft.status, planDraining(before, draft.status, deps));
    if (found.length > 0)
      return {
        kind: 'settled',
        message: `forwards to ${formatTruncatedNames(draft.status.targets.map(({ instance }) => instance))}`,
      };
    const family = draft.spec.listenAddress.includes(':') ? 'IPv6' : 'IPv4';
    const message = `none of its targets is a ready instance in this namespace with an ${family} address on network ${draft.spec.network}`;
    return blocked('NoTargets', message);
  },
};
