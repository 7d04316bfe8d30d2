import type { NetworkACL } from '../../api/generated/network-acl.ts';
import type { NetworkAddressSet } from '../../api/generated/network-address-set.ts';
import type { Network } from '../../api/generated/network.ts';
import { systemNamespace } from '../../api/names.ts';
import { countMatches, maxMatches } from '../../api/policy/compile-policy.ts';
import { listRules } from '../../api/policy/compile-tier.ts';
import { findBadEntry } from '../../api/policy/peer-sets.ts';
import type { Draft } from '../draft.ts';
import { formatTruncatedNames } from '../in-use.ts';
import { blocked, settled, type Step } from '../step.ts';

export interface AclDeps {
  /** Looks up an address set in the ACL's namespace. */
  readonly getAddressSet: (name: string) => NetworkAddressSet | undefined;
  readonly countNics: () => number;
}

export interface RequireNetworkAclsDeps {
  /** Whether the ACL exists that an entry of the Network's `spec.acls` names. */
  readonly hasAcl: (entry: string) => boolean;
}

const directions = ['ingress', 'egress'] as const;

/**
 * Reports why an ACL cannot be enforced. This is only informational, because members drop the traffic of such an ACL on
 * their own.
 */
export const aclReadyStep: Step<Draft<NetworkACL>, AclDeps> = {
  condition: 'Ready',
  run(draft, { countNics, getAddressSet }) {
    const nics = (draft.status.nics = countNics());
    const large = directions.find((direction) => countMatches([draft], direction) > maxMatches);
    if (large !== undefined) {
      const message = `its ${large} has more than ${maxMatches} pairs of peers and ports, so all traffic is dropped; use address sets to need fewer`;
      return blocked('TooManyRules', message, true);
    }
    const rules = directions.flatMap((direction) => listRules(draft, direction));
    const named = new Set(
      rules.flatMap(({ peers = [] }) => peers.flatMap(({ addressSet }) => addressSet ?? [])),
    );
    const missing = [...named].filter((name) => {
      const set = getAddressSet(name);
      return set === undefined || findBadEntry(set) !== undefined;
    });
    if (missing.length > 0) {
      const meaning = 'it matches nothing in rules that allow, and everything in rules that deny';
      return blocked(
        'AddressSetNotFound',
        `address set ${formatTruncatedNames(missing)} is missing or not ready: ${meaning}`,
        true,
      );
    }
    const told = directions.flatMap((direction) => {
      const part = draft.spec[direction];
      const count = part?.rules?.length ?? 0;
      return part
        ? `${direction}: ${count} ${count === 1 ? 'rule' : 'rules'}, then ${part.defaultAction ?? 'Reject'}`
        : [];
    });
    if (told.length === 0)
      return { kind: 'settled', message: 'it has no effect: it has neither ingress nor egress' };
    if (nics > 0) return { kind: 'settled', message: told.join('; ') };
    const cause =
      draft.spec.instanceSelector === undefined
        ? 'it has no instanceSelector, and no NIC or network in use lists it'
        : 'it selects no instance on a bridge or an OVN network';
    return { kind: 'settled', reason: 'Unused', message: `it applies to no NIC: ${cause}` };
  },
};

export const addressSetReadyStep: Step<Draft<NetworkAddressSet>, unknown> = {
  condition: 'Ready',
  run(draft) {
    const bad = findBadEntry(draft);
    return bad === undefined
      ? { kind: 'settled', message: `${draft.spec.addresses?.length ?? 0} entries` }
      : blocked(
          'InvalidAddress',
          `"${bad}" is neither an address nor a subnet, so the set is treated as missing`,
          true,
        );
  },
};

/** Keeps a network from being Ready while one of its ACLs is missing. */
export const requireNetworkAclsStep: Step<Draft<Network>, RequireNetworkAclsDeps> = {
  run({ spec: { acls = [] } }, { hasAcl }) {
    const missing = acls.filter((name) => !hasAcl(name));
    if (missing.length === 0) return settled;
    const where = missing.some((entry) => entry.includes('/')) ? '' : ` in namespace ${systemNamespace}`;
    const message = `NetworkACL ${formatTruncatedNames(missing)} does not exist${where}; until it does, all traffic is dropped`;
    return blocked('NetworkACLNotFound', message, true);
  },
};
